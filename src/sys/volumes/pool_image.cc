#include "sys/volumes/pool_image.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <cstdio>
#include <thread>

#include "filetree/extent_diff.h"
#include "sys/volumes/snapshot_store.h"

namespace panal {

static constexpr const char* kBalloonName = "/.balloon";
static constexpr int64_t kXfsBlockBytes = 4096;
static constexpr int64_t kStatBlockBytes = 512;

// XFS_IOC_FSGROWFSDATA of <xfs/xfs_fs.h>, which is not among the kernel's exported headers.
struct XfsGrowRequest {
  uint64_t block_count = 0;
  uint32_t max_inode_percent = 0;  // 0 means no limit.
};
static constexpr unsigned long kXfsGrow = _IOW('X', 110, XfsGrowRequest);

// ---- Loop devices

// Together these allow a device five seconds to release the file.
static constexpr int kAttachAttempts = 100;
static constexpr Duration kAttachRetryDelay = 50ms;
// Direct I/O needs blocks that are at least as large as those of the disk below.
static constexpr uint32_t kLoopBlockBytes = 4096;

// The device releases itself when its last user is gone.
struct LoopDevice {
  std::string path;  // Such as "/dev/loop0".
  Fd fd;             // Keeps the device attached.
};

// Returns the loop device whose backing file has the device and inode numbers of `file`, if there is one.
static std::optional<LoopDevice> find_attached(const Fd& file) {
  struct stat info{};
  if (::fstat(file.get(), &info) != 0) return std::nullopt;
  for (const auto& name : list_dir_or_empty("/sys/block")) {
    if (!exists("/sys/block/" + name + "/loop")) continue;
    LoopDevice device{"/dev/" + name, {}};
    device.fd = Fd(::open(device.path.c_str(), O_RDONLY | O_CLOEXEC));
    loop_info64 status{};
    if (device.fd && ::ioctl(device.fd.get(), LOOP_GET_STATUS64, &status) == 0 &&
        status.lo_device == info.st_dev && status.lo_inode == info.st_ino)
      return device;
  }
  return std::nullopt;
}

// Fails with kConflict if another program took the free device first.
static Result<LoopDevice> attach_free_device(const Fd& file) {
  const Fd control(::open("/dev/loop-control", O_RDWR | O_CLOEXEC));
  if (!control) return fail(sys_error(errno, "open", "/dev/loop-control"));
  const int number = ::ioctl(control.get(), LOOP_CTL_GET_FREE);
  if (number < 0) return fail(sys_error(errno, "find a free loop device"));
  LoopDevice device{"/dev/loop" + std::to_string(number), {}};
  device.fd = Fd(::open(device.path.c_str(), O_RDWR | O_CLOEXEC));
  if (!device.fd) return fail(sys_error(errno, "open", device.path));

  loop_config config{};
  config.fd = static_cast<uint32_t>(file.get());
  config.block_size = kLoopBlockBytes;
  // Direct I/O avoids caching the data twice. The kernel ignores the flag where it cannot work.
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO;
  if (::ioctl(device.fd.get(), LOOP_CONFIGURE, &config) != 0)
    return fail(sys_error(errno, "attach", device.path));
  return device;
}

// Returns the device to which the file is attached, even by another mount namespace, or attaches a free one.
// A file is never attached twice, because two mounts of it would corrupt each other. The device keeps the
// open file, and with it the lock, for as long as it is attached.
static Result<LoopDevice> attach_loop_device(const std::string& file_path) {
  const Fd file(::open(file_path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "open", file_path));
  for (int attempt = 0; attempt < kAttachAttempts; ++attempt) {
    if (auto attached = find_attached(file)) return std::move(*attached);
    // The attempt is repeated if another holder has the lock, or if another program takes the free device.
    if (::flock(file.get(), LOCK_EX | LOCK_NB) == 0)
      if (auto device = attach_free_device(file); device || device.error().code != Code::kConflict)
        return device;
    std::this_thread::sleep_for(kAttachRetryDelay);
  }
  return fail(Code::kConflict, "attach " + file_path + " to a loop device: the file is in use");
}

// ---- The image

static struct stat stat_or_zeros(const std::string& path) {
  struct stat info{};
  return ::stat(path.c_str(), &info) == 0 ? info : (struct stat){};
}

static int64_t size_of(const Fd& file) { return ::lseek(file.get(), 0, SEEK_END); }

static std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

static Result<> allocate_range(const Fd& file, int64_t offset, int64_t length) {
  if (length > 0 && ::fallocate(file.get(), 0, offset, length) != 0)
    return fail(sys_error(errno, "fallocate"));
  return {};
}

// Allocates all of the image but the blocks that hold the first `balloon_bytes` of the balloon.
static Result<> allocate_around_balloon(const Fd& image, const Fd& balloon, int64_t balloon_bytes) {
  std::vector<std::pair<int64_t, int64_t>> holes;  // Their offsets and lengths in the image.
  for (ExtentReader reader(balloon.get());;) {
    TRY(const auto extent, reader.next());
    if (!extent || extent->offset >= balloon_bytes) break;
    holes.emplace_back(extent->physical, std::min(extent->end(), balloon_bytes) - extent->offset);
  }
  // An empty hole at the end makes the loop below also allocate the range after the last real one.
  holes.emplace_back(size_of(image), 0);
  std::ranges::sort(holes);
  int64_t allocated_to = 0;
  for (const auto& [offset, length] : holes) {
    TRYV(allocate_range(image, allocated_to, offset - allocated_to));
    allocated_to = offset + length;
  }
  return {};
}

// Returns `bytes` of the image's free space to the host: it extends the balloon file, and punches the
// balloon's blocks out of the image.
static Result<> inflate_balloon(const Fd& image, const Fd& balloon, int64_t bytes) {
  const int64_t old_size = size_of(balloon);
  if (auto allocated = allocate_range(balloon, old_size, bytes); !allocated) {
    if (::ftruncate(balloon.get(), old_size) != 0) return fail(sys_error(errno, "truncate the balloon"));
    return allocated;
  }
  // After a crash, the blocks must not return to the files that had them before.
  if (::fsync(balloon.get()) != 0) return fail(sys_error(errno, "fsync the balloon"));
  for (ExtentReader reader(balloon.get());;) {
    TRY(const auto extent, reader.next());
    if (!extent) return {};
    if (::fallocate(image.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, extent->physical,
                    extent->length) != 0)
      return fail(sys_error(errno, "punch a hole"));
  }
}

FileSystemSpace file_system_space(const std::string& path) {
  struct statvfs info{};
  if (::statvfs(path.c_str(), &info) != 0) return {};
  // As in the percentage that `df` shows, the size excludes the free blocks that are reserved.
  const auto usable_blocks = info.f_blocks - info.f_bfree + info.f_bavail;
  return {static_cast<int64_t>(usable_blocks * info.f_frsize),
          static_cast<int64_t>(info.f_bavail * info.f_frsize), info.f_files == 0 || info.f_favail > 0};
}

bool PoolImage::is_mounted() const {
  const dev_t device = stat_or_zeros(mount_point_).st_dev;
  // A mount point is on another device than its parent directory.
  return device != 0 && device != stat_or_zeros(parent_of(mount_point_)).st_dev;
}

PoolSpace PoolImage::space() const {
  const FileSystemSpace inside = file_system_space(mount_point_);
  const int64_t balloon_bytes = stat_or_zeros(mount_point_ + kBalloonName).st_size;
  return {.used_bytes = inside.total_bytes - inside.free_bytes - balloon_bytes,
          .free_bytes = inside.free_bytes,
          .host_free_bytes = file_system_space(path_).free_bytes};
}

bool PoolImage::has_unexpected_holes() const {
  const struct stat image = stat_or_zeros(path_);
  return image.st_blocks * kStatBlockBytes + stat_or_zeros(mount_point_ + kBalloonName).st_size <
         image.st_size;
}

Result<std::vector<std::string>> PoolImage::allocate(int64_t size_bytes,
                                                     const std::string& mkfs_program) const {
  const std::string path = unfinished_path();
  ::unlink(path.c_str());
  const Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", path));
  TRYV(allocate_range(file, 0, size_bytes));
  // Growth adds allocation groups of the initial size, so that size is as large as a minimum of two allows.
  const std::string group_size = "agsize=" + std::to_string(size_bytes - kPoolStepBytes);
  // -K keeps mkfs from discarding the allocated blocks.
  return std::vector<std::string>{mkfs_program, "-qK",      "-m",        "reflink=1", "-b",
                                  "size=4096",  "-s",       "size=4096", "-i",        "maxpct=0",
                                  "-d",         group_size, "-l",        "agnum=0",   path};
}

Result<> PoolImage::finish_creation() const {
  const std::string path = unfinished_path();
  const Fd file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file || ::fsync(file.get()) != 0) return fail(sys_error(errno, "fsync", path));
  if (::rename(path.c_str(), path_.c_str()) != 0) return fail(sys_error(errno, "rename", path));
  return sync_directory(parent_of(path_));
}

