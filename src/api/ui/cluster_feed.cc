#include "api/ui/cluster_feed.h"

#include "api/ui/rows.h"

namespace panal {

static uint64_t leader_of(Manager& manager) { return manager.replica().leader_id(); }

// ---- Subscribers

// Returns the number of the next line to be appended, at which the new subscriber starts to read.
uint64_t ClusterFeed::subscribe(Manager& manager) {
  if (subscribers_++ == 0) leader_ = leader_of(manager);
  return dropped_lines_ + lines_.size();
}

void ClusterFeed::unsubscribe() {
  // The last subscriber releases all pending changes and buffered lines.
  if (--subscribers_ > 0) return;
  changed_.clear();
  store_replaced_ = false;
  first_change_at_.reset();
  dropped_lines_ += lines_.size();
  lines_.clear();
  buffered_bytes_ = 0;
  snapshot_cache_ = {};
}

Result<ClusterFeed::Line> ClusterFeed::Subscription::next() {
  if (next_ < feed_.dropped_lines_)
    return fail(
        Code::kCancelled,
        "updates were dropped because the client reads too slowly: reconnect to get the current state");
  const size_t offset = next_ - feed_.dropped_lines_;
  if (offset == feed_.lines_.size()) return Line();
  ++next_;
  return feed_.lines_[offset];
}

// Drops the oldest lines beyond kMaxBufferBytes, but never the new one.
void ClusterFeed::append_line(std::string line) {
  buffered_bytes_ += line.size();
  lines_.push_back(std::make_shared<const std::string>(std::move(line)));
  while (buffered_bytes_ > kMaxBufferBytes && lines_.size() > 1) {
    buffered_bytes_ -= lines_.front()->size();
    lines_.pop_front();
    ++dropped_lines_;
  }
}

// ---- Tracking changes

void ClusterFeed::on_command(const Store& store, const Command* command) {
  if (subscribers_ == 0) return;
  if (!command) store_replaced_ = true;
  if (command)
    for (const Change& change : command->changes) record_change(store, change);
}

// Marks the object as changed. A service's row counts its running tasks on reachable nodes, so a change to a
// task or to a node's state also marks the affected services.
void ClusterFeed::record_change(const Store& store, const Change& change) {
  changed_[change.kind].insert(change.id);
  if (change.kind == Kind::kTask) {
    const ClusterTask* before = store.task(change.id);
    const ClusterTask* after = change.object ? std::get_if<ClusterTask>(&*change.object) : nullptr;
    for (const ClusterTask* task : {before, after})
      if (task && !is_attachment(*task)) changed_[Kind::kService].insert(task->service_id);
  }
  if (change.kind == Kind::kNode) {
    const Node* before = store.node(change.id);
    const Node* after = change.object ? std::get_if<Node>(&*change.object) : nullptr;
    if (before && after && before->state == after->state) return;
    for (const auto& id : store.indexes.tasks_by_node(change.id))
      if (const ClusterTask& task = *store.task(id); !is_attachment(task))
        changed_[Kind::kService].insert(task.service_id);
  }
}

// Marks the nodes of the old and the new leader as changed. The leader is not in the store, so on_command()
// does not see an election.
void ClusterFeed::track_leader(Manager& manager) {
  const uint64_t leader = leader_of(manager);
  if (leader == leader_) return;
  for (const uint64_t raft_id : {leader_, leader})
    for (const auto& id : manager.store().indexes.nodes_by_raft_id(std::to_string(raft_id)))
      changed_[Kind::kNode].insert(id);
  leader_ = leader;
}

std::optional<Duration> ClusterFeed::flush_changes(Manager& manager) {
  track_leader(manager);
  if (changed_.empty() && !store_replaced_) return std::nullopt;
  const MonoTime now = loop_.now();
  if (!first_change_at_) first_change_at_ = now;
  if (now - *first_change_at_ < kBatchDelay) return kBatchDelay - (now - *first_change_at_);
  append_line(store_replaced_ ? snapshot(manager) : changes_line(manager));
  changed_.clear();
  store_replaced_ = false;
  first_change_at_.reset();
  return Duration{};
}

// ---- Rendering

namespace {

// Writes the rows of each table under the table's name, and the IDs of removed objects under "gone".
class TableWriter {
 public:
  TableWriter(const Store& store, uint64_t leader, WallTime now)
      : store_(store), leader_(leader), diagnoser_(store, now) {}

