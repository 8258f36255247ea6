// The volume commands of panal-unpack. Each one enters a sandbox that has only the directories of its job.
//
// A tree is one version of a volume's files: a snapshot or the live directory. A label is opaque data that
// the sender attaches to a version. The pool is the storage that holds this node's cluster volumes.
#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>

#include "base/json.h"
#include "base/text.h"
#include "filetree/volume_job.h"
#include "unpack/commands.h"
#include "unpack/paths.h"
#include "unpack/sandbox.h"
#include "unpack/volume/backup_reader.h"
#include "unpack/volume/backup_writer.h"
#include "unpack/volume/replica.h"
#include "unpack/volume/sender.h"

namespace panal {
namespace {

using replication::Channel;
using replication::Replica;

constexpr auto kProgressInterval = std::chrono::milliseconds(200);

// Sends one JSON line to the daemon. If the daemon has exited, SIGPIPE ends the process, so the result does
// not matter.
void send_report(const VolumeJobReport& report) {
  (void)write_all(kVolumeReportFd, encode_json(report) + "\n");
}

// Blocks until the daemon has tried to grow the pool, which it signals with one byte.
void ask_pool_to_grow(int64_t bytes) {
  send_report({.reserve_bytes = bytes});
  char response = 0;
  // The caller checks the free space again, whatever the outcome.
  std::ignore = ::read(kVolumeReportFd, &response, 1);
}

// Enters a sandbox in which the given trees and directories have the same paths as on the host.
Result<> enter_volume_sandbox(const std::vector<VolumeTree>& readable,
                              const std::vector<std::string>& writable) {
  TreeJob sandbox;
  for (const std::string& dir : writable) sandbox.binds.push_back({dir, dir, false});
  for (const VolumeTree& tree : readable)
    for (const std::string& path : {tree.manifest_path, tree.content_dir, tree.live_dir})
      if (!path.empty() && std::ranges::find(sandbox.binds, path, &TreeBind::source) == sandbox.binds.end())
        sandbox.binds.push_back({path, path, true});
  return enter_sandbox(sandbox, XattrAccess::kTrusted);
}

std::string label_of(const VolumeJob& job) { return base64_decode(job.label_base64).value_or(""); }

VolumeJobReport report_of(const BackupResult& backup) {
  return {.label_base64 = base64_encode(backup.label), .backup = backup};
}

// Sends `job.tree` to a replica over standard input and output, and reports the progress to the daemon.
Result<VolumeJobReport> send_command(const VolumeJob& job) {
  SendOptions options{.tree = job.tree, .label = label_of(job)};
  if (job.is_pre_copy) options.mode = SendOptions::Mode::kPreCopy;
  if (job.verifies) options.mode = SendOptions::Mode::kVerify;
  if (job.trusts_sender) options.mode = SendOptions::Mode::kVerifyTrustingSender;
  for (const VolumeTree& base : job.bases)
    // A missing base could not be mounted into the sandbox, and the transfer also works without it.
    if (exists(base.manifest_path)) options.bases.push_back(base);
  std::chrono::steady_clock::time_point next_report;
  options.on_progress = [&](int64_t done_bytes, int64_t total_bytes) {
    const auto now = std::chrono::steady_clock::now();
    if (now < next_report) return;
    next_report = now + kProgressInterval;
    send_report({.done_bytes = done_bytes, .total_bytes = total_bytes});
  };
  std::vector<VolumeTree> readable = options.bases;
  readable.push_back(job.tree);
  TRYV(enter_volume_sandbox(readable, {job.state_dir}));
  Channel channel(STDIN_FILENO, STDOUT_FILENO);
  TRY(SendResult sent, replication::send_volume(options, OwnerMap(job.ids), job.state_dir, channel));
  return VolumeJobReport{.sent = std::move(sent)};
}

// Enters the sandbox of the volume's directory, and opens the replica in it.
Result<Replica> open_replica(const VolumeJob& job) {
  // Files move between the two directories, so they need a common mount.
  const std::string volume_dir = parent_dir(job.target);
  if (volume_dir != parent_dir(job.state_dir))
    return fail(Code::kInternal, "the data and state directories must be siblings");
  TRYV(enter_volume_sandbox(/*readable=*/{}, {volume_dir}));
  return Replica::open({.data_dir = job.target,
                        .state_dir = job.state_dir,
                        .owners = OwnerMap(job.ids),
                        .grow = ask_pool_to_grow,
                        .checksums = job.tree});
}

Result<VolumeJobReport> receive_command(const VolumeJob& job) {
  TRY(Replica replica, open_replica(job));
  Channel channel(STDIN_FILENO, STDOUT_FILENO);
  TRY(const std::string label, replica.receive(channel));
  return VolumeJobReport{.label_base64 = base64_encode(label)};
}

Result<VolumeJobReport> recover_command(const VolumeJob& job) {
  TRY(Replica replica, open_replica(job));
  TRY(const std::string label, replica.recover());
  return VolumeJobReport{.label_base64 = base64_encode(label)};
}

Result<VolumeJobReport> detach_command(const VolumeJob& job) {
  TRY(Replica replica, open_replica(job));
  TRYV(replica.detach());
  return VolumeJobReport{};
}

Result<VolumeJobReport> backup_command(const VolumeJob& job) {
  TRYV(enter_volume_sandbox({job.tree}, {job.state_dir}));
  TRY(TreeVersion version, TreeVersion::open(job.tree, OwnerMap(job.ids), job.state_dir));
  TRY(const BackupResult backup, write_backup(version, STDOUT_FILENO, label_of(job)));
  return report_of(backup);
}

// Writes a backup archive of `version` to `path`, syncs it, and reads it back to verify it.
Result<BackupResult> write_and_verify(TreeVersion& version, const std::string& path,
                                      const std::string& label) {
  const Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "create", path));
  const auto written = write_backup(version, file.get(), label);
  if (!written) return fail(wrap(path, written.error()));
  if (::fsync(file.get()) != 0 || ::lseek(file.get(), 0, SEEK_SET) != 0)
    return fail(sys_error(errno, "fsync", path));
  // If the kernel takes this hint, the check reads what the disk has instead of the cache.
  (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  ArchiveInput input(file.get());
  TRY(BackupResult verified, read_backup(input, /*builder=*/nullptr));
  verified.damaged = written->damaged;
  return verified;
}

// Fails with kConflict if `to` exists.
Result<> rename_without_replacing(const std::string& from, const std::string& to) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0) return {};
  // NFS lacks the flag but has hard links, and some FUSE file systems have neither.
  if (errno != EEXIST && ::link(from.c_str(), to.c_str()) == 0) return remove_tree(from);
  if (errno == EEXIST || exists(to)) return fail(sys_error(EEXIST, "create", to));
  if (::rename(from.c_str(), to.c_str()) != 0) return fail(sys_error(errno, "rename", to));
  return {};
}

