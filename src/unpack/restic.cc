// Runs restic for an off-site backup.
#include <fcntl.h>
#include <fmt/core.h>
#include <linux/openat2.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <cstdlib>

#include "base/fd.h"
#include "base/in_root.h"
#include "base/json.h"
#include "base/system_cas.h"
#include "base/text.h"
#include "io/backup_host.h"
#include "io/restic_extensions.h"
#include "unpack/attribute_broker.h"
#include "unpack/backup_target.h"
#include "unpack/child_program.h"
#include "unpack/commands.h"
#include "unpack/sandbox.h"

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

// Another user of the share may have put links there.
bool create_durable_file(int dir, const std::string& path, const std::string& content) {
  const size_t slash = path.rfind('/');
  const Fd parent = open_resolved(dir, slash == path.npos ? "." : path.substr(0, slash),
                                  O_RDONLY | O_DIRECTORY | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
  const std::string name = path.substr(slash + 1);
  const Fd file(::openat(parent.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return false;
  if (!write_all(file.get(), content) || ::fsync(file.get()) != 0) {
    (void)::unlinkat(parent.get(), name.c_str(), 0);  // restic reports a file that stays.
    return false;
  }
  (void)::fsync(parent.get());  // Some network file systems cannot sync a directory.
  return true;
}

// If this returns false, `restic init` tries, and reports the cause in its own words.
Result<bool> write_new_repository(const ResticJob& job) {
  TRY(const std::string path, find_repository_dir(job));
  const Fd dir(::open(path.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  const auto entries = list_dir(path);
  if (!dir || !entries || !entries->empty()) return false;
  // Of two machines that do this at once, only one creates the first directory.
  for (const char* name : {"keys", "data", "index", "locks", "snapshots"})
    if (::mkdirat(dir.get(), name, 0700) != 0) return false;

  // The repository exists once its configuration does.
  const NewRepository& files = job.new_repository;
  if (!create_durable_file(dir.get(), "keys/" + files.key_id, files.key)) return false;
  if (create_durable_file(dir.get(), "config", base64_decode(files.config).value_or(""))) return true;
  // restic refuses to create a repository that has a key.
  const Fd keys = open_resolved(dir.get(), "keys", O_PATH | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
  (void)::unlinkat(keys.get(), files.key_id.c_str(), 0);
  return false;
}

std::string repository_of_job(const ResticJob& job) {
  const auto found = job.env.find("RESTIC_REPOSITORY");
  return found == job.env.end() ? "" : found->second;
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
  if (const std::string hosts = resolve_lan_server(repository_of_job(job)); !hosts.empty()) {
    sandbox.files["/etc/hosts"] = hosts + read_file("/etc/hosts").value_or("");
    sandbox.files["/etc/nsswitch.conf"] = "passwd: files\nhosts: files dns\n";
  }
  for (const auto& [name, content] : job.files) sandbox.files[kResticFilesDir + ("/" + name)] = content;
  return sandbox;
}

std::vector<std::string> restic_environment(const ResticJob& job) {
  // The garbage collector keeps to this limit if it can. The sandbox has the hard one.
  std::vector<std::string> env = {"PATH=/bin", "HOME=/", "GOMEMLIMIT=256MiB",
                                  fmt::format("TMPDIR={}", kResticCacheDir),
                                  fmt::format("RESTIC_CACHE_DIR={}", kResticCacheDir)};
  for (const auto& [name, value] : job.env) env.push_back(fmt::format("{}={}", name, value));
  return env;
}

// A container may replace a part of the data's path with a link at any moment.
Result<> enter_sandbox_with_unlinked_data(const ProgramSandbox& sandbox, const ResticJob& job) {
  const bool is_restore = !job.destination_dir.empty();
  const std::string& path = is_restore ? job.destination_dir : job.source_dir;
  const std::string inner_path = std::string(is_restore ? kResticRestoreDir : "") + kResticDataDir;
  const Fd data = open_resolved(AT_FDCWD, path, O_PATH | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
  struct stat wanted{}, mounted{};
  if (!data || ::fstat(data.get(), &wanted) != 0) return fail(sys_error(errno, "open", path));
  TRYV(enter_program_sandbox(sandbox));
  if (::stat(inner_path.c_str(), &mounted) != 0 || mounted.st_dev != wanted.st_dev ||
      mounted.st_ino != wanted.st_ino)
    return fail(Code::kConflict, path + " was replaced during the " + (is_restore ? "restore" : "backup"));
  return {};
}

Result<> confine_restic(const ResticJob& job, const ProgramSandbox& sandbox) {
  // restic also works with the daemon's priorities. The I/O priority follows the niceness.
  (void)::setpriority(PRIO_PROCESS, 0, kResticNiceness);
  (void)write_file("/proc/self/oom_score_adj", "500");
  TRYV(job.refuses_linked_source ? enter_sandbox_with_unlinked_data(sandbox, job)
                                 : enter_program_sandbox(sandbox));
  if (job.sends_errors_to_output && ::dup2(1, 2) < 0) return fail(sys_error(errno, "dup2"));
  return {};
}

// The broker slows down each file, so a backup uses it only if it must. It cannot start in a system container
// whose manager intercepts calls itself, where the privileged attributes are out of reach anyway.
Result<> start_attribute_broker(const ResticJob& job, AttributeBroker& broker) {
  const bool is_restore = !job.destination_dir.empty();
  const std::string& path = is_restore ? job.destination_dir : job.source_dir;
  if (path.empty()) return {};
  Fd tree =
      open_resolved(AT_FDCWD, path, O_PATH | O_CLOEXEC, job.refuses_linked_source ? RESOLVE_NO_SYMLINKS : 0);
  if (!tree) return fail(sys_error(errno, "open", path));
  if (is_restore) {
    (void)broker.start(AttributeBroker::Access::kWrite, std::move(tree),
                       std::string(kResticRestoreDir) + kResticDataDir);
  } else if (may_have_trusted_attributes(path)) {
    const auto started = broker.start(AttributeBroker::Access::kRead, std::move(tree), kResticDataDir);
    if (!started) return fail(wrap("read the extended attributes trusted.*", started.error()));
  }
  return {};
}

// Returns whether restic has succeeded. Otherwise, it has printed its own error.
Result<bool> run_in_sandbox(ResticJob job, const std::string& program, const std::string& ssh) {
  TRY(const ProgramSandbox sandbox, describe_sandbox(job, program, ssh));
  AttributeBroker broker;
  TRYV(start_attribute_broker(job, broker));
  job.args.insert(job.args.begin(), kResticProgram);
  ChildProgram restic{.name = "restic",
                      .argv = job.args,
                      .env = restic_environment(job),
                      .confine = [&] { return confine_restic(job, sandbox); },
                      .serve_request = [&broker](int pid) { broker.serve_call(pid); },
                      .request_fd = broker.fd()};
  TRY(const int status, run_child_program(std::move(restic)));
  return status == 0;
}

// sftp comes with ssh, and takes restic's place in the sandbox.
Result<bool> change_sftp_reserve(ResticJob job, const std::string& ssh) {
  const bool is_removal = job.args.front() == kRemoveReserveCommand;
  const SftpReserve reserve = locate_sftp_reserve(repository_of_job(job));
  job.args = {"-S", "/bin/ssh", "-b", fmt::format("{}/batch", kResticFilesDir)};
  job.args.insert(job.args.end(), reserve.args.begin(), reserve.args.end());
  const auto run = [&](const std::string& command) {
    job.files["batch"] = fmt::format("{} {}\n", command, reserve.quoted_path);
    return run_in_sandbox(job, ssh.substr(0, ssh.rfind('/')) + "/sftp", ssh);
  };
  if (is_removal) return run("rm");

  TRY(const bool is_present, run("ls"));
  if (is_present) return true;
  job.files["reserve"] = make_reserve_content();
  TRY(const bool is_written, run(fmt::format("put {}/reserve", kResticFilesDir)));
  // A part of it would take the last free byte.
  return is_written ? true : run("rm");
}

}  // namespace

Result<> run_restic(const std::string& job_size, const std::string& restic, const std::string& ssh) {
  ::umask(077);
  TRY(ResticJob job, read_restic_job(job_size));
  const std::string command = job.args.empty() ? "" : job.args.front();
  const bool is_about_reserve = command == kCreateReserveCommand || command == kRemoveReserveCommand;
  if (is_about_reserve && !job.target_dir.empty())
    return command == kCreateReserveCommand ? create_directory_reserve(job.target_dir)
                                            : remove_directory_reserve(job.target_dir);
  if (!job.new_repository.config.empty()) {
    TRY(const bool is_written, write_new_repository(job));
    if (is_written) return {};
  }
  TRY(const bool has_succeeded, is_about_reserve ? change_sftp_reserve(std::move(job), ssh)
                                                 : run_in_sandbox(std::move(job), restic, ssh));
  if (!has_succeeded) std::_Exit(1);
  return {};
}

}  // namespace panal
