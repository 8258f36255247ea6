#include "sim/volumes/commands.h"

#include "agent/volumes/backup_files.h"
#include "sim/control.h"

namespace panal::volume_sim {

static constexpr size_t kMaxArchiveBytes = 8192;

static Task<Result<>> discard_output(std::string_view) { co_return Result<>{}; }

static Task<void> run_command(VolumeOperations* operations, VolumeCommand command,
                              std::shared_ptr<std::optional<Result<CommandOutput>>> outcome) {
  auto result = co_await operations->run(std::move(command), /*input=*/nullptr, discard_output);
  if (!result) log::info("the command failed", {{"error", result.error().message}});
  *outcome = std::move(result);
}

DataCommands::Outcome DataCommands::spawn(VolumeCommand command) {
  auto outcome = std::make_shared<std::optional<Result<CommandOutput>>>();
  sim::SimNode* leader = world_.leader();
  if (!leader || leader->process->dying || leader->process->loop.stalled_until() > world_.timeline.now) {
    *outcome = fail(Code::kUnavailable, "there is no leader");
    return outcome;
  }
  world_.note(
      fmt::format("user: command {} on {} {}", static_cast<int>(command.kind), command.volume, command.name));
  leader->process->scope.spawn(
      run_command(&leader->process->addon->volumes()->operations(), std::move(command), outcome));
  return outcome;
}

void DataCommands::start(VolumeCommand command) { spawn(std::move(command)); }

std::optional<CommandOutput> DataCommands::run(VolumeCommand command) {
  const Outcome outcome = spawn(std::move(command));
  if (!world_.run_until([&] { return outcome->has_value(); }, 2min) || !**outcome) return std::nullopt;
  return ***outcome;
}

void DataCommands::make_request() {
  using enum VolumeCommand::Kind;
  if (!world_.leader()) return;
  const std::string volume = sim::pick_object(world_.leader()->manager()->store().volumes, random_).name;
  static const std::vector kKinds = {kSnapshot, kSnapshotGroup, kBackup, kBackup, kVerify};
  const auto kind = random_.pick(kKinds);
  const bool needs_name = kind == kSnapshot || kind == kSnapshotGroup;
  start({kind, volume, needs_name ? "s" + std::to_string(++snapshot_count_) : ""});
}

void DataCommands::remove_snapshots() {
  if (!world_.leader()) return;
  std::vector<VolumeCommand> removals;
  for (const auto& [id, volume] : world_.leader()->manager()->store().volumes)
    for (const auto& node : world_.nodes) {
      if (!node->process || node->node_id() != volume.primary) continue;
      auto status =
          node->process->addon->volumes()->operations().local_status(volume.name).value_or(VolumeStatus{});
      for (const NamedSnapshot& snapshot : status.reports[volume.primary].named_snapshots)
        if (snapshot.name.starts_with('s'))
          removals.push_back({VolumeCommand::Kind::kRemoveSnapshot, volume.name, snapshot.name});
    }
  for (VolumeCommand& removal : removals) start(std::move(removal));
}

static Task<void> read_tree(VolumeTrees* trees, std::string name,
                            std::shared_ptr<std::optional<WallTime>> time) {
  const auto skip_manifest = [](std::string, std::string) -> Task<Result<>> { co_return Result<>{}; };
  WallTime exported;
  const auto read = [&](std::vector<ExportedVolume> volumes) -> Task<void> {
    exported = std::ranges::find(volumes, name, &ExportedVolume::name)->time;
    co_return;
  };
  if (co_await trees->read(name, skip_manifest, read)) *time = exported;
}

std::optional<WallTime> DataCommands::export_volume(const ClusterVolume& volume) {
  world_.note("user: export " + volume.name);
  const auto time = std::make_shared<std::optional<WallTime>>();
  for (const auto& node : world_.nodes)
    if (node->process && node->node_id() == volume.primary)
      node->process->scope.spawn(read_tree(&node->process->addon->volumes()->trees(), volume.name, time));
  world_.run_until([&] { return time->has_value(); }, 2min);
  return *time;
}

bool DataCommands::reports_replica_before(const ClusterVolume& volume, WallTime time) const {
  for (const std::string& replica : volume.replicas)
    for (const auto& node : world_.nodes) {
      if (!node->process || (node->node_id() != replica && node->node_id() != volume.primary)) continue;
      const auto status = node->process->addon->volumes()->operations().local_status(volume.name);
      if (status && replica_synced_at(*status, replica) < time) return true;
    }
  return false;
}

void DataCommands::add_earlier_backups() {
  const RetentionRule hourly{"hourly", 1h, 1};
  const std::string label = encode_backup_label({.volume_id = "lost", .volume_name = "db"});
  for (int hours = 0; hours < 3; ++hours) {
    const std::string stem = backup_stem("db", hourly, world_.true_time() - hours * 1h);
    // The oldest one is from a release that wrote no labels.
    earlier_backups_[std::string(kBackupDirectory) + "/" + stem + ".tar.zst"] =
        encode_content(kNoRows, hours == 2 ? "" : label);
  }
  for (const auto& node : world_.nodes) {
    for (const auto& [path, archive] : earlier_backups_) CHECK(replace_file(*node->files, path, archive));
    CHECK(node->files->sync_dir(kBackupDirectory));
  }
}

std::string DataCommands::explain_backups(const Store& store) {
  for (const auto& node : world_.nodes) {
    if (checker_.removed_nodes.contains(node->index)) continue;
    for (const auto& [path, archive] : earlier_backups_)
      if (node->files->read(path, kMaxArchiveBytes) != archive)
        world_.violate(
            fmt::format("node{} has lost {}, the backup of another volume", node->index + 1, path));

    std::map<std::string, size_t> counts;  // by volume ID
    for (const std::string& file : node->files->list(kBackupDirectory).value_or(std::vector<std::string>{})) {
      const auto archive = node->files->read(std::string(kBackupDirectory) + "/" + file, kMaxArchiveBytes);
      const auto [content, label] = decode_content(archive.value_or(""));
      const std::string id = decode_backup_label(label).volume_id;
      if (!file.ends_with(".tar.zst") || !store.volume(id)) continue;
      if (content == kNoRows) world_.violate(file + " has no rows");
      ++counts[id];
    }
    for (const auto& [id, volume] : store.volumes)
      if (volume.primary == node->node_id() && !volume.options.backup_keep.empty() && counts[id] == 0 &&
          checker_.has_rows(id))
        return volume.name + " has no backup";
  }
  return "";
}

}  // namespace panal::volume_sim
