// Creates files on behalf of another user without giving up root's capabilities.
#pragma once
#include <cstdint>

namespace panal {

// Sets the file system UID and GID of the calling thread for the lifetime of the object, so that new files
// belong to that user and group. A UID of 0 changes nothing. With userns-remap, callers use it to act as the
// containers' root user.
class ScopedFsUser {
 public:
  ScopedFsUser(uint32_t uid, uint32_t gid);
  ~ScopedFsUser();
  ScopedFsUser(const ScopedFsUser&) = delete;

 private:
  bool changed_;
};

}  // namespace panal
