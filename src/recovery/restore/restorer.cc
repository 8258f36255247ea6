#include "recovery/restore/restorer.h"

#include <algorithm>

#include "base/log.h"
#include "recovery/backups/survey.h"
#include "recovery/restore/overlaps.h"
#include "swarm/control/volumes.h"

namespace panal {

static constexpr Duration kIdleRestoreInterval = 5s, kRestoreStepInterval = 500ms;
// Each write has all items, so the time between two grows with their number. That limits the writes to about
// 50 KB per second, however quickly the items finish.
static constexpr Duration kRestoreWriteDelayPerItem = 10ms;

std::string Restorer::find_work() const {
  if (!context_.objects.is_leader() || !context_.objects.table().contains(RestoreState::kObjectId)) return {};
  return context_.objects.get<BackupSettings>().value_or(BackupSettings{}).writer;
}

Task<void> Restorer::run(CancelToken& stop) {
  ObjectStore& objects = context_.objects;
  for (; !stop.is_cancelled(); co_await objects.wait(kIdleRestoreInterval, stop)) {
    if (find_work().empty() || !co_await objects.catch_up()) continue;
    Session session{.writer = find_work()};
    // A surviving node may still join after all items have ended.
    while (!session.writer.empty() && find_work() == session.writer && !stop.is_cancelled()) {
      if (co_await step(session))
        (void)co_await progress_.wait(context_.loop, kRestoreStepInterval, &stop);  // The next step sees why.
      else
        co_await objects.wait(4 * kRestoreStepInterval, stop);
    }
    session.cancel->cancel();
    co_await session.jobs.join();
  }
}

Task<bool> Restorer::step(Session& session) {
  ObjectStore& objects = context_.objects;
  const auto settings = objects.get<BackupSettings>();
  auto stored = objects.get<RestoreState>();
  if (!settings || !stored) co_return false;
  // A new manager adds its own node only after its election, and would count as a successor that was removed.
  if (objects.store() && !objects.store()->node(context_.swarm.node_id())) co_return true;
  const std::string text = objects.table().at(RestoreState::kObjectId).text;
  RestoreState& restore = *stored;
  std::erase_if(session.items, [&restore](const auto& entry) {
    return entry.second.outcome.step != RestoreStep::kRunning && restore.items.at(entry.first).has_ended();
  });
  for (RestoreItem& entry : restore.items)
    if (entry.step == RestoreStep::kRunning) entry.step = RestoreStep::kPending;
  for (const auto& [index, attempt] : session.items)
    if (restore.items.at(index).step != RestoreStep::kSkipped) restore.items.at(index) = attempt.outcome;

  if (objects.store()) {
    start_surveys(session, *settings);
    recognize_survivors(*objects.store(), session.inventories, restore);
  }
  RestorePlacement placement = place_items(objects.store(), context_.swarm.node_id(), context_.hostname,
                                           restore, &session.inventories);
  start_downloads(session, *settings, restore);
  start_successions(session, *settings, restore);

  // An item's tasks wait for this write, so a new leader may safely repeat an item that it lacks.
  const bool is_busy = std::ranges::count(restore.items, RestoreStep::kRunning, &RestoreItem::step) > 0;
  if (is_busy && context_.loop.now() < session.next_write) co_return true;
  // After a failure or a user's write, a later step writes the same.
  (void)co_await objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRYV(objects.check_is_leader());
    if (const StoredObject* current = edit.find(RestoreState::kObjectId); !current || current->text != text)
      return {};
    edit.put(restore);
    edit.restore_holds = placement.holds;
    if (!edit.changes().empty())
      session.next_write = context_.loop.now() + kRestoreWriteDelayPerItem * std::ssize(restore.items);
    return {};
  });
  co_await steer(std::move(placement));
  co_return !restore.has_ended();
}

// The next step repeats what fails.
Task<void> Restorer::steer(RestorePlacement placement) {
  const ManagerPtr manager = context_.swarm.manager();
  if (!manager || !manager->is_leader() || manager->store().cluster.restore_holds.empty()) co_return;
  const WallTime now = context_.loop.wall_now();
  if (Command command = remove_misplaced_tasks(manager->store(), now); !command.empty())
    (void)co_await manager->propose(std::move(command));
  for (const auto& [name, node_id] : placement.adoptions)
    if (auto command = control::adopt_volume(
            {.store = manager->store(), .entropy = context_.entropy, .now = now}, {name}, node_id))
      (void)co_await manager->propose(std::move(*command));
}

// ---- What the nodes have

