// Accesses extended attributes for a sandboxed child. trusted.* and security.* need CAP_SYS_ADMIN, with which
// the child could escape. seccomp passes its calls to this process, which repeats them in one tree, without
// following links. Any other call runs with the child's own rights.
#pragma once
#include <optional>

#include "base/fd.h"

struct seccomp_data;

namespace panal {

class AttributeBroker {
 public:
  enum class Access { kRead, kWrite };

  // Call it before the fork. The child sees `tree` at `mount_point`.
  Result<> start(Access access, Fd tree, std::string mount_point);
  // It is readable while a call waits, and -1 unless the broker has started.
  int fd() const { return listener_.get(); }
  void serve_call(pid_t child);

 private:
  // A size or a negative errno. Without one, the kernel runs the child's own call.
  using Reply = std::optional<int64_t>;
  Reply repeat_call(pid_t child, const seccomp_data& call);
  Reply set_attribute(pid_t child, const seccomp_data& call, const std::string& handle,
                      const std::string& path);

  Access access_ = Access::kRead;
  Fd listener_, tree_;
  std::string mount_point_, last_reported_path_;
};

// Whether the tree may have attributes that only the broker can read.
bool may_have_trusted_attributes(const std::string& tree);

}  // namespace panal
