#include "recovery/restore/restorer.h"

#include <algorithm>

#include "base/log.h"
#include "recovery/restore/plan.h"
#include "recovery/state/item_users.h"
#include "swarm/spec/local_volumes.h"

namespace panal {

static constexpr Duration kIdleRestoreInterval = 5s, kRestoreStepInterval = 500ms;
// Each write has all items, so the time between two grows with their number. That limits the writes to about
// 50 KB per second, however quickly the items finish.
static constexpr Duration kRestoreWriteDelayPerItem = 10ms;
static constexpr size_t kMaxRestoreMessageBytes = 1000;

Task<Result<NodeReply>> restore_item_on(const BackupContext& context, const BackupArchive& archive,
                                        std::string node_id, BackupItem item) {
  NodeRequest request{.operation = "download", .target = archive.target(), .writer = archive.writer()};
  request.transfers.push_back({item, archive.access(item.repository).password});
  CO_TRY(NodeReply reply,
         co_await context.nodes.ask(std::move(node_id), std::move(request), archive.cancel()));
  reply.warning = to_utf8(reply.warning.substr(0, kMaxRestoreMessageBytes));
  co_return reply;
}

bool Restorer::has_work() const {
  if (!context_.objects.is_leader() || !context_.objects.get<BackupSettings>()) return false;
  const auto restore = context_.objects.get<RestoreState>();
  return restore && !std::ranges::all_of(restore->items, &RestoreItem::has_ended);
}

Task<void> Restorer::run(CancelToken& stop) {
  ObjectStore& objects = context_.objects;
  for (; !stop.is_cancelled(); co_await objects.wait(kIdleRestoreInterval, stop)) {
    if (!has_work() || !co_await objects.catch_up()) continue;
    const auto cancel = std::make_shared<CancelToken>();
    Scope downloads;
    while (has_work() && !stop.is_cancelled()) {
      co_await step(downloads, cancel);
      (void)co_await progress_.wait(context_.loop, kRestoreStepInterval, &stop);  // The next step sees why.
    }
    cancel->cancel();
    co_await downloads.join();
    attempts_.clear();
  }
}

Task<void> Restorer::step(Scope& downloads, const Cancel& cancel) {
  ObjectStore& objects = context_.objects;
  const auto settings = objects.get<BackupSettings>();
  auto stored = objects.get<RestoreState>();
  if (!settings || !stored) co_return;
  RestoreState& restore = *stored;
  std::set<std::string> busy_nodes;
  for (RestoreItem& entry : restore.items)
    if (entry.step == RestoreStep::kRunning) entry.step = RestoreStep::kPending;
  for (const auto& [index, attempt] : attempts_) {
    restore.items.at(index) = attempt.outcome;
    if (attempt.outcome.step == RestoreStep::kRunning) busy_nodes.insert(attempt.outcome.node_id);
  }
  place_items(objects.store(), context_.swarm.node_id(), context_.hostname, restore);

  for (size_t index = 0; index < restore.items.size(); ++index) {
    RestoreItem& entry = restore.items[index];
    if (entry.step != RestoreStep::kPending || entry.node.empty()) continue;
    const auto earlier = attempts_.find(index);
    const bool has_failed_there =
        earlier != attempts_.end() && earlier->second.outcome.node_id == entry.node_id;
    if (has_failed_there) entry = earlier->second.outcome;
    if (has_failed_there && context_.loop.now() < earlier->second.retry_at) continue;
    if (!busy_nodes.insert(entry.node_id).second) continue;
    entry.step = RestoreStep::kRunning;
    attempts_[index].outcome = entry;
    downloads.spawn(download(index, context_.open(*settings, cancel)));
  }

  // An item's tasks wait for this write, so a new leader may safely repeat an item that it lacks.
  if (!busy_nodes.empty() && context_.loop.now() < next_write_) co_return;
  // After a failure, a later step writes the same.
  (void)co_await objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRYV(objects.check_is_leader());
    if (!edit.find(RestoreState::kObjectId)) return {};
    edit.put(restore);
    edit.restore_holds = find_restore_holds(restore);
    if (!edit.changes().empty())
      next_write_ = context_.loop.now() + kRestoreWriteDelayPerItem * std::ssize(restore.items);
    return {};
  });
}

Task<void> Restorer::download(size_t index, BackupArchive archive) {
  Attempt& attempt = attempts_.at(index);
  RestoreItem entry = attempt.outcome;
  const auto reply = co_await restore_item_on(context_, archive, entry.node_id, entry.item);
  if (reply) {
    // The task that waits for the volume is on that node already, so the record matters only to later ones.
    (void)co_await record_location(entry);
    entry.step = RestoreStep::kDone;
    entry.message = reply->saved_as.empty() ? "" : "its previous data is kept as " + reply->saved_as;
    if (!reply->warning.empty()) entry.message += (entry.message.empty() ? "" : "; ") + reply->warning;
    log::info("restored from a backup", {{"item", entry.item.description()}, {"node", entry.node}});
  } else {
    entry.step = RestoreStep::kFailed;
    entry.message = to_utf8(reply.error().message.substr(0, kMaxRestoreMessageBytes));
    attempt.retry_at = context_.loop.now() + attempt.backoff.next_delay();
  }
  attempt.outcome = std::move(entry);
  progress_.notify(context_.loop);
}

// Makes the scheduler prefer the node of a local volume, also for a service that has no task now.
Task<Result<>> Restorer::record_location(RestoreItem entry) {
  const ManagerPtr manager = context_.swarm.manager();
  if (!manager || entry.item.kind != BackupKind::kLocalVolume || !manager->store().node(entry.node_id))
    co_return Result<>{};
  const Store& store = manager->store();
  Node node = *store.node(entry.node_id);
  const size_t known_count = node.local_volumes.size();
  for (const Service* service : services_needing(store, entry.item)) {
    const auto is_same = [&](const LocalVolumeUse& use) {
      return use.volume == entry.item.name && use.service == service->spec.name;
    };
    if (volume_affinity(store, service->spec) != VolumeAffinity::kNone || desired_replicas(*service) == 0)
      if (std::ranges::none_of(node.local_volumes, is_same))
        node.local_volumes.push_back({entry.item.name, service->spec.name, store.index});
  }
  if (node.local_volumes.size() == known_count) co_return Result<>{};
  Command command;
  command.time = context_.loop.wall_now();
  const uint64_t version = node.meta.version;
  command.put(Kind::kNode, std::move(node), version);
  co_return co_await manager->propose(std::move(command));
}

}  // namespace panal
