// A simulated disk with a page cache. A process crash keeps the cache. A power loss keeps the synced data and
// a random prefix of the unsynced directory changes, and it truncates unsynced file data or fills it with
// zeros. Writes can be short, space can run out, and a failed sync loses its data permanently. The disk can
// also stop after a given number of calls, in the middle of an operation.
#pragma once
#include <functional>
#include <map>
#include <optional>

#include "io/durable_files.h"
#include "sim/random.h"

namespace panal::sim {

class SimFiles final : public DurableFiles {
 public:
  explicit SimFiles(Random random) : random_(random) {}

  Result<> make_dirs(const std::string&) override { return {}; }
  Result<std::vector<std::string>> list(const std::string& dir) override;
  Result<std::string> read(const std::string& path, size_t limit_bytes) override;
  Result<std::shared_ptr<const Reader>> open_to_read(const std::string& path) override;
  Result<std::shared_ptr<File>> open(const std::string& path) override;
  Result<std::shared_ptr<File>> create(const std::string& path) override;
  Result<> rename(const std::string& from, const std::string& to) override;
  Result<> remove(const std::string& path) override;
  Result<> sync_dir(const std::string& dir) override;
  Result<> remove_tree(const std::string& dir) override;

  // The latency of background work, such as a write and its sync.
  Duration max_latency = 3ms;
  Duration draw_latency() {
    return random_.chance(0.01) ? random_.between(Duration(20ms), Duration(200ms))
                                : random_.between(Duration(50us), max_latency);
  }
  bool short_writes = false;
  std::optional<size_t> free_bytes;  // Unlimited if unset.
  int failing_syncs = 0;             // This many of the next syncs fail.
  std::string unlistable_directory;  // list() fails for it.
  int errors = 0;                    // The number of errors returned so far.

  // Removes all injected faults.
  void heal() {
    max_latency = 3ms;
    free_bytes.reset();
    failing_syncs = 0;
    calls_left_.reset();
    failing_call_.reset();
  }
  // Makes every further change fail, because the process has crashed.
  void freeze() { frozen_ = true; }
  void freeze_after(uint64_t calls) { calls_left_ = calls; }
  // Makes one change fail, after this many have succeeded.
  void fail_after(uint64_t calls) { failing_call_ = call_count_ + calls; }
  uint64_t call_count() const { return call_count_; }
  bool is_frozen() const { return frozen_; }
  // Prepares the disk for the next process. Without `power_lost`, no data is lost.
  void reboot(bool power_lost);
  // Erases the disk.
  void wipe();
  bool exists(const std::string& path) const { return entries_.contains(path); }
  // Returns true if any file contains the text.
  bool contains_text(std::string_view text) const;

 private:
  struct Inode {
    std::string cache, disk;
    size_t clean_bytes = 0;  // This prefix of the cache is written or permanently lost.
  };
  using Directory = std::map<std::string, std::shared_ptr<Inode>>;
  class Handle;
  class FileReader;
  Result<> begin_call(const char* name, const std::string& path);
  void change_directory(std::function<void(Directory&)> operation);
  void tear_file(Inode& file);

  Random random_;
  Directory entries_, synced_;
  std::vector<std::function<void(Directory&)>> unsynced_;  // Directory changes since the last sync.
  std::optional<uint64_t> calls_left_, failing_call_;
  uint64_t call_count_ = 0;
  bool frozen_ = false;
};

}  // namespace panal::sim
