#include "recovery/node/project_steps.h"

#include <fmt/core.h>

#include <algorithm>

#include "container/start_order.h"
#include "engine/images/pull.h"
#include "image/reference.h"
#include "model/stack.h"
#include "recovery/node/download.h"
#include "recovery/node/image_download.h"
#include "recovery/node/inventory.h"
#include "recovery/node/mount_users.h"
#include "recovery/node/replacement.h"
#include "recovery/node/set_aside.h"
#include "recovery/node/standalone.h"
#include "recovery/node/standalone_format.h"

namespace panal::project_restore {
namespace {

// For each cluster volume: the stamp of its last restore, and the time at which that began on this node.
constexpr const char* kExchangeRow = "project-restore";
constexpr Duration kHealthTimeout = 2min;

bool is_in_project(const Container& container, const std::string& project) {
  const char* label = container.managed_by_swarm ? kStackLabel.c_str() : "com.docker.compose.project";
  return label_value(container.config.labels, label) == project;
}

bool is_one_off(const Container& container) {
  return label_value(container.config.labels, "com.docker.compose.oneoff") == "True";
}

Result<StandaloneState> decode_records(const std::string& records) {
  return records.empty() ? StandaloneState{} : decode_json<StandaloneState>(records);
}

// The data is a mixture, and the remaining renames would add to whatever a restore has put there.
Result<> check_no_checkpoint_is_returning(const BackupEngine& engine, const std::string& project) {
  const std::string journal = engine.data_root + "/project-state/" + project + "/exchange.json";
  if (!engine.restic.files.exists(journal)) return {};
  return fail(
      Code::kConflict,
      fmt::format("an exchange of the data of project {} is unfinished: finish it with \"panal deploy\" "
                  "or \"panal stack rollback\", or delete {} if its disk is lost",
                  project, journal));
}

// ---- Containers

std::vector<LivePtr> list_containers(const BackupEngine& engine, const std::string& project) {
  std::vector<LivePtr> found = engine.containers.records().snapshot();
  std::erase_if(found, [&project](const LivePtr& live) {
    return live->record.managed_by_swarm || !is_in_project(live->record, project);
  });
  return found;
}

Task<Result<>> obtain_image(const BackupEngine& engine, const NodeRequest& request,
                            const StandaloneImage& image, Cancel cancel) {
  if (engine.images.catalog().get(image.id)) co_return Result<>{};
  for (const Transfer& transfer : request.transfers) {
    BackupItem item = transfer.item;
    if (item.name != (image.has_reference ? image.reference : image.id)) continue;
    item.image_tag.clear();  // The tag may name the image of the present release.
    Repository repository(engine.restic, request.access(transfer), cancel);
    CO_TRYV(co_await download_image(engine, item, repository));
    if (engine.images.catalog().get(image.id)) co_return Result<>{};
  }
  Error error{Code::kNotFound, "neither the node nor the backup has it"};
  for (const std::string& digest : image.digests) {
    CO_TRY(ImageRef ref, parse_tagged_reference(digest));
    PullOptions options;
    options.platform_requested = !image.platform.empty();
    if (options.platform_requested) {
      CO_TRY(options.platform, parse_platform(image.platform));
    }
    const auto pulled = co_await engine.puller.pull(std::move(ref), std::move(options), {});
    if (pulled) co_return Result<>{};
    error.message = fmt::format("{}; if the registry needs a login, run \"panal pull {}\"",
                                pulled.error().message, digest);
  }
  co_return fail(wrap("the image " + image.reference + " is missing", error));
}

Task<Result<>> obtain_images(const BackupEngine& engine, const NodeRequest& request, Cancel cancel) {
  CO_TRY(const StandaloneState state, decode_records(request.containers));
  for (const StandaloneContainer& saved : state.containers)
    for (const StandaloneImage& image : saved.images)
      if (const auto obtained = co_await obtain_image(engine, request, image, cancel);
          !obtained && is_running(saved.record.state.phase))
        co_return obtained;
  co_return Result<>{};
}

// A prune may have taken those whose containers the restore has removed.
Result<> check_volumes_exist(const BackupEngine& engine, const NodeRequest& request) {
  TRY(const StandaloneState state, decode_records(request.containers));
  for (const StandaloneContainer& saved : state.containers)
    for (const MountPoint& mount : saved.record.mounts)
      if (mount.type == "volume" && !engine.volumes.find(mount.name))
        return fail(
            Code::kNotFound,
            fmt::format(
                "the volume at {} of container {} was removed: restore the project from a backup instead",
                mount.destination, clean_path(saved.record.name)));
  return {};
}

// Each container stops before those that it depends on.
Task<Result<>> stop_containers(const BackupEngine& engine, std::string project) {
  const std::vector<LivePtr> containers = list_containers(engine, project);
  std::vector<const Container*> records;
  records.reserve(containers.size());
  for (const LivePtr& live : containers) records.push_back(&live->record);
  std::vector<StartStep> order = plan_start_order(records);
  std::ranges::reverse(order);
  for (const StartStep& step : order) {
    const LivePtr& live = containers[step.index];
    if (!is_running(live->record.state.phase)) continue;
    const auto stopped = co_await engine.containers.lifecycle().stop(live, std::nullopt, /*signal=*/"");
    if (!stopped && !live->removed && is_running(live->record.state.phase))
      co_return fail(wrap("stop container " + live->record.name, stopped.error()));
  }
  co_return Result<>{};
}

// Their anonymous volumes stay.
Task<Result<>> remove_other_containers(const BackupEngine& engine, const NodeRequest& request) {
  CO_TRY(const StandaloneState state, decode_records(request.containers));
  for (const LivePtr& live : list_containers(engine, request.project)) {
    const auto is_same = [&live](const StandaloneContainer& saved) {
      return saved.record.id == live->record.id;
    };
    if (is_one_off(live->record) || std::ranges::any_of(state.containers, is_same)) continue;
    const auto removed =
        co_await engine.containers.lifecycle().remove(live, /*force=*/true, /*volumes=*/false);
    if (!removed && !live->removed)
      co_return fail(wrap("remove container " + live->record.name, removed.error()));
  }
  co_return co_await engine.db.wait_synced(engine.db.begin_sync());
}

Task<void> wait_for_health_check(const BackupEngine& engine, LivePtr live) {
  const auto has_result = [&live] {
    return !live || !is_up(live->record.state.phase) || live->record.state.health != "starting";
  };
  // The dependent container gets its attempt in any case.
  (void)co_await poll_until(engine.restic.loop, 100ms, has_result, kHealthTimeout);
}

// restore_standalone() starts no container that the node still has, so it only creates the missing ones.
Task<Result<>> start_containers(const BackupEngine& engine, NodeRequest request, NodeReply& reply,
                                Cancel cancel) {
  CO_TRYV(co_await remove_other_containers(engine, request));
  CO_TRY(StandaloneState state, decode_records(request.containers));
  std::vector<const Container*> records;
  for (StandaloneContainer& saved : state.containers) {
    saved.record.state.started_at = {};
    records.push_back(&saved.record);
  }
  request.containers = encode_json(state);
  CO_TRY(reply.notes, co_await restore_standalone(engine, request, std::move(cancel)));

  std::vector<std::string> errors;
  for (const StartStep& step : plan_start_order(records)) {
    const StandaloneContainer& saved = state.containers[step.index];
    if (!is_running(saved.record.state.phase)) continue;
    for (const auto& [index, needs_health] : step.dependencies)
      if (needs_health)
        co_await wait_for_health_check(engine, engine.containers.records().get(records[index]->id));
    const LivePtr live = engine.containers.records().get(saved.record.id);
    Result<> started;
    if (!live)
      started = fail(Code::kConflict, "another container has its name");
    else if (saved.lacks_setup_files && !has_setup_files(engine.containers, live->record))
      started = fail(Code::kNotFound,
                     "it lacks the files that were copied into it, such as inline configs: run "
                     "\"panal compose up\" with the Compose file of that release");
    else
      started = co_await engine.containers.lifecycle().start(live);
    if (!started && started.error().code != Code::kNotModified)
      errors.push_back(
          fmt::format("container {} has not started: {}", saved.record.name, started.error().message));
  }
  reply.error = join(errors, "; ");
  for (const StandaloneContainer& saved : state.containers)
    if (const auto tagged = engine.images.catalog().resolve_content(saved.record.image_ref);
        tagged && tagged->id() != saved.record.image_id)
      reply.notes.push_back(
          fmt::format("{0} names another image than the restored one, and \"compose up\" would start that: "
                      "\"panal tag {1} {0}\" prevents it until the next pull or build",
                      saved.record.image_ref, saved.record.image_id));
  co_return Result<>{};
}

// ---- Cluster volumes

// Returns nullopt if this restore has not begun to replace the volume's data.
Result<std::optional<WallTime>> find_exchange_time(const BackupEngine& engine, const NodeRequest& request) {
  TRY(const auto rows, engine.db.list(kExchangeRow));
  for (const auto& [name, text] : rows)
    if (const auto row = decode_json<std::vector<std::string>>(text);
        name == request.transfers.front().item.name && row && row->size() == 2 &&
        row->front() == request.stamp)
      return parse_rfc3339(row->back());
  return std::nullopt;
}

// A repeated exchange saves the data again, so the first name counts. A pool without snapshots uses a volume.
std::string find_previous_data(const BackupEngine& engine, const std::string& name, WallTime since) {
  if (engine.trees.has_snapshots()) return engine.trees.find_replaced_data(name, since);
  const Volume* first = nullptr;
  for (const auto& [other, volume] : engine.volumes.all())
    if (other.starts_with(name + "-before-restore-") && volume.created >= since &&
        (!first || volume.created < first->created))
      first = &volume;
  return first ? first->name : "";
}

Task<Result<NodeReply>> take_cluster_volume_step(const BackupEngine& engine, const NodeRequest& request,
                                                 Cancel cancel) {
  const std::string& name = request.transfers.front().item.name;
  CO_TRY(auto since, find_exchange_time(engine, request));
  if (request.operation == kExchangeData) {
    if (!since) since = engine.restic.loop.wall_now();
    CO_TRYV(engine.db.put(kExchangeRow, name, encode_json(std::vector{request.stamp, rfc3339(*since)})));
    CO_TRYV(co_await engine.db.wait_synced(engine.db.begin_sync()));
    CO_TRY(NodeReply reply, co_await download_items(engine, request, std::move(cancel)));
    reply.saved_as = find_previous_data(engine, name, *since);
    co_return reply;
  }
  if (request.operation != kCheckPreviousData && request.operation != kRevertData) co_return NodeReply{};

  // The primary may have moved since, and its snapshots with it.
  const std::string previous = !request.saved_as.empty() ? request.saved_as
                               : since                   ? find_previous_data(engine, name, *since)
                                                         : "";
  const auto volume = engine.volumes.find(previous);
  if (!previous.empty() && !volume && !engine.trees.has_snapshot(name, previous))
    co_return fail(Code::kNotFound, "its previous data, " + previous + ", was removed");
  // An empty volume has left no previous data, and becomes empty again.
  if (request.operation == kCheckPreviousData || (previous.empty() && !request.replaces_data))
    co_return NodeReply{};
  CO_TRY(std::string saved_as,
         co_await engine.trees.revert(name, volume ? "" : previous, volume ? (*volume)->mountpoint : ""));
  co_return NodeReply{.saved_as = std::move(saved_as)};
}

// ---- Other items

Task<Result<>> check_previous_data(const BackupEngine& engine, const DataReplacement& replacement,
                                   std::string saved_as) {
  CO_TRY(const bool is_present, co_await replacement.has_previous_data());
  CO_TRY(const bool is_partial, is_partly_removed(engine, saved_as));
  if (is_present && !is_partial) co_return Result<>{};
  co_return fail(Code::kNotFound, "its previous data, " + saved_as + ", was removed");
}

Task<Result<NodeReply>> take_item_step(const BackupEngine& engine, const NodeRequest& request,
                                       Cancel cancel) {
  const BackupItem& item = request.transfers.front().item;
  const std::string& step = request.operation;
  const bool stages = step == kStageData || step == kStageRemainingData;
  Repository repository(engine.restic, request.access(request.transfers.front()), cancel);
  if (stages || step == kCheckPreviousData)
    CO_TRYV(check_no_checkpoint_is_returning(engine, request.project));
  if (step == kStageData) CO_TRYV(co_await check_copy_exists(repository, item.copy.snapshot));
  if (item.kind == BackupKind::kClusterVolume)
    co_return co_await take_cluster_volume_step(engine, request, std::move(cancel));
  if (stages && item.kind == BackupKind::kLocalVolume && !item.host_path().empty())
    CO_TRYV(co_await create_volume_with_options(engine, item));

  CO_TRY(const DataReplacement replacement, co_await DataReplacement::open(engine, request));
  NodeReply reply;
  if (stages) {
    CO_TRY(reply.kept_paths, co_await replacement.inspect());
    CO_TRYV(co_await replacement.check_has_space());
    if (step == kStageRemainingData || !replacement.is_exposed())
      CO_TRYV(co_await replacement.stage(repository, reply));
  } else if (step == kExchangeData || step == kRevertData) {
    // A restart of the daemon may have started them.
    CO_TRYV(co_await stop_containers(engine, request.project));
    CO_TRYV(co_await (step == kExchangeData ? replacement.exchange(request.nested_paths, reply)
                                            : replacement.revert(request.nested_paths, reply)));
    if (step == kRevertData) forget_set_aside(engine, request.saved_as);
    reply.origin = (co_await find_data(engine, item)).value_or(FoundData{}).origin;
    const BackupItem previous{
        .kind = reply.saved_as.starts_with('/') ? BackupKind::kBind : BackupKind::kLocalVolume,
        .name = reply.saved_as};
    reply.was_empty = (co_await find_data(engine, previous)).value_or(FoundData{}).path.is_empty;
  } else if (step == kRemoveStagedData) {
    co_await replacement.remove_staged();
  } else if (step != kCheckPreviousData) {
    co_return fail(Code::kUnsupported, "unknown operation of a backup");
  } else if (!request.saved_as.empty()) {
    CO_TRYV(co_await check_previous_data(engine, replacement, request.saved_as));
  }
  co_return reply;
}

}  // namespace

Result<std::string> select_containers(const std::string& records, const std::string& project) {
  TRY(StandaloneState all, decode_records(records));
  StandaloneState own;
  for (StandaloneContainer& saved : all.containers) {
    if (!is_in_project(saved.record, project) || is_one_off(saved.record)) continue;
    for (const MountPoint& mount : saved.record.mounts)
      if (all.volumes.contains(mount.name)) own.volumes[mount.name] = all.volumes.at(mount.name);
    own.containers.push_back(std::move(saved));
  }
  for (Network& network : all.networks)
    if (std::ranges::any_of(own.containers,
                            [&](const auto& saved) { return saved.record.networks.contains(network.name); }))
      own.networks.push_back(std::move(network));
  return own.containers.empty() ? "" : encode_json(own);
}

Task<NodeReply> survey_node(const BackupEngine& engine, std::string project) {
  NodeReply reply;
  const StandaloneRecords records = co_await export_standalone(engine);
  const auto own = select_containers(records.text, project);
  reply.inventory.containers = own.value_or("");
  if (!own || records.omitted_count > 0)
    reply.error = "it has too many containers to record them: remove some";
  if (const auto settled = check_no_checkpoint_is_returning(engine, project); !settled)
    reply.error = settled.error().message;
  std::vector<LivePtr> others;
  for (const auto& [id, live] : engine.containers.all()) {
    if (is_in_project(live->record, project)) continue;
    others.push_back(live);
    for (const MountPoint& mount : live->record.mounts) {
      const std::string name = mount.type == "bind" ? mounted_path(mount) : mount.name;
      // A task that has ended is only history.
      if (!live->record.managed_by_swarm) reply.shared_mounts.push_back(name);
      if (is_running(live->record.state.phase)) reply.busy_mounts.push_back(name);
    }
  }
  reply.writers = co_await find_host_path_writers(engine, std::move(others));
  co_return reply;
}

Task<Result<NodeReply>> take_node_step(const BackupEngine& engine, const NodeRequest& request,
                                       Cancel cancel) {
  NodeReply reply;
  if (request.operation == kObtainImages) {
    CO_TRYV(co_await obtain_images(engine, request, std::move(cancel)));
  } else if (request.operation == kCheckVolumes) {
    CO_TRYV(check_volumes_exist(engine, request));
  } else if (request.operation == kStopContainers) {
    CO_TRYV(co_await stop_containers(engine, request.project));
  } else if (request.operation == kRemoveOtherContainers) {
    CO_TRYV(co_await remove_other_containers(engine, request));
  } else if (request.operation == kStartContainers) {
    CO_TRYV(co_await start_containers(engine, request, reply, std::move(cancel)));
  } else if (request.transfers.size() == 1 && !request.stamp.empty()) {
    co_return co_await take_item_step(engine, request, std::move(cancel));
  } else {
    co_return fail(Code::kUnsupported, "unknown operation of a backup");
  }
  co_return reply;
}

}  // namespace panal::project_restore
