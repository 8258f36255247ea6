#include "sys/backup/linux_backup_host.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/fd.h"
#include "base/host_tools.h"
#include "base/json.h"
#include "sys/backup/change_detection.h"
#include "sys/backup/tree_search.h"
#include "sys/process/find_program.h"
#include "sys/process/unpack_process.h"

namespace panal {

static Result<std::string> find_package_program(const std::string& program, const std::string& package) {
  if (std::string path = find_program(program); !path.empty()) return path;
  return fail(Code::kUnsupported, missing_program_message(program, package, exists));
}

static Task<Result<>> run_until_cancelled(AsioLoop& loop, std::vector<std::string> argv, Source input,
                                          Sink output, std::shared_ptr<CancelToken> cancel) {
  const auto on_process = [&](int pid) {
    if (pid != 0)
      cancel->on_cancel(&argv, [pid] { ::kill(pid, SIGKILL); });
    else
      cancel->remove_callback(&argv);
  };
  co_return co_await run_unpack(loop, argv, std::move(input), std::move(output), on_process);
}

Task<Result<>> LinuxBackupHost::run_restic(ResticJob job, Source input, Sink output,
                                           std::shared_ptr<CancelToken> cancel) {
  CO_TRY(const std::string restic, find_package_program("restic", "restic"));
  std::string ssh;
  if (!job.ssh_config.empty()) {
    CO_TRY(ssh, find_package_program("ssh", "openssh-client"));
  }

  // The job has secrets, so it precedes restic's input instead of being an argument.
  std::string header = encode_json(job);
  const std::vector<std::string> argv = {unpack_path_, "restic", std::to_string(header.size()), restic, ssh};
  const Source source = [&]() -> Task<Result<std::string>> {
    if (!header.empty() || !input) co_return std::exchange(header, {});
    co_return co_await input();
  };
  co_return co_await run_until_cancelled(loop_, argv, source, std::move(output), std::move(cancel));
}

Task<Result<>> LinuxBackupHost::update_local_copy(LocalCopyJob job, std::shared_ptr<CancelToken> cancel) {
  const Sink no_output = [](std::string_view) -> Task<Result<>> { co_return Result<>{}; };
  return run_until_cancelled(loop_, {unpack_path_, "local-copy", encode_json(job)}, /*input=*/nullptr,
                             no_output, std::move(cancel));
}

Task<Result<PreparedPass>> LinuxBackupHost::prepare_pass(std::string dir, EarlierPass earlier) {
  return blocking(loop_, [dir, earlier] { return prepare_live_tree(dir, earlier); }, Lane::kRemote);
}

Task<TreeSurvey> LinuxBackupHost::survey(std::string dir, WallTime since) {
  return blocking(loop_, [dir, since] { return survey_live_tree(dir, since); }, Lane::kRemote);
}

Task<bool> LinuxBackupHost::has_unusual_link(std::string dir) {
  return blocking(loop_, [dir] { return tree_has_unusual_link(dir); }, Lane::kRemote);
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
  const auto sync = [dir]() -> Result<> {
    const Fd fd(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!fd || ::syncfs(fd.get()) != 0) return fail(sys_error(errno, "sync", dir));
    return {};
  };
  return blocking(loop_, sync, Lane::kLong);
}

Task<bool> LinuxBackupHost::share_file_system(std::string dir, std::string other_dir) {
  const auto compare = [dir, other_dir] {
    struct stat first, second;
    return ::stat(dir.c_str(), &first) == 0 && ::stat(other_dir.c_str(), &second) == 0 &&
           first.st_dev == second.st_dev;
  };
  return blocking(loop_, compare, Lane::kRemote);
}

}  // namespace panal
