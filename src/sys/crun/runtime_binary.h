// Provides the runtime's executable through a read-only mount. Internal to sys/crun.
#pragma once
#include <sys/stat.h>

#include "sys/process/spawn.h"

namespace panal {

// Returns whether two stat results describe the same, unchanged file.
bool is_same_file(const struct stat& a, const struct stat& b);

// A container could overwrite the runtime through /proc/self/exe (CVE-2019-5736). crun therefore re-executes
// itself from a read-only mount unless its file is already read-only, which saves half of its load time. This
// class creates one detached read-only mount, and replaces it when the executable is upgraded.
class RuntimeBinary {
 public:
  explicit RuntimeBinary(std::string path) : path_(std::move(path)) {}
  // Passes the mount to `command` as descriptor `fd_number`, and returns the path that the command must
  // execute. If the mount cannot be created, it returns the executable's ordinary path.
  std::string add_to(SpawnOptions& command, int fd_number);

 private:
  std::string path_;
  Fd fd_;
  struct stat opened_stat_{};
};

}  // namespace panal
