#include "unpack/attribute_broker.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <fts.h>
#include <linux/limits.h>
#include <linux/openat2.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/in_root.h"
#include "base/text.h"
#include "io/restic_extensions.h"

namespace panal {
namespace {

// The filter also applies to the broker, which marks its own calls in their unused sixth argument. A child
// that does so only goes without the broker's help.
constexpr long kBrokerCallMark = 0x70616e61;

// XFS lists its ACLs a second time.
bool is_acl_alias(std::string_view name) { return name.starts_with("trusted.SGI_"); }

// Some file systems take other names as commands.
bool is_stored_attribute(std::string_view name) {
  return name.starts_with("user.") || name.starts_with("trusted.") || name.starts_with("security.") ||
         name.starts_with("system.posix_acl_");
}

iovec child_range(uint64_t address, size_t size) {
  return {reinterpret_cast<void*>(address), size};  // NOLINT(performance-no-int-to-ptr)
}

// The result is shorter if the range is not all mapped.
std::string read_child_bytes(pid_t child, uint64_t address, size_t size) {
  std::string bytes(size, '\0');
  const iovec local{bytes.data(), size}, remote = child_range(address, size);
  bytes.resize(
      static_cast<size_t>(std::max<ssize_t>(::process_vm_readv(child, &local, 1, &remote, 1, 0), 0)));
  return bytes;
}

std::string read_child_string(pid_t child, uint64_t address) {
  const std::string bytes = read_child_bytes(child, address, PATH_MAX);
  return bytes.contains('\0') ? bytes.substr(0, bytes.find('\0')) : "";
}

// A capacity of 0 asks only for the size.
int64_t fill_child_buffer(pid_t child, uint64_t address, uint64_t capacity, std::string bytes) {
  if (capacity == 0) return std::ssize(bytes);
  if (capacity < bytes.size()) return -ERANGE;
  const iovec local{bytes.data(), bytes.size()}, remote = child_range(address, bytes.size());
  return ::process_vm_writev(child, &local, 1, &remote, 1, 0) == std::ssize(bytes) ? std::ssize(bytes)
                                                                                   : -EFAULT;
}

int64_t list_attributes_for(pid_t child, const seccomp_data& call, const std::string& handle) {
  std::array<char, XATTR_LIST_MAX> buffer;
  const long size =
      ::syscall(SYS_listxattr, handle.c_str(), buffer.data(), buffer.size(), 0L, 0L, kBrokerCallMark);
  if (size < 0) return -errno;
  std::string names;
  for (const std::string& name : split({buffer.data(), static_cast<size_t>(size)}, '\0'))
    if (!name.empty() && !is_acl_alias(name)) names += name + '\0';
  return fill_child_buffer(child, call.args[1], call.args[2], std::move(names));
}

std::optional<int64_t> get_attribute_for(pid_t child, const seccomp_data& call, const std::string& handle) {
  const std::string name = read_child_string(child, call.args[1]);
  if (!name.starts_with("trusted.")) return std::nullopt;
  std::array<char, XATTR_SIZE_MAX> buffer;
  const long size = ::syscall(SYS_getxattr, handle.c_str(), name.c_str(), buffer.data(), buffer.size(), 0L,
                              kBrokerCallMark);
  if (size < 0) return -errno;
  return fill_child_buffer(child, call.args[2], call.args[3], {buffer.data(), static_cast<size_t>(size)});
}

bool has_trusted_attribute(const char* path) {
  // For a query of the size, the kernel allocates no buffer.
  if (::llistxattr(path, nullptr, 0) <= 0) return false;
  std::array<char, XATTR_LIST_MAX> buffer;
  const ssize_t size = ::llistxattr(path, buffer.data(), buffer.size());
  return size > 0 && std::ranges::any_of(split({buffer.data(), static_cast<size_t>(size)}, '\0'),
                                         [](const std::string& name) {
                                           return name.starts_with("trusted.") && !is_acl_alias(name);
                                         });
}

}  // namespace

Result<> AttributeBroker::start(Access access, Fd tree, std::string mount_point) {
  access_ = access;
  tree_ = std::move(tree);
  mount_point_ = std::move(mount_point);

  const std::unique_ptr<void, decltype(&seccomp_release)> filter(seccomp_init(SCMP_ACT_ALLOW),
                                                                 seccomp_release);
  if (!filter) return fail(Code::kInternal, "failed to create a seccomp filter");
  const scmp_arg_cmp is_unmarked = SCMP_A5(SCMP_CMP_NE, kBrokerCallMark);
  const auto calls = access == Access::kWrite
                         ? std::vector<int>{SYS_setxattr, SYS_lsetxattr}
                         : std::vector<int>{SYS_listxattr, SYS_llistxattr, SYS_getxattr, SYS_lgetxattr};
  for (const int call : calls)
    if (const int added = seccomp_rule_add_array(filter.get(), SCMP_ACT_NOTIFY, call, 1, &is_unmarked);
        added != 0)
      return fail(sys_error(-added, "seccomp"));
  if (const int loaded = seccomp_load(filter.get()); loaded != 0) return fail(sys_error(-loaded, "seccomp"));
  listener_ = Fd(seccomp_notify_fd(filter.get()));
  return {};
}

// Both ioctls fail if a signal interrupts the call, which the child then repeats.
void AttributeBroker::serve_call(pid_t child) {
  seccomp_notif request{};
  if (::ioctl(fd(), SECCOMP_IOCTL_NOTIF_RECV, &request) != 0) return;
  seccomp_notif_resp response{.id = request.id};
  const Reply reply = repeat_call(child, request.data);
  if (!reply)
    response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  else if (*reply < 0)
    response.error = static_cast<int32_t>(*reply);
  else
    response.val = *reply;
  (void)::ioctl(fd(), SECCOMP_IOCTL_NOTIF_SEND, &response);
}

// It accesses the memory of `child` and never the caller's, because only the child's ID cannot be reused.
AttributeBroker::Reply AttributeBroker::repeat_call(pid_t child, const seccomp_data& call) {
  std::string path = read_child_string(child, call.args[0]);
  if (!(path + "/").starts_with(mount_point_ + "/")) return std::nullopt;
  path.replace(0, mount_point_.size(), ".");
  // The tree may be a single file.
  const Fd file = path == "." ? Fd(::dup(tree_.get()))
                              : open_resolved(tree_.get(), path, O_PATH | O_NOFOLLOW | O_CLOEXEC,
                                              RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS);
  if (!file) return std::nullopt;

  const std::string handle = fmt::format("/proc/self/fd/{}", file.get());
  if (access_ == Access::kWrite) return set_attribute(child, call, handle, path);
  if (call.nr == SYS_listxattr || call.nr == SYS_llistxattr) return list_attributes_for(child, call, handle);
  return get_attribute_for(child, call, handle);
}

// After a failure, restic would skip the file's other attributes, and release 0.14 would not even report it.
AttributeBroker::Reply AttributeBroker::set_attribute(pid_t child, const seccomp_data& call,
                                                      const std::string& handle, const std::string& path) {
  const std::string name = read_child_string(child, call.args[1]);
  if (!is_stored_attribute(name) || call.args[3] > XATTR_SIZE_MAX) return std::nullopt;
  const std::string value = read_child_bytes(child, call.args[2], call.args[3]);
  if (value.size() != call.args[3]) return std::nullopt;
  if (::syscall(SYS_setxattr, handle.c_str(), name.c_str(), value.data(), value.size(), 0L,
                kBrokerCallMark) == 0)
    return 0;

  const int error = errno;
  if (std::exchange(last_reported_path_, path) == path) return 0;
  std::string text = sys_error(error, path, name).message;
  std::ranges::replace(text, '\n', ' ');
  return write_all(1, kLostAttributePrefix + text + "\n") ? 0 : -error;
}

bool may_have_trusted_attributes(const std::string& tree) {
  std::string root = tree;
  const std::array<char*, 2> roots = {root.data(), nullptr};
  const std::unique_ptr<FTS, decltype(&::fts_close)> walk(
      ::fts_open(roots.data(), FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, nullptr), ::fts_close);
  if (!walk) return true;
  while (const FTSENT* entry = ::fts_read(walk.get()))
    if (entry->fts_info != FTS_DP && has_trusted_attribute(entry->fts_path)) return true;
  return errno != 0;
}

}  // namespace panal
