#include "sys/volumes/loop_device.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <cerrno>
#include <optional>
#include <thread>

#include "base/time.h"

namespace panal {

// Together these allow a device five seconds to release the file.
static constexpr int kAttachAttempts = 100;
static constexpr Duration kAttachRetryDelay = 50ms;
// Direct I/O needs blocks that are at least as large as those of the disk below.
static constexpr uint32_t kLoopBlockBytes = 4096;

// Returns the loop device whose backing file has the device and inode numbers of `file`, if there is one.
static std::optional<LoopDevice> find_attached(const Fd& file) {
  struct stat info{};
  if (::fstat(file.get(), &info) != 0) return std::nullopt;
  for (const auto& name : list_dir("/sys/block")) {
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

// The device keeps the open file, and with it the lock, for as long as it is attached.
Result<LoopDevice> attach_loop_device(const std::string& file_path) {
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

Result<> update_loop_capacity(const LoopDevice& device) {
  if (::ioctl(device.fd.get(), LOOP_SET_CAPACITY, 0) != 0)
    return fail(sys_error(errno, "resize", device.path));
  return {};
}

}  // namespace panal