// Writes a backup to the file `job.target`. The file gets that name only after it has been verified.
Result<VolumeJobReport> backup_file_command(const VolumeJob& job) {
  const std::string dir = job.target.substr(0, job.target.rfind('/') + 1);
  if (!exists(dir)) return fail(Code::kNotFound, "the directory " + dir + " does not exist");
  if (exists(job.target)) return fail(sys_error(EEXIST, "create", job.target));
  TRYV(enter_volume_sandbox({job.tree}, {job.state_dir, dir}));
  TRY(TreeVersion version, TreeVersion::open(job.tree, OwnerMap(job.ids), job.state_dir));
  // The name is the same for all backups of the volume, so each replaces what a killed one has left.
  const std::string partial = dir + ".panal-backup-" + base_name(parent_dir(job.state_dir)) + ".partial";
  // A killed one may have left it as a second link to a complete backup, which must not be truncated.
  ::unlink(partial.c_str());
  const auto backup = write_and_verify(version, partial, label_of(job));
  if (const auto named = backup ? rename_without_replacing(partial, job.target) : fail(backup.error());
      !named) {
    ::unlink(partial.c_str());
    return fail(named.error());
  }
  // Some network file systems cannot sync a directory, and do not need to.
  if (const Fd parent(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)); parent)
    (void)::fsync(parent.get());
  return report_of(*backup);
}

