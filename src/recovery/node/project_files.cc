#include "recovery/node/project_files.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/json_path.h"
#include "base/path.h"
#include "recovery/node/directory_upload.h"

namespace panal {

static constexpr const char* kProjectStateDir = "/project-state";
// A directory may be on a share that stops responding.
static constexpr Duration kDirectoryCopyTimeout = 1min, kDirectoryRestoreTimeout = 30min;

static Task<Result<HomeBackupResponse>> run_home_client(const BackupEngine& engine, std::string mode,
                                                        const HomeBackupRequest& request, Duration timeout,
                                                        Cancel cancel) {
  CO_TRY(const std::string text,
         co_await engine.run_home_client(std::move(mode), encode_json(request), timeout, *cancel));
  CO_TRY(HomeBackupResponse response, decode_json<HomeBackupResponse>(text));
  if (!response.error.empty()) co_return fail(Code::kInternal, response.error);
  co_return response;
}

// Nothing could end a client that has entered one of these. `root` has the project's state.
static Task<std::vector<std::string>> list_unresponsive_shares(const BackupEngine& engine, std::string root,
                                                               std::string project) {
  const auto text =
      engine.restic.files.read_file(root + kProjectStateDir + "/" + project + "/directory.json");
  const std::string directory = string_at(parse_json(text.value_or("")).value_or(nullptr), {"Directory"});
  UserPaths paths;
  if (directory.starts_with('/')) paths.insert(UserPath::tree(directory));
  std::vector<std::string> mount_points;
  for (const UnresponsiveShare& share : co_await engine.restic.shares.survey(std::move(paths)))
    if (!share.mount_point.empty()) mount_points.push_back(share.mount_point);
  co_return mount_points;
}

// ---- The backup

static Task<Result<BackupCopy>> upload_project_state(const BackupEngine& engine, const NodeRequest& request,
                                                     Cancel cancel) {
  CO_TRY(std::string dir, engine.restic.files.real_path(engine.data_root + kProjectStateDir));
  Repository repository(engine.restic, request.access(request.transfers.front()), std::move(cancel));
  CO_TRY(const auto snapshots, co_await repository.create_if_missing());
  const WallTime started = engine.restic.loop.wall_now();
  // Each file is replaced as a whole, so its inode shows every change. The excluded ones serve one
  // deployment, or belong to checkpoints.
  const BackupCopy& previous = request.transfers.front().item.copy;
  CO_TRY(
      BackupCopy copy,
      co_await repository.add_live_directory(
          std::move(dir), can_be_live_parent(snapshots, previous) ? previous.snapshot : "",
          {".locks", "*/staging", "*/intents", "*/before.json", "*/data", "*/data.json", "*/exchange.json"}));
  if (!copy.flaw.empty()) co_return fail(Code::kInternal, copy.flaw);
  copy.time = started;
  copy.has_lost_predecessor = is_lost_copy(snapshots, previous);
  co_return copy;
}

Task<NodeReply> upload_project_files(const BackupEngine& engine, const NodeRequest& request, Cancel cancel) {
  NodeReply reply;
  for (const auto& [project, release] : request.releases) {
    HomeBackupRequest job{.project = project, .release = release};
    job.excluded = co_await list_unresponsive_shares(engine, engine.data_root, project);
    if (const auto copied = co_await run_home_client(engine, "copy", job, kDirectoryCopyTimeout, cancel);
        !copied)
      reply.notes.push_back(fmt::format("the edits in the directory of project {} since its deployment: {}",
                                        project, copied.error().message));
  }
  if (!engine.restic.files.exists(engine.data_root + kProjectStateDir)) co_return reply;
  const auto copy = co_await upload_project_state(engine, request, std::move(cancel));
  reply.copy = copy.value_or(BackupCopy{});
  reply.error = copy ? "" : copy.error().message;
  reply.is_target_full = !copy && copy.error().is(kTargetFull);
  co_return reply;
}

// ---- The restore

static Task<Result<>> download_project_state(const BackupEngine& engine, const NodeRequest& request,
                                             std::string dir, Cancel cancel) {
  const Transfer& transfer = request.transfers.front();
  Repository repository(engine.restic, request.access(transfer), std::move(cancel));
  CO_TRYV(co_await repository.find({transfer.item.copy.snapshot}));
  CO_TRYV(engine.restic.files.make_dirs(dir));
  ResticJob job{.args = {"--target", kResticRestoreDir, transfer.item.copy.snapshot},
                .destination_dir = std::move(dir)};
  if (!request.project.empty())
    job.args.push_back(fmt::format("--include={}/{}", kResticDataDir, request.project));
  co_return co_await repository.restore_and_sync(std::move(job));
}

// The original of a rehearsal may use any share.
static std::vector<std::string> list_excluded_paths(const BackupEngine& engine, const NodeRequest& request) {
  std::vector<std::string> paths = request.nested_paths;
  const auto mounts = engine.restic.files.mounts();
  for (const auto& [dir, mount] : *mounts)
    if (request.is_rehearsal && is_share_type(mount.type) && !is_within(engine.data_root, dir))
      paths.push_back(dir);
  return paths;
}

Task<Result<>> restore_project_files(const BackupEngine& engine, const NodeRequest& request,
                                     std::vector<std::string>& notes, Cancel cancel) {
  HostFiles& files = engine.restic.files;
  const std::string copy_root = engine.data_root + "/restored-projects";
  // What stays by a failure goes before the next download.
  const auto remove_copy = [&]() -> Task<void> {
    const auto remove = [&] { return files.remove_tree(copy_root); };
    if (files.exists(copy_root)) (void)co_await blocking(engine.restic.loop, remove, Lane::kLong);
  };
  co_await remove_copy();
  if (!request.transfers.empty())
    if (const auto downloaded =
            co_await download_project_state(engine, request, copy_root + kProjectStateDir, cancel);
        !downloaded) {
      co_await remove_copy();
      const Code code = downloaded.error().code;
      const std::string text =
          "the copy of the projects' files cannot be read: " + downloaded.error().message;
      if (code == Code::kUnavailable || code == Code::kTimeout || code == Code::kCancelled)
        co_return fail(code, text);
      notes.push_back(text);
    }

  HomeReleases releases = request.releases;
  for (const std::string& name : files.list_dir_or_empty(copy_root + kProjectStateDir)) releases[name];
  for (const auto& [project, release] : releases) {
    HomeBackupRequest job{.project = project,
                          .release = release,
                          .excluded = list_excluded_paths(engine, request),
                          .copy_root = copy_root,
                          .awaited = request.awaited_paths};
    std::ranges::move(co_await list_unresponsive_shares(engine, copy_root, project),
                      std::back_inserter(job.excluded));
    const auto restored = co_await run_home_client(engine, "restore", job, kDirectoryRestoreTimeout, cancel);
    if (!restored) {
      notes.push_back(fmt::format("project {} may lack its files: {}", project, restored.error().message));
      continue;
    }
    notes.insert(notes.end(), restored->notes.begin(), restored->notes.end());
  }
  co_await remove_copy();
  co_return Result<>{};
}

Task<Result<std::vector<std::string>>> complete_project_containers(const BackupEngine& engine,
                                                                   const NodeRequest& request,
                                                                   std::string project,
                                                                   std::map<std::string, std::string> hashes,
                                                                   Cancel cancel) {
  HomeBackupRequest job{.project = project, .incomplete = std::move(hashes)};
  if (request.releases.contains(project)) job.release = request.releases.at(project);
  CO_TRY(HomeBackupResponse response,
         co_await run_home_client(engine, "complete", job, kDirectoryRestoreTimeout, std::move(cancel)));
  co_return std::move(response.completed);
}

}  // namespace panal