void Restorer::start_surveys(Session& session, const BackupSettings& settings) {
  for (const auto& [id, node] : context_.objects.store()->nodes)
    if (node.state == NodeState::kReady && session.next_surveys[id] <= context_.loop.now()) {
      session.next_surveys[id] = MonoTime::max();
      session.jobs.spawn(survey(session, id, make_list_request(context_, settings)));
    }
}

Task<void> Restorer::survey(Session& session, std::string node_id, NodeRequest request) {
  auto reply = co_await context_.nodes.ask(node_id, std::move(request), session.cancel);
  if (!reply) {
    session.next_surveys[node_id] = context_.loop.now() + 4 * kRestoreStepInterval;
    co_return;
  }
  session.inventories[node_id] = {.entries = std::move(reply->inventory.entries),
                                  .machine = reply->inventory.machine};
  progress_.notify(context_.loop);
}

// ---- Items

// Returns nullopt while a bind mount with some of the same files has yet to be restored.
static std::optional<NodeRequest> make_download_request(const RestoreState& restore,
                                                        const RestoreItem& entry) {
  const auto is_awaited = [&entry](const FormerNode& former) {
    return former.is_awaited && former.node.id == entry.item.node_id;
  };
  // The original of a rehearsal is a share that the real swarm uses.
  NodeRequest request{.keeps_original =
                          (!restore.is_rehearsal || entry.item.host_path().empty()) &&
                          (!restore.is_rollback || std::ranges::any_of(restore.nodes, is_awaited))};
  request.replaces_data = restore.replaces_data(entry.item);
  request.keeps_original &= !request.replaces_data;
  for (const RestoreItem& other : restore.items) {
    if (other.node_id != entry.node_id || other.node.empty()) continue;
    const std::string path = nested_path(other.item, entry.item);
    if (path.empty() && !covers(other.item, entry.item)) continue;
    if (other.step != RestoreStep::kDone) return std::nullopt;
    request.is_covered |= path.empty();
    if (!path.empty()) request.nested_paths.push_back(path);
  }
  return request;
}

void Restorer::start_downloads(Session& session, const BackupSettings& settings, RestoreState& restore) {
  std::set<std::string> busy_nodes;
  for (const RestoreItem& entry : restore.items)
    if (entry.step == RestoreStep::kRunning) busy_nodes.insert(entry.node_id);
  for (size_t index = 0; index < restore.items.size(); ++index) {
    RestoreItem& entry = restore.items[index];
    if (entry.step != RestoreStep::kPending || entry.node.empty()) continue;
    const auto earlier = session.items.find(index);
    const bool has_failed_there =
        earlier != session.items.end() && earlier->second.outcome.node_id == entry.node_id;
    if (has_failed_there) entry = earlier->second.outcome;
    if ((has_failed_there && context_.loop.now() < earlier->second.retry_at) ||
        busy_nodes.contains(entry.node_id))
      continue;
    auto request = make_download_request(restore, entry);
    if (!request) {
      entry.step = RestoreStep::kWaiting;
      entry.message = "a bind mount that overlaps it comes first";
      continue;
    }
    busy_nodes.insert(entry.node_id);
    entry.step = RestoreStep::kRunning;
    session.items[index].outcome = entry;
    session.jobs.spawn(
        download(session.items[index], context_.open(settings, session.cancel), std::move(*request)));
  }
}

Task<void> Restorer::download(Attempt<RestoreItem>& attempt, BackupArchive archive, NodeRequest request) {
  RestoreItem entry = attempt.outcome;
  const auto reply = co_await restore_items_on(context_, archive, entry.node_id, std::vector(1, entry.item),
                                               std::move(request));
  if (reply) {
    entry.step = RestoreStep::kDone;
    entry.origin = reply->origin;
    entry.has_kept_original = reply->has_kept_original;
    entry.message = reply->saved_as.empty() ? "" : "its previous data is kept as " + reply->saved_as;
    if (!reply->warning.empty()) entry.message += (entry.message.empty() ? "" : "; ") + reply->warning;
    log::info("restored from a backup", {{"item", entry.item.description()}, {"node", entry.node}});
  } else {
    entry.step = RestoreStep::kFailed;
    entry.message = limit_node_text(reply.error().message);
    attempt.retry_at = context_.loop.now() + attempt.backoff.next_delay();
  }
  attempt.outcome = std::move(entry);
  progress_.notify(context_.loop);
}

// ---- Labels and containers

