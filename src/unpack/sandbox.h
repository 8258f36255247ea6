// The sandbox that every command of panal-unpack enters before it reads untrusted data.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/result.h"
#include "image/tree_job.h"

namespace panal {

// Selects which extended attributes the sandboxed process may access.
enum class XattrAccess { kUser, kTrusted };  // kTrusted includes those of overlayfs
// Confines the process to `tree.root` with its binds, or to an empty tmpfs if there is no root. Afterwards it
// has its own mount namespace without devices and set-ID programs, no network, few capabilities and no system
// call that could escape.
//
// The process must have one thread, and cannot create any afterwards. Threads that `start_threads` creates
// are confined like the first.
Result<> enter_sandbox(const TreeJob& tree, XattrAccess xattr_access = XattrAccess::kUser,
                       const std::function<void()>& start_threads = {});
// Like enter_sandbox(), but keeps the host's network. The root is the empty directory `dir` plus the files
// for name resolution.
Result<> enter_network_sandbox(const std::string& dir);

// What another program sees, in addition to the host's libraries and its files for name resolution.
struct ProgramSandbox {
  std::string hostname;
  std::vector<TreeBind> programs, binds;
  std::map<std::string, std::string> files;  // by path; they stay in memory, and replace the host's
  bool has_file_capabilities = true;         // to read and create files with any owner and mode
};
// Like enter_network_sandbox(), but the process can start `programs`.
// It can also send signals, so it must be in a PID namespace of its own.
Result<> enter_program_sandbox(const ProgramSandbox& sandbox);

}  // namespace panal
