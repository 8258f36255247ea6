#include "cli/home/local_mover.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>

#include "base/json.h"
#include "base/path.h"
#include "base/text.h"
#include "compose/spec/scalars.h"
#include "io/backup_host.h"
#include "io/shares.h"
#include "project/machine/local_disk.h"
#include "sys/backup/linux_tree_mover.h"
#include "sys/disk/mount_table.h"
#include "sys/disk/quota_project.h"
#include "sys/process/spawn.h"

namespace panal::home {

namespace {

using project::CopyJob;
using project::DataMover;
using project::Place;
using project::resolve_links;

constexpr SpaceReserve kCheckpointReserve{.percent = 5, .max_bytes = 512'000'000};
// A write sets the ctime before it changes the data, and some file systems store only whole seconds.
constexpr Duration kSettlingTime = std::chrono::seconds(3);

// Returns the entry of the mount that has the path, or null.
const MountedFileSystems::value_type* find_mount(const MountedFileSystems& mounts, std::string path) {
  for (;; path = compose::parent_dir(path)) {
    if (const auto mount = mounts.find(path); mount != mounts.end()) return &*mount;
    if (path.size() <= 1) return nullptr;
  }
}

// Whether each change of a file, also through a memory map, gives it another ctime.
bool has_reliable_ctimes(std::string_view type) {
  constexpr auto kTypes =
      std::to_array<std::string_view>({"btrfs", "ext2", "ext3", "ext4", "f2fs", "xfs", "zfs"});
  return std::ranges::count(kTypes, type) > 0;
}

// A rename works only between directories in which all of this is equal.
struct RenameDomain {
  uint64_t mount_id = 0;
  uint32_t device_major = 0, device_minor = 0, quota_project = 0;
  bool operator==(const RenameDomain&) const = default;
};

Result<RenameDomain> read_rename_domain(const std::string& path) {
  struct statx info{};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE | STATX_MNT_ID, &info) != 0)
    return fail(sys_error(errno == ENOTDIR ? ENOENT : errno, "stat", path));
  // A file counts against the quota of its directory.
  const std::string directory = S_ISDIR(info.stx_mode) ? path : compose::parent_dir(path);
  const Fd opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return RenameDomain{info.stx_mnt_id, info.stx_dev_major, info.stx_dev_minor, quota_project(opened.get())};
}

