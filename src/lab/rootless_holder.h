// Runs labs for an ordinary user. One process for each user, the holder, keeps a set of namespaces alive in
// which that user is root. A command joins them, and then works as it does for the real root.
#pragma once
#include <string>
#include <vector>

#include "base/fd.h"

namespace panal {

// Returns the directory that has the current user's labs, also inside the holder's namespaces.
std::string labs_dir();
// Returns the directory in which the labs' network namespaces are mounted. For an ordinary user outside the
// holder's namespaces, the path leads through the holder's /proc/PID/root.
std::string lab_netns_dir();

// Keeps the holder running until it is destroyed. The last command stops the holder if no lab is left.
class HolderLease {
 public:
  // Starts the holder if necessary, and moves this process, which must have one thread, into its namespaces.
  // Under systemd, it first replaces the process with `panal lab` in a new scope, where
  // take_scope_arguments() returns `arguments`.
  static Result<HolderLease> join(const std::string& bin_dir, const std::vector<std::string>& arguments);
  HolderLease(HolderLease&&) = default;
  ~HolderLease();

 private:
  explicit HolderLease(Fd lock) : lock_(std::move(lock)) {}
  Fd lock_;
};

// Returns the arguments that HolderLease::join() has passed on, or else `arguments`.
std::vector<std::string> take_scope_arguments(const std::vector<std::string>& arguments);

// Creates a TCP socket in a lab's network namespace, without joining the holder.
Result<Fd> open_lab_socket(const std::string& netns_path);

}  // namespace panal
