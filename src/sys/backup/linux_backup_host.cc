#include "sys/backup/linux_backup_host.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <fts.h>
#include <signal.h>
#include <sys/stat.h>

#include <array>

#include "base/fd.h"
#include "base/json.h"
#include "sys/process/find_program.h"
#include "sys/process/unpack_process.h"

namespace panal {

// File times come from a clock that lags by up to one timer tick.
static constexpr Duration kFileClockLag = 10ms;

static Result<std::string> find_package_program(const std::string& program, const std::string& package) {
  if (std::string path = find_program(program); !path.empty()) return path;
  return fail(Code::kUnsupported,
              fmt::format("{} is not installed: run \"apt install {}\"", program, package));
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
  const auto on_process = [&](int pid) {
    if (pid != 0)
      cancel->on_cancel(&header, [pid] { ::kill(pid, SIGKILL); });
    else
      cancel->remove_callback(&header);
  };
  co_return co_await run_unpack(loop_, argv, source, std::move(output), on_process);
}

static WallTime file_time(const timespec& time) {
  constexpr int64_t kMaxSeconds = INT64_MAX / 1'000'000'000 - 1;
  return WallTime(std::chrono::seconds(std::clamp<int64_t>(time.tv_sec, 0, kMaxSeconds)) +
                  Duration(time.tv_nsec));
}

static TreeChanges scan_tree(std::string dir, WallTime since) {
  constexpr TreeChanges kUnknown = {true, true};
  const std::array<char*, 2> roots = {dir.data(), nullptr};
  const std::unique_ptr<FTS, decltype(&fts_close)> walk(
      ::fts_open(roots.data(), FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, nullptr), ::fts_close);
  if (!walk) return kUnknown;

  TreeChanges changes;
  while (const FTSENT* entry = ::fts_read(walk.get())) {
    if (entry->fts_info == FTS_NS || entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR) {
      if (entry->fts_errno != ENOENT) return kUnknown;
      changes.has_any = true;
      continue;
    }
    const WallTime changed = file_time(entry->fts_statp->st_ctim);
    const WallTime modified = file_time(entry->fts_statp->st_mtim);
    if (changed < since - kFileClockLag) continue;
    changes.has_any = true;
    if (entry->fts_info == FTS_F && modified != changed && (modified < since || modified > changed))
      return {true, true};
  }
  return errno == 0 ? changes : kUnknown;
}

Task<TreeChanges> LinuxBackupHost::scan(std::string dir, WallTime since) {
  return blocking(loop_, [dir, since] { return scan_tree(dir, since); }, Lane::kRemote);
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
