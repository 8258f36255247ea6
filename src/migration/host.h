// The machine on which a node's part of a migration runs as root: its script for systemd and the firewall,
// and its daemons' sockets.
#pragma once
#include <functional>

#include "base/path.h"
#include "base/time.h"
#include "client/client.h"

namespace panal::migration {

using Progress = std::function<void(const std::string&)>;

// How long an engine may be silent. The second applies to requests that take longer with more data.
inline constexpr Duration kRequestTimeout = 10min;
inline constexpr Duration kBulkRequestTimeout = 6h;

class Host {
 public:
  Host(std::string bin_dir, Progress progress)
      : bin_dir_(std::move(bin_dir)), progress_(std::move(progress)) {}

  void report(const std::string& text) const { progress_(text); }
  // Runs an action of setup/migrate-host and returns its output, which is the message if it fails.
  Result<std::string> run(std::vector<std::string> arguments, std::string_view input = {}) const;
  // Does not wait for them. It has no effect on a unit that is active.
  Result<> start_units(std::vector<std::string> units) const;
  // Returns false instead of waiting for a daemon that cannot start.
  bool is_panal_responding() const { return run({"ping-panal"}).has_value(); }
  const client::Client& panal() const { return panal_; }

  static client::Client connect(const std::string& socket);

 private:
  std::string bin_dir_;
  Progress progress_;
  client::Client panal_ = connect("/run/panal.sock");
};

// Ends retry_until() at once.
inline constexpr ErrorReason kPermanentFailure{"permanent failure"};
// Repeats `attempt` until it succeeds. After the timeout, it returns the last error.
Result<> retry_until(Duration timeout, const std::function<Result<>()>& attempt);

// Fails if there are any faults.
Result<> as_result(const std::vector<std::string>& faults);

// Prepends the kind and the name of an object to an error.
template <class T>
Result<T> about(std::string_view kind, std::string_view name, Result<T> result) {
  if (!result) return fail(wrap(std::string(kind) + " " + std::string(name), result.error()));
  return result;
}

// Fails with kUnsupported if the two paths are on different file systems.
Result<> rename_path(const std::string& from, const std::string& to);
// Makes everything durable that has been written to the file system of `path`.
Result<> sync_file_system(const std::string& path);
// For these three, the path need not exist.
int64_t free_bytes_at(const std::string& path);
bool is_in_memory(const std::string& path);
bool can_have_writable_layers(const std::string& path);
// Whether a directory could be renamed from one to the other. Neither needs to exist.
bool is_same_mount(const std::string& first, const std::string& second);
// dockerd mounts its root on itself unless the parent mount is shared, and does not always undo that.
bool is_mounted_on_itself(const std::string& directory);

}  // namespace panal::migration