  void add_all() {
    for_each_table([&](std::string_view name, Kind, const auto& table) {
      JsonArray rows;
      for (const auto& [id, object] : table)
        if (is_shown(object)) rows.push_back(row(object));
      out_[name] = std::move(rows);
    });
    out_["cluster"] = JsonObject{{"id", store_.cluster.meta.id}, {"name", store_.cluster.name}};
  }

  void add_changed(const std::map<Kind, std::set<std::string>>& changed) {
    JsonObject removed;
    for_each_table([&](std::string_view name, Kind kind, const auto& table) {
      const auto ids = changed.find(kind);
      if (ids == changed.end()) return;
      JsonArray rows, removed_ids;
      for (const auto& id : ids->second) {
        const auto found = table.find(id);
        if (found == table.end())
          removed_ids.push_back(Json(id));
        else if (is_shown(found->second))
          rows.push_back(row(found->second));
      }
      if (!rows.empty()) out_[name] = std::move(rows);
      if (!removed_ids.empty()) removed[name] = std::move(removed_ids);
    });
    if (!removed.empty()) out_["gone"] = std::move(removed);
  }

  JsonObject& out() { return out_; }

 private:
  template <class F>
  void for_each_table(const F& visit) {
    visit("nodes", Kind::kNode, store_.nodes);
    visit("services", Kind::kService, store_.services);
    visit("tasks", Kind::kTask, store_.tasks);
    visit("networks", Kind::kNetwork, store_.networks);
    visit("secrets", Kind::kSecret, store_.secrets);
    visit("configs", Kind::kConfig, store_.configs);
  }
  Json row(const Node& object) const { return node_row(object, leader_); }
  Json row(const Service& object) const { return service_row(store_, object); }
  Json row(const ClusterTask& task) { return task_row(task, diagnoser_.explain(task)); }
  static Json row(const ClusterNetwork& object) { return network_row(object); }
  static Json row(const SecretObject& object) { return secret_row(object); }
  static bool is_shown(const ClusterTask& task) { return !is_attachment(task); }
  static bool is_shown(const auto&) { return true; }

  const Store& store_;
  const uint64_t leader_;
  PendingDiagnoser diagnoser_;
  JsonObject out_;
};

// Merges the fields of `head` with those of the serialized object `body` into one line.
std::string merge_into_line(const JsonObject& head, std::string_view body) {
  std::string out = dump(head);
  // The closing brace of `head` and both braces of `body` are dropped. A size of 2 is an empty object.
  out.pop_back();
  if (body.size() > 2) out.append(out.size() > 1 ? "," : "").append(body.substr(1, body.size() - 2));
  return out + "}\n";
}

}  // namespace

std::string ClusterFeed::snapshot(Manager& manager) {
  const Store& store = manager.store();
  if (snapshot_cache_.empty() || snapshot_index_ != store.index || leader_ != leader_of(manager)) {
    track_leader(manager);
    TableWriter writer(store, leader_, loop_.wall_now());
    writer.add_all();
    snapshot_cache_ = dump(writer.out());
    snapshot_index_ = store.index;
  }
  return merge_into_line({{"all", true}, {"now", Row::seconds(loop_.wall_now())}, {"me", swarm_.node_id()}},
                         snapshot_cache_);
}

std::string ClusterFeed::changes_line(Manager& manager) {
  TableWriter writer(manager.store(), leader_, loop_.wall_now());
  writer.add_changed(changed_);
  return merge_into_line({{"now", Row::seconds(loop_.wall_now())}}, dump(writer.out()));
}

}  // namespace panal
