#include "migration/host.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>

#include <filesystem>
#include <set>
#include <thread>

#include "base/text.h"
#include "client/process.h"

namespace panal::migration {

Result<std::string> Host::run(std::vector<std::string> arguments, std::string_view input) const {
  const std::string action = arguments.at(0);
  arguments.insert(arguments.begin(), bin_dir_ + "/setup/migrate-host");
  TRY(const auto done, client::capture_output({.argv = std::move(arguments)}, input));
  std::string output(trim(done.output));
  if (done.exit.code == 0) return output;
  if (output.starts_with("panal: ")) output.erase(0, 7);
  return fail(Code::kInternal, output.empty() ? "the step " + action + " has failed" : output);
}

Result<> Host::start_units(std::vector<std::string> units) const {
  if (units.empty()) return {};
  units.insert(units.begin(), "start-units");
  TRYV(run(std::move(units)));
  return {};
}

client::Client Host::connect(const std::string& socket) {
  return client::Client({.host = "unix://" + socket, .docker_wording = true}, {}, "")
      .with_timeout(kRequestTimeout);
}

Result<> retry_until(Duration timeout, const std::function<Result<>()>& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (Duration delay = 20ms;; delay = std::min<Duration>(2 * delay, 250ms)) {
    auto result = attempt();
    if (result || result.error().is(kPermanentFailure) || std::chrono::steady_clock::now() >= deadline)
      return result;
    std::this_thread::sleep_for(delay);
  }
}

Result<> as_result(const std::vector<std::string>& faults) {
  return faults.empty() ? Result<>{} : fail(Code::kUnavailable, join(faults, "; "));
}

Result<> rename_path(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) == 0) return {};
  const bool is_cross_device = errno == EXDEV;
  Error error = sys_error(errno, "rename", from + " to " + to);
  if (is_cross_device) error.code = Code::kUnsupported;
  return fail(std::move(error));
}

Result<> sync_file_system(const std::string& path) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::syncfs(fd.get()) != 0) return fail(sys_error(errno, "syncfs", path));
  return {};
}

static std::string existing_ancestor(std::filesystem::path path) {
  while (path.has_relative_path() && !exists(path)) path = path.parent_path();
  return path;
}

int64_t free_bytes_at(const std::string& path) {
  struct statvfs status{};
  if (::statvfs(existing_ancestor(path).c_str(), &status) != 0) return 0;
  return static_cast<int64_t>(status.f_bavail * status.f_frsize);
}

bool is_in_memory(const std::string& path) {
  struct statfs status{};
  return ::statfs(existing_ancestor(path).c_str(), &status) == 0 &&
         (status.f_type == TMPFS_MAGIC || status.f_type == RAMFS_MAGIC);
}

bool can_have_writable_layers(const std::string& path) {
  static const std::set<uint32_t> kUnsuitable = {OVERLAYFS_SUPER_MAGIC, NFS_SUPER_MAGIC,   CIFS_SUPER_MAGIC,
                                                 SMB2_SUPER_MAGIC,      MSDOS_SUPER_MAGIC, EXFAT_SUPER_MAGIC,
                                                 ECRYPTFS_SUPER_MAGIC};
  struct statfs status{};
  return ::statfs(existing_ancestor(path).c_str(), &status) != 0 ||
         !kUnsuitable.contains(static_cast<uint32_t>(status.f_type));
}

bool is_same_mount(const std::string& first, const std::string& second) {
  const std::string from = existing_ancestor(first), to = existing_ancestor(second);
  struct stat from_status{};
  struct stat to_status{};
  // Btrfs subvolumes share a mount, but not a device number.
  if (::stat(from.c_str(), &from_status) != 0 || ::stat(to.c_str(), &to_status) != 0 ||
      from_status.st_dev != to_status.st_dev)
    return false;
  // The kernel compares the mounts before it rejects these names.
  return rename_path(from + "/.", to + "/.").error().code != Code::kUnsupported;
}

bool is_mounted_on_itself(const std::string& directory) {
  const std::filesystem::path path = directory;
  if (is_same_mount(path, path.parent_path())) return false;
  // A private copy of the parent's mount shows what is below the mount point.
  const Fd parent(::open_tree(AT_FDCWD, path.parent_path().c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  struct stat above{};
  struct stat below{};
  return parent && ::stat(path.c_str(), &above) == 0 &&
         ::fstatat(parent.get(), path.filename().c_str(), &below, 0) == 0 && above.st_dev == below.st_dev &&
         above.st_ino == below.st_ino;
}

}  // namespace panal::migration
