#include "api/ui/cluster_feed.h"

#include "api/ui/rows.h"

namespace panal {

static uint64_t leader_of(Manager& manager) { return manager.replica().leader_id(); }

// ---- who listens

uint64_t ClusterFeed::begin(Manager& manager) {
  if (listeners_++ == 0) leader_ = leader_of(manager);
  return forgotten_ + lines_.size();
}

void ClusterFeed::end() {
  if (--listeners_ > 0) return;
  changed_.clear();
  exchanged_ = false;
  since_.reset();
  forgotten_ += lines_.size();
  lines_.clear();
  remembered_bytes_ = 0;
  tables_ = {};
}

Result<ClusterFeed::Line> ClusterFeed::Listener::next() {
  if (next_ < feed_.forgotten_)
    return fail(
        Code::kCancelled,
        "updates were dropped because the client reads too slowly: reconnect to get the current state");
  const size_t at = next_ - feed_.forgotten_;
  if (at == feed_.lines_.size()) return Line();
  ++next_;
  return feed_.lines_[at];
}

void ClusterFeed::remember(std::string line) {
  remembered_bytes_ += line.size();
  lines_.push_back(std::make_shared<const std::string>(std::move(line)));
  while (remembered_bytes_ > kMemoryBytes && lines_.size() > 1) {
    remembered_bytes_ -= lines_.front()->size();
    lines_.pop_front();
    ++forgotten_;
  }
}

// ---- what has changed

void ClusterFeed::note(const Store& store, const Command* command) {
  if (listeners_ == 0) return;
  if (!command) exchanged_ = true;
  if (command)
    for (const Change& change : command->changes) note_change(store, change);
}

// A service's row counts its tasks that run, on nodes that answer.
void ClusterFeed::note_change(const Store& store, const Change& change) {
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
    for (const auto& id : store.by.tasks_on(change.id))
      if (const ClusterTask& task = *store.task(id); !is_attachment(task))
        changed_[Kind::kService].insert(task.service_id);
  }
}

// Who leads stands in no table.
void ClusterFeed::follow_leader(Manager& manager) {
  const uint64_t now = leader_of(manager);
  if (now == leader_) return;
  for (const uint64_t raft_id : {leader_, now})
    for (const auto& id : manager.store().by.raft_nodes(std::to_string(raft_id)))
      changed_[Kind::kNode].insert(id);
  leader_ = now;
}

std::optional<Duration> ClusterFeed::gather(Manager& manager) {
  follow_leader(manager);
  if (changed_.empty() && !exchanged_) return std::nullopt;
  const MonoTime now = loop_.now();
  if (!since_) since_ = now;
  if (now - *since_ < kGather) return kGather - (now - *since_);
  remember(exchanged_ ? whole(manager) : changes_line(manager));
  changed_.clear();
  exchanged_ = false;
  since_.reset();
  return Duration{};
}

// ---- lines

namespace {

/// Rows of one table under its name, and the ids of those that are gone.
class Lines {
 public:
  Lines(const Store& store, uint64_t leader, WallTime now)
      : store_(store), leader_(leader), reasons_(store, now) {}

  void add_all() {
    each_table([&](std::string_view name, Kind, const auto& table) {
      JsonArray rows;
      for (const auto& [id, object] : table)
        if (is_shown(object)) rows.push_back(row(object));
      out_[name] = std::move(rows);
    });
    out_["cluster"] = JsonObject{{"id", store_.cluster.meta.id}, {"name", store_.cluster.name}};
  }

  void add(const std::map<Kind, std::set<std::string>>& changed) {
    JsonObject gone;
    each_table([&](std::string_view name, Kind kind, const auto& table) {
      const auto ids = changed.find(kind);
      if (ids == changed.end()) return;
      JsonArray rows, lost;
      for (const auto& id : ids->second) {
        const auto found = table.find(id);
        if (found == table.end())
          lost.push_back(Json(id));
        else if (is_shown(found->second))
          rows.push_back(row(found->second));
      }
      if (!rows.empty()) out_[name] = std::move(rows);
      if (!lost.empty()) gone[name] = std::move(lost);
    });
    if (!gone.empty()) out_["gone"] = std::move(gone);
  }

  JsonObject& out() { return out_; }

 private:
  template <class F>
  void each_table(const F& visit) {
    visit("nodes", Kind::kNode, store_.nodes);
    visit("services", Kind::kService, store_.services);
    visit("tasks", Kind::kTask, store_.tasks);
    visit("networks", Kind::kNetwork, store_.networks);
    visit("secrets", Kind::kSecret, store_.secrets);
    visit("configs", Kind::kConfig, store_.configs);
  }
  Json row(const Node& n) const { return node_row(n, leader_); }
  Json row(const Service& s) const { return service_row(store_, s); }
  Json row(const ClusterTask& t) { return task_row(t, reasons_.of(t)); }
  static Json row(const ClusterNetwork& n) { return network_row(n); }
  static Json row(const SecretObject& s) { return secret_row(s); }
  static bool is_shown(const ClusterTask& t) { return !is_attachment(t); }
  static bool is_shown(const auto&) { return true; }

  const Store& store_;
  const uint64_t leader_;
  WaitingReasons reasons_;
  JsonObject out_;
};

/// Both without their outer brackets.
std::string line_of(const JsonObject& head, std::string_view rest) {
  std::string out = dump(head);
  out.pop_back();
  if (rest.size() > 2) out.append(out.size() > 1 ? "," : "").append(rest.substr(1, rest.size() - 2));
  return out + "}\n";
}

}  // namespace

std::string ClusterFeed::whole(Manager& manager) {
  const Store& store = manager.store();
  if (tables_.empty() || tables_index_ != store.index || leader_ != leader_of(manager)) {
    follow_leader(manager);
    Lines lines(store, leader_, loop_.wall_now());
    lines.add_all();
    tables_ = dump(lines.out());
    tables_index_ = store.index;
  }
  return line_of({{"all", true}, {"now", Row::seconds(loop_.wall_now())}, {"me", swarm_.node_id()}}, tables_);
}

std::string ClusterFeed::changes_line(Manager& manager) {
  Lines lines(manager.store(), leader_, loop_.wall_now());
  lines.add(changed_);
  return line_of({{"now", Row::seconds(loop_.wall_now())}}, dump(lines.out()));
}

}  // namespace panal
