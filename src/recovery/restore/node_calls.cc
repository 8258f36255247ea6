#include "recovery/restore/node_calls.h"

#include "recovery/restore/homes.h"
#include "recovery/restore/plan.h"
#include "recovery/restore/succession.h"
#include "recovery/restore/waiting_containers.h"
#include "store/rules.h"
#include "swarm/control/lookup.h"

namespace panal {

static constexpr size_t kMaxContainerNotes = 100;
static constexpr int kMaxRestoreConflicts = 10;

Task<Result<>> propose_until_current(const BackupContext& context,
                                     std::function<Result<Command>(const Store&)> build) {
  const ManagerPtr manager = context.swarm.manager();
  for (int conflicts = 0; manager; ++conflicts) {
    CO_TRY(Command command, build(manager->store()));
    if (command.empty()) break;
    auto proposed = co_await manager->propose(std::move(command));
    if (proposed || !proposed.error().is(kOutOfSequence) || conflicts == kMaxRestoreConflicts)
      co_return proposed;
    CO_TRYV(co_await manager->catch_up());
  }
  co_return Result<>{};
}

Task<Result<NodeReply>> restore_items_on(const BackupContext& context, const BackupArchive& archive,
                                         std::string node_id, std::vector<BackupItem> items,
                                         NodeRequest request) {
  request.operation = "download";
  request.target = archive.target();
  request.writer = archive.writer();
  for (BackupItem& item : items) {
    if (context.objects.is_rehearsal() && item.kind == BackupKind::kClusterVolume)
      remove_backup_options(item.options);
    request.transfers.push_back({item, archive.access(item.repository).password});
  }
  CO_TRY(NodeReply reply, co_await context.nodes.ask(node_id, std::move(request), archive.cancel()));
  reply.warning = limit_node_text(reply.warning);
  const auto record = [&](const Store& store) {
    return record_restored_volume(store, items.front(), node_id, context.loop.wall_now());
  };
  if (const auto recorded = co_await propose_until_current(context, record); !recorded)
    reply.warning = "its service may start on another node: " + recorded.error().message;
  co_return reply;
}

static std::vector<std::string> list_host_paths(const std::vector<BackupItem>& items) {
  std::vector<std::string> paths;
  for (const BackupItem& item : items) paths.insert(paths.end(), {item.host_path(), item.real_path});
  std::erase(paths, "");
  return paths;
}

Task<Result<std::vector<std::string>>> restore_containers_on(const BackupContext& context,
                                                             const BackupArchive& archive,
                                                             std::string node_id, BackupNode former,
                                                             ContainerData data) {
  NodeRequest request{.operation = "containers",
                      .target = archive.target(),
                      .writer = archive.writer(),
                      .nested_paths = list_host_paths(data.pending),
                      .is_rehearsal = context.objects.is_rehearsal(),
                      .awaited_paths = list_host_paths(data.awaited)};
  CO_TRY(request.containers, without_waiting_containers(former.containers, data.awaited));
  for (const BackupItem& item : data.restored)
    if (item.kind != BackupKind::kImage && !item.is_definition) request.restored.push_back(item.name);
  if (const Store* store = context.objects.store())
    request.releases = list_moving_releases(*store, former, node_id);
  if (const BackupItem files = find_project_files(former); files.has_copy())
    request.transfers.push_back({files, archive.access(files.repository).password});
  CO_TRY(NodeReply reply,
         co_await context.nodes.ask(std::move(node_id), std::move(request), archive.cancel()));
  if (reply.notes.size() > kMaxContainerNotes) reply.notes.resize(kMaxContainerNotes);
  for (std::string& note : reply.notes) note = limit_node_text(note);
  co_return std::move(reply.notes);
}

Task<Result<std::vector<std::string>>> hand_over_to(const BackupContext& context, BackupNode former,
                                                    std::string node_id) {
  std::vector<std::string> notes;
  CO_TRYV(co_await propose_until_current(context, [&](const Store& store) {
    notes.clear();
    return hand_over_placement({.store = store, .entropy = context.entropy, .now = context.loop.wall_now()},
                               former, node_id, notes);
  }));
  co_return notes;
}

Task<Result<std::vector<std::string>>> move_homes_to(const BackupContext& context, BackupNode former,
                                                     std::string node_id) {
  std::vector<std::string> notes;
  if (former.id.empty()) co_return notes;
  CO_TRYV(co_await propose_until_current(context, [&](const Store& store) -> Result<Command> {
    notes.clear();
    TRY(const Node* successor, control::find_node(store, node_id));
    return move_homes(store, former, *successor, context.loop.wall_now(), notes);
  }));
  co_return notes;
}

}  // namespace panal