bool probe_reflinks(const std::string& directory) {
  const Fd source(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  const Fd clone(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  return ::ioctl(clone.get(), FICLONE, source.get()) == 0;
}

// The copier prints one number on each line.
void forward_progress(const Fd& pipe, const std::function<void(uint64_t)>& progress) {
  std::string pending;
  for (std::array<char, 4096> buffer;;) {
    const ssize_t size = ::read(pipe.get(), buffer.data(), buffer.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return;
    std::vector<std::string> lines = split(pending.append(buffer.data(), static_cast<size_t>(size)), '\n');
    pending = std::move(lines.back());
    lines.pop_back();
    if (progress && !lines.empty()) progress(static_cast<uint64_t>(parse_int(lines.back()).value_or(0)));
  }
}

Result<> run_copier(const std::string& program, const LocalCopyJob& job,
                    const std::function<void(uint64_t)>& progress) {
  TRY(auto output, make_pipe());
  const Fd errors(::memfd_create("errors", MFD_CLOEXEC));
  if (!errors) return fail(sys_error(errno, "memfd_create"));
  TRY(const int pid, spawn({.argv = {program, "local-copy", encode_json(job)},
                            .fds = {{output.second.get(), STDOUT_FILENO}, {errors.get(), STDERR_FILENO}}}));
  output.second.reset();
  forward_progress(output.first, progress);
  int status = 0;
  while (::waitpid(pid, &status, 0) != pid)
    if (errno != EINTR) return fail(sys_error(errno, "wait for", program));
  if (status == 0) return {};
  if (WIFSIGNALED(status))
    return fail(Code::kInternal, "panal-unpack was killed by signal " + std::to_string(WTERMSIG(status)));
  ::lseek(errors.get(), 0, SEEK_SET);
  TRY(const std::string message, read_all(errors.get()));
  return fail(Code::kInternal, std::string(trim(message)));
}

class LocalMover final : public DataMover {
 public:
  LocalMover(const std::string& bin_dir, std::string data_root)
      : unpack_path_(bin_dir + "/panal-unpack"), data_root_(std::move(data_root)) {}

  Result<Place> locate(const std::string& path) const override {
    const auto mounts = mount_table_.read();
    const auto is_shared = [&mounts](const std::string& name) {
      const auto* mount = find_mount(*mounts, name);
      return mount && is_share_type(mount->second.type);
    };
    Place place{.path = resolve_links("/", clean_absolute_path(path), [&](const std::string& name) {
                  return is_shared(name) ? "" : project::local_disk().read_link(name);
                })};
    place.is_share = is_shared(place.path);
    if (place.is_share) return place;

    TRY(const RenameDomain domain, read_rename_domain(place.path));
    for (place.top = place.path; place.top != "/";) {
      const std::string parent = compose::parent_dir(place.top);
      if (is_shared(parent)) break;
      TRY(const RenameDomain above, read_rename_domain(parent));
      if (above != domain) break;
      place.top = parent;
    }
    struct statvfs disk{};
    if (::statvfs(place.top.c_str(), &disk) != 0) return fail(sys_error(errno, "statvfs", place.top));
    const uint64_t available = disk.f_bavail * disk.f_frsize;
    place.free_bytes =
        available - std::min(available, kCheckpointReserve.bytes_of(disk.f_blocks * disk.f_frsize));
    place.has_reflinks = probe_reflinks(place.top);
    return place;
  }

  std::vector<std::string> list_mount_points(const std::string& directory) const override {
    const auto mounts = mount_table_.read();
    std::vector<std::string> paths;
    for (const auto& [path, mount] : *mounts)
      if (path != directory && is_within(path, directory)) paths.push_back(path);
    return paths;
  }

  Result<> copy(const CopyJob& job, const std::function<void(uint64_t)>& progress) override {
    LocalCopyJob local{.source = resolve_data_root(job.source),
                       .dir = resolve_data_root(job.directory),
                       .excluded = job.excluded,
                       .reserve = kCheckpointReserve,
                       .is_checkpoint = true};
    // A bind mount can have the device of its parent.
    std::vector<std::string> skipped = list_mount_points(local.source);
    if (is_within(local.dir, local.source)) skipped.push_back(local.dir);
    for (const std::string& path : skipped)
      local.excluded.push_back(clean_path(path.substr(local.source.size())));

    const auto mounts = mount_table_.read();
    const auto *from = find_mount(*mounts, local.source), *to = find_mount(*mounts, local.dir);
    if (from && has_reliable_ctimes(from->second.type))
      local.settled_before_seconds =
          std::chrono::system_clock::to_time_t(std::chrono::system_clock::now() - kSettlingTime);
    local.disk_name = "the disk at " + (to ? to->first : local.dir);
    TRYV(make_synced_dirs(local.dir));
    return run_copier(unpack_path_, local, progress);
  }

  Result<> move(const std::string& from, const std::string& to,
                const std::vector<std::string>& kept) override {
    const std::string source = resolve_data_root(from), destination = resolve_data_root(to);
    for (const std::string& path : {source, destination}) TRYV(forget_copy(path));
    return move_synced(source, destination, kept);
  }

  Result<> discard(const std::string& directory) override {
    const std::string path = resolve_data_root(directory);
    if (project::local_disk().status(path).is_directory()) TRYV(forget_copy(path + kLocalCopyData));
    return remove_synced(path);
  }

 private:
  // If the path is a copy, this removes the copier's record, which is about to become false.
  static Result<> forget_copy(const std::string& path) {
    return path.ends_with(kLocalCopyData) ? remove_synced(path + kLocalCopyRecordSuffix) : Result<>{};
  }

  std::string resolve_data_root(const std::string& path) const {
    if (!is_within(path, data_root_)) return path;
    const auto read_link = [](const std::string& name) { return project::local_disk().read_link(name); };
    return clean_absolute_path(resolve_links("/", data_root_, read_link) + "/" +
                               path.substr(data_root_.size()));
  }

  std::string unpack_path_, data_root_;
  mutable MountTableCache mount_table_;
};

}  // namespace

std::unique_ptr<project::DataMover> make_local_mover(const std::string& bin_dir,
                                                     const std::string& data_root) {
  return std::make_unique<LocalMover>(bin_dir, data_root);
}

}  // namespace panal::home