// Returns nullopt while an item of the containers has yet to get its first attempt, or to end it.
std::optional<ContainerData> Restorer::find_container_data(const RestoreState& restore,
                                                           const FormerNode& former) {
  ContainerData data;
  for (const RestoreItem& entry : restore.items) {
    if (entry.item.node_id != former.node.id) continue;
    const auto is_service = [](const BackupOwner& owner) { return owner.container.empty(); };
    const bool is_only_for_services = entry.item.owners.empty()
                                          ? !entry.item.is_per_node()
                                          : std::ranges::all_of(entry.item.owners, is_service);
    if (entry.step == RestoreStep::kDone && entry.node_id == former.successor_id)
      data.restored.push_back(entry.item);
    if (entry.has_ended() || !entry.item.has_copy()) continue;
    if (is_only_for_services) {
      data.pending.push_back(entry.item);
      continue;
    }
    // An item that is retried keeps the message of its failure.
    if (entry.message.empty()) return std::nullopt;
    data.awaited.push_back(entry.item);
  }
  return data;
}

// Many waits end by themselves within moments, and the containers should then start together.
bool Restorer::is_worth_an_attempt(ItemWait& wait, const FormerNode& former,
                                   const std::vector<BackupItem>& awaited) const {
  constexpr Duration kSettleTime = 3s;
  std::vector<std::string> names;
  names.reserve(awaited.size());
  for (const BackupItem& item : awaited) names.push_back(item.description());
  if (names != wait.items) wait = {std::move(names), context_.loop.now()};
  if (awaited.empty()) return true;
  if (context_.loop.now() < wait.since + kSettleTime) return false;
  return !std::exchange(wait.has_had_attempt, true) || former.containers != RestoreStep::kWaiting;
}

void Restorer::start_successions(Session& session, const BackupSettings& settings, RestoreState& restore) {
  for (size_t index = 0; index < restore.nodes.size(); ++index) {
    FormerNode& former = restore.nodes[index];
    if (!former.is_in_progress()) continue;
    Attempt<FormerNode>& attempt = session.nodes[index];
    if (!attempt.outcome.successor.empty() && attempt.outcome.successor_id == former.successor_id)
      former = attempt.outcome;
    if (!former.is_in_progress() || context_.loop.now() < attempt.retry_at) continue;
    auto data = former.has_labels ? find_container_data(restore, former) : ContainerData{};
    if (!data || !is_worth_an_attempt(session.waits[index], former, data->awaited)) continue;
    if (former.has_labels && former.containers != RestoreStep::kFailed)
      former.containers = RestoreStep::kRunning;
    attempt.outcome = former;
    attempt.retry_at = MonoTime::max();
    session.jobs.spawn(
        succeed(attempt, context_.open(settings, session.cancel), restore.backup_id, std::move(*data)));
  }
}

// The labels come first. The containers follow in further calls, as their data returns. The last call also
// moves the projects' homes.
Task<void> Restorer::succeed(Attempt<FormerNode>& attempt, BackupArchive archive, std::string backup_id,
                             ContainerData data) {
  FormerNode& former = attempt.outcome;
  const auto create_containers = [&]() -> Task<Result<std::vector<std::string>>> {
    CO_TRY(const BackupManifest manifest, co_await archive.read_manifest(backup_id));
    const auto node = std::ranges::find(manifest.nodes, former.node.id, &BackupNode::id);
    co_return co_await restore_containers_on(context_, archive, former.successor_id,
                                             node == manifest.nodes.end() ? former.node : *node, data);
  };
  const auto take_step = [&]() -> Task<Result<std::vector<std::string>>> {
    CO_TRY(auto done,
           co_await (former.has_labels ? create_containers()
                                       : hand_over_to(context_, former.node, former.successor_id)));
    if (former.has_labels ? !data.awaited.empty() : former.lacks_containers()) co_return done;
    CO_TRY(const auto homes, co_await move_homes_to(context_, former.node, former.successor_id));
    done.insert(done.end(), homes.begin(), homes.end());
    co_return done;
  };
  const auto notes = co_await take_step();
  const RestoreStep success = data.awaited.empty() ? RestoreStep::kDone : RestoreStep::kWaiting;
  if (former.has_labels) former.containers = notes ? success : RestoreStep::kFailed;
  former.has_labels |= notes.has_value();
  former.error = notes ? "" : limit_node_text(notes.error().message);
  for (const std::string& note : notes.value_or(std::vector<std::string>()))
    if (std::ranges::count(former.messages, note) == 0) former.messages.push_back(note);
  attempt.retry_at = context_.loop.now() + (notes ? Duration{} : attempt.backoff.next_delay());
  progress_.notify(context_.loop);
}

}  // namespace panal