Result<VolumeJobReport> backup_label_command(const VolumeJob& job) {
  // The flag keeps a FIFO from blocking the call.
  const Fd file(::open(job.target.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  struct stat info;
  if (!file || ::fstat(file.get(), &info) != 0) return fail(sys_error(errno, "open", job.target));
  if (!S_ISREG(info.st_mode)) return VolumeJobReport{};
  ArchiveInput input(file.get());
  TRYV(enter_volume_sandbox(/*readable=*/{}, /*writable=*/{}));
  return VolumeJobReport{.label_base64 = base64_encode(read_backup_label(input))};
}

// Verifies the archive on standard input.
Result<VolumeJobReport> check_command() {
  ArchiveInput input(STDIN_FILENO);
  TRYV(enter_volume_sandbox(/*readable=*/{}, /*writable=*/{}));
  TRY(const BackupResult backup, read_backup(input, /*builder=*/nullptr));
  return report_of(backup);
}

// Extracts the backup archive on standard input into the directory `job.target`.
Result<VolumeJobReport> restore_command(const VolumeJob& job) {
  ArchiveInput input(STDIN_FILENO);
  TRYV(enter_volume_sandbox(/*readable=*/{}, {job.target}));
  TRY(ConfinedTree tree, ConfinedTree::open(job.target, OwnerMap(job.ids)));
  TreeBuilder builder(std::move(tree), ask_pool_to_grow);
  const auto backup = read_backup(input, &builder);
  // A missing target of a hard link must not look like a missing volume.
  if (!backup && backup.error().code == Code::kNotFound) return fail(Code::kInvalid, backup.error().message);
  // explain() marks the error as kPoolFull if the file system has run out of space.
  if (!backup) return fail(builder.space().explain(backup.error()));
  TRYV(builder.finish());
  return report_of(*backup);
}

// Copies `job.tree` into the directory `job.target`.
Result<VolumeJobReport> copy_command(const VolumeJob& job) {
  TRYV(enter_volume_sandbox({job.tree}, {job.state_dir, job.target}));
  // Both sides are on this host, so the empty OwnerMap leaves the user and group IDs as they are.
  TRY(TreeVersion version, TreeVersion::open(job.tree, OwnerMap(), job.state_dir));
  TRY(ConfinedTree tree, ConfinedTree::open(job.target));
  TreeBuilder builder(std::move(tree), ask_pool_to_grow);
  if (auto copied = builder.add_copy_of(version); !copied)
    return fail(builder.space().explain(copied.error()));
  TRYV(builder.finish());
  return VolumeJobReport{};
}

Result<VolumeJobReport> dispatch_volume_command(const std::string& command, const VolumeJob& job) {
  if (command == "send") return send_command(job);
  if (command == "receive") return receive_command(job);
  if (command == "recover") return recover_command(job);
  if (command == "detach") return detach_command(job);
  if (command == "backup") return backup_command(job);
  if (command == "backup-file") return backup_file_command(job);
  if (command == "backup-label") return backup_label_command(job);
  if (command == "check") return check_command();
  if (command == "restore") return restore_command(job);
  if (command == "copy") return copy_command(job);
  return fail(Code::kInternal, "unknown volume command " + command);
}

}  // namespace

Result<> run_volume_command(const std::string& command, const std::string& job_json) {
  TRY(const auto job, decode_json<VolumeJob>(job_json));
  const auto report = dispatch_volume_command(command, job);
  send_report(report ? *report
                     : VolumeJobReport{.is_disk_full = report.error().is(kPoolFull),
                                       .is_conflict = report.error().code == Code::kConflict});
  return report ? Result<>{} : fail(report.error());
}

}  // namespace panal
