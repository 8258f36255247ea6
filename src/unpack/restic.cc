// Runs restic for an off-site backup. restic is the first process of a new PID namespace, so its ssh ends
// with it. This process stays outside, and ends restic once the daemon stops reading its output.
#include <fcntl.h>
#include <fmt/core.h>
#include <linux/openat2.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <array>
#include <cstdio>

#include "base/fd.h"
#include "base/in_root.h"
#include "base/json.h"
#include "io/backup_host.h"
#include "unpack/commands.h"
#include "unpack/sandbox.h"
#include "unpack/system_cas.h"

namespace panal {
namespace {

constexpr int64_t kMaxResticJobBytes = int64_t{1} << 30;
constexpr const char* kResticProgram = "/bin/restic";
constexpr int kResticNiceness = 10;

// Reads no more than the job, because the rest of the input is restic's.
Result<ResticJob> read_restic_job(const std::string& size_text) {
  const int64_t size = parse_int(size_text).value_or(0);
  if (size <= 0 || size > kMaxResticJobBytes) return fail(Code::kInvalid, "invalid size of the job");
  std::string text(static_cast<size_t>(size), '\0');
  for (size_t done = 0; done < text.size();) {
    const ssize_t count = ::read(0, text.data() + done, text.size() - done);
    if (count <= 0) return fail(Code::kInvalid, "the job is incomplete");
    done += static_cast<size_t>(count);
  }
  return decode_json<ResticJob>(text);
}

// Only the index proves that a share is mounted. Without it, a node would back up to its own disk.
Result<std::string> find_repository_dir(const ResticJob& job) {
  if (!exists(job.target_dir))
    return fail(Code::kNotFound, "the directory " + job.target_dir + " does not exist: create or mount it");
  if (job.repository != kIndexRepository && !exists(job.target_dir + "/" + kIndexRepository + "/config"))
    return fail(Code::kNotFound, "the directory " + job.target_dir +
                                     " is not the swarm's backup target: mount the same share on every node");
  std::string dir = job.target_dir + "/" + job.repository;
  if (job.creates_repository)
    if (auto created = make_dirs(dir); !created) return fail(wrap("create repository", created.error()));
  if (!exists(dir)) return fail(Code::kNotFound, kNoRepositoryMessage);
  return dir;
}

Result<ProgramSandbox> describe_sandbox(const ResticJob& job, const std::string& restic,
                                        const std::string& ssh) {
  ProgramSandbox sandbox{.hostname = job.hostname, .programs = {{restic, kResticProgram, true}}};
  if (!ssh.empty()) sandbox.programs.push_back({ssh, "/bin/ssh", true});
  sandbox.binds.push_back({job.cache_dir, kResticCacheDir, false});
  if (!job.source_dir.empty()) sandbox.binds.push_back({job.source_dir, kResticDataDir, true});
  if (!job.destination_dir.empty())
    sandbox.binds.push_back({job.destination_dir, std::string(kResticRestoreDir) + kResticDataDir, false});
  if (!job.target_dir.empty()) {
    TRY(std::string dir, find_repository_dir(job));
    sandbox.binds.push_back({std::move(dir), kResticRepositoryDir, false});
  }

  sandbox.files = {{"/etc/passwd", "root:x:0:0::/:/bin/false\n"}, {"/etc/ssh/ssh_config", job.ssh_config}};
  if (job.target_dir.empty() && ssh.empty())
    sandbox.files["/etc/ssl/certs/ca-certificates.crt"] = read_system_cas();
  for (const auto& [name, content] : job.files) sandbox.files[kResticFilesDir + ("/" + name)] = content;
  return sandbox;
}

std::vector<std::string> restic_environment(const ResticJob& job) {
  // The garbage collector keeps to this limit if it can. The sandbox has the hard one.
  std::vector<std::string> env = {"PATH=/bin", "HOME=/", "GOMEMLIMIT=256MiB",
                                  fmt::format("TMPDIR={}", kResticCacheDir),
                                  fmt::format("RESTIC_CACHE_DIR={}", kResticCacheDir)};
  for (const char* name : {"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"})
    if (const char* value = std::getenv(name)) env.push_back(fmt::format("{}={}", name, value));
  for (const auto& [name, value] : job.env) env.push_back(fmt::format("{}={}", name, value));
  return env;
}

std::vector<char*> c_strings(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& text : strings) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// A container may replace a part of the source's path with a link at any moment.
Result<> enter_sandbox_with_unlinked_source(const ProgramSandbox& sandbox, const std::string& source_dir) {
  const Fd source = open_resolved(AT_FDCWD, source_dir, O_PATH | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
  struct stat wanted{}, mounted{};
  if (!source || ::fstat(source.get(), &wanted) != 0) return fail(sys_error(errno, "open", source_dir));
  TRYV(enter_program_sandbox(sandbox));
  if (::stat(kResticDataDir, &mounted) != 0 || mounted.st_dev != wanted.st_dev ||
      mounted.st_ino != wanted.st_ino)
    return fail(Code::kConflict, source_dir + " was replaced during the backup");
  return {};
}

// It returns only after a failure.
Result<> become_restic(ResticJob job, const ProgramSandbox& sandbox) {
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return fail(sys_error(errno, "prctl"));
  // restic also works with the daemon's priorities. The I/O priority follows the niceness.
  (void)::setpriority(PRIO_PROCESS, 0, kResticNiceness);
  (void)write_file("/proc/self/oom_score_adj", "500");
  TRYV(job.refuses_linked_source ? enter_sandbox_with_unlinked_source(sandbox, job.source_dir)
                                 : enter_program_sandbox(sandbox));
  if (job.sends_errors_to_output && ::dup2(1, 2) < 0) return fail(sys_error(errno, "dup2"));

  std::vector<std::string> env = restic_environment(job);
  job.args.insert(job.args.begin(), kResticProgram);
  ::execve(kResticProgram, c_strings(job.args).data(), c_strings(env).data());
  return fail(sys_error(errno, "exec", "restic"));
}

Result<> wait_for_restic(pid_t pid) {
  const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!process) return fail(sys_error(errno, "pidfd_open"));
  // A pipe without a reader reports an error, whichever events are requested.
  std::array<pollfd, 2> watched = {{{process.get(), POLLIN, 0}, {1, 0, 0}}};
  while (::poll(watched.data(), watched.size(), -1) < 0 && errno == EINTR) continue;
  if (watched[0].revents == 0) ::kill(pid, SIGKILL);

  int status = 0;
  if (::waitpid(pid, &status, 0) != pid) return fail(sys_error(errno, "waitpid"));
  if (WIFSIGNALED(status))
    return fail(Code::kInternal, fmt::format("restic was killed by signal {}", WTERMSIG(status)));
  // restic has printed its own error.
  if (WEXITSTATUS(status) != 0) std::_Exit(1);
  return {};
}

}  // namespace

Result<> run_restic(const std::string& job_size, const std::string& restic, const std::string& ssh) {
  ::umask(077);
  TRY(ResticJob job, read_restic_job(job_size));
  TRY(const ProgramSandbox sandbox, describe_sandbox(job, restic, ssh));
  if (::unshare(CLONE_NEWPID) != 0) return fail(sys_error(errno, "unshare"));
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid > 0) return wait_for_restic(pid);
  std::fprintf(stderr, "%s\n", become_restic(std::move(job), sandbox).error().message.c_str());
  std::_Exit(1);
}

}  // namespace panal
