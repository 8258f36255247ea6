#include "sys/backup/linux_backup_host.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/fd.h"
#include "base/host_tools.h"
#include "base/json.h"
#include "sys/backup/change_detection.h"
#include "sys/backup/restic_repository.h"
#include "sys/backup/tree_search.h"
#include "sys/process/find_program.h"

namespace panal {

static Result<std::string> find_package_program(const std::string& program, const std::string& package) {
  if (std::string path = find_program(program); !path.empty()) return path;
  return fail(Code::kUnsupported, missing_program_message(program, package, exists));
}

static UserPaths paths_of(const ResticJob& job) {
  UserPaths paths;
  for (const std::string& dir : {job.source_dir, job.destination_dir})
    if (!dir.empty()) paths.insert(UserPath::tree(dir));
  if (!job.target_dir.empty()) paths.emplace(job.target_dir);
  return paths;
}

Task<Result<>> LinuxBackupHost::run_restic(ResticJob job, Source input, Sink output,
                                           std::shared_ptr<CancelToken> cancel) {
  CO_TRY(const std::string restic, find_package_program("restic", "restic"));
  std::string ssh;
  if (!job.ssh_config.empty()) {
    CO_TRY(ssh, find_package_program("ssh", "openssh-client"));
  }

  if (job.creates_repository && !job.target_dir.empty()) {
    // Without these files, restic creates the repository.
    if (auto files = make_restic_repository(job.env["RESTIC_PASSWORD"]))
      job.new_repository = std::move(*files);
  }

  // The job has secrets, so it precedes restic's input instead of being an argument.
  std::string header = encode_json(job);
  const std::vector<std::string> argv = {unpack_path_, "restic", std::to_string(header.size()), restic, ssh};
  const Source source = [&]() -> Task<Result<std::string>> {
    if (!header.empty() || !input) co_return std::exchange(header, {});
    co_return co_await input();
  };
  co_return co_await processes_.run(argv, paths_of(job), source, std::move(output), std::move(cancel));
}

Task<Result<>> LinuxBackupHost::update_local_copy(LocalCopyJob job, std::shared_ptr<CancelToken> cancel) {
  const Sink no_output = [](std::string_view) -> Task<Result<>> { co_return Result<>{}; };
  return processes_.run({unpack_path_, "local-copy", encode_json(job)}, {UserPath::tree(job.source)},
                        /*input=*/nullptr, no_output, std::move(cancel));
}

Task<Result<PreparedPass>> LinuxBackupHost::prepare_pass(std::string dir, EarlierPass earlier) {
  const auto prepare = [dir, earlier](HostFiles&) { return prepare_live_tree(dir, earlier); };
  return shares_.access_all({UserPath::tree(dir)}, prepare);
}

Task<TreeSurvey> LinuxBackupHost::survey(std::string dir, WallTime since) {
  const auto read = [dir, since](HostFiles&) -> Result<TreeSurvey> { return survey_live_tree(dir, since); };
  const auto survey = co_await shares_.access_all({UserPath::tree(dir)}, read);
  co_return survey.value_or(TreeSurvey{.has_changed = true});
}

Task<bool> LinuxBackupHost::is_gone_or_changed(std::string path, WallTime since) {
  const auto examine = [path, since](HostFiles&) -> Result<bool> {
    return is_entry_gone_or_changed(path, since);
  };
  co_return (co_await shares_.access_all({UserPath(path)}, examine)).value_or(false);
}

Task<bool> LinuxBackupHost::has_unusual_link(std::string dir) {
  const auto search = [dir](HostFiles&) -> Result<bool> { return tree_has_unusual_link(dir); };
  co_return (co_await shares_.access_all({UserPath::tree(dir)}, search)).value_or(false);
}

Task<bool> LinuxBackupHost::has_injected_file(std::string layer, WallTime container_created) {
  return blocking(loop_, [=] { return layer_has_injected_file(layer, container_created); }, Lane::kLong);
}

Task<Result<bool>> LinuxBackupHost::mtimes_show_all_changes(std::string old_manifest,
                                                            std::string new_manifest) {
  const auto compare = [old_manifest, new_manifest] {
    return manifest_mtimes_show_all_changes(old_manifest, new_manifest);
  };
  return blocking(loop_, compare, Lane::kLong);
}

Task<Result<>> LinuxBackupHost::copy_tree(std::string from, std::string to) {
  const auto copy = [from, to]() -> Result<> {
    std::error_code error;
    using enum std::filesystem::copy_options;
    std::filesystem::copy(from, to, overwrite_existing | recursive, error);
    if (error) return fail(sys_error(error.value(), "copy", from));
    return {};
  };
  return blocking(loop_, copy, Lane::kLong);
}

Task<Result<>> LinuxBackupHost::sync_file_system(std::string dir) {
  const auto sync = [dir](HostFiles&) -> Result<> {
    const Fd fd(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!fd || ::syncfs(fd.get()) != 0) return fail(sys_error(errno, "sync", dir));
    return {};
  };
  return shares_.access_all({UserPath(dir)}, sync);
}

Task<bool> LinuxBackupHost::share_file_system(std::string dir, std::string other_dir) {
  const auto compare = [dir, other_dir](HostFiles&) -> Result<bool> {
    struct stat first, second;
    return ::stat(dir.c_str(), &first) == 0 && ::stat(other_dir.c_str(), &second) == 0 &&
           first.st_dev == second.st_dev;
  };
  co_return (co_await shares_.access_all({UserPath(dir), UserPath(other_dir)}, compare)).value_or(false);
}

}  // namespace panal