Result<> PoolImage::mount() const {
  if (is_mounted()) return {};
  TRYV(make_dirs(mount_point_, 0711));
  TRY(const LoopDevice device, attach_loop_device(path_));
  // With "nouuid", a copy of the data root can be mounted next to the original.
  // The first attempt fails if the kernel has no quotas, or if the image is mounted elsewhere without them.
  for (const char* options : {"nouuid,prjquota", "nouuid"})
    if (::mount(device.path.c_str(), mount_point_.c_str(), "xfs", 0, options) == 0) return {};
  if (errno == ENODEV) return fail(Code::kUnsupported, "the kernel does not support XFS");
  return fail(sys_error(errno, "mount", path_));
}

Result<> PoolImage::destroy() const {
  if (is_mounted() && ::umount2(mount_point_.c_str(), UMOUNT_NOFOLLOW) != 0)
    return fail(sys_error(errno, "unmount", mount_point_));
  TRYV(remove_tree(unfinished_path()));
  return remove_tree(path_);
}

Result<> PoolImage::resize(int64_t change_bytes) const {
  if (!is_mounted()) return fail(Code::kInternal, path_ + " is not mounted");
  const Fd image(::open(path_.c_str(), O_RDWR | O_CLOEXEC));
  if (!image) return fail(sys_error(errno, "open", path_));
  const std::string balloon_path = mount_point_ + kBalloonName;
  const Fd balloon(::open(balloon_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!balloon) return fail(sys_error(errno, "open", balloon_path));
  return change_bytes < 0 ? inflate_balloon(image, balloon, -change_bytes)
                          : grow(image, balloon, change_bytes);
}

// Nothing is synced here. XFS flushes the device before it commits a change, and that syncs the image.
Result<> PoolImage::grow(const Fd& image, const Fd& balloon, int64_t bytes) const {
  // The space comes from the balloon first, whose blocks must be allocated in the image before XFS gets them
  // back. Only the rest extends the image, the loop device and the file system.
  const int64_t deflate_bytes = std::min(bytes, size_of(balloon));
  const int64_t balloon_bytes = size_of(balloon) - deflate_bytes;
  TRYV(allocate_around_balloon(image, balloon, balloon_bytes));
  if (deflate_bytes > 0 && ::ftruncate(balloon.get(), balloon_bytes) != 0)
    return fail(sys_error(errno, "truncate the balloon"));
  if (bytes == deflate_bytes) return {};

  const int64_t old_size = size_of(image);
  if (auto allocated = allocate_range(image, old_size, bytes - deflate_bytes); !allocated) {
    if (::ftruncate(image.get(), old_size) != 0) return fail(sys_error(errno, "truncate", path_));
    return allocated;
  }
  // The image is mounted, so this returns the device that it already has.
  TRY(const LoopDevice device, attach_loop_device(path_));
  if (::ioctl(device.fd.get(), LOOP_SET_CAPACITY, 0) != 0)
    return fail(sys_error(errno, "resize", device.path));
  const XfsGrowRequest request{.block_count = static_cast<uint64_t>(size_of(image) / kXfsBlockBytes)};
  // The ioctl needs any open file in the file system, and the balloon is one.
  if (::ioctl(balloon.get(), kXfsGrow, &request) != 0) return fail(sys_error(errno, "grow", mount_point_));
  return {};
}

}  // namespace panal
