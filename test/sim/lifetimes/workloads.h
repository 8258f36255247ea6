// What runs on a simulated machine. A container reads its mounted files when it starts, and appends numbered
// rows to a file in its image's data directory for as long as it runs.
#pragma once
#include <set>

#include "base/json_path.h"
#include "project/machine/engine.h"
#include "sim/lifetimes/disk.h"

namespace panal::lifetime_sim {

inline const std::string kRowsFile = "rows", kFormatFile = "format", kSettingsTarget = "/settings.json";
inline const std::string kSettingsFile = "settings.json";
using Texts = std::map<std::string, std::string>;

struct SimImage {
  std::string id = {};
  WallTime created = {};
  bool is_broken = false;  // It crashes.
  int format = 1;          // It converts older data, and crashes on newer data.
  std::string data_path = "/data";
  bool declares_volume = false;  // at that path
  std::string dockerfile = {};   // if it was built
};

struct SimContainer {
  std::string id = {}, name = {}, project = {}, service = {};
  Json config = {}, host_config = {};
  SimImage image = {};
  project::Mounts mounts = {};
  JsonObject networks = {};
  WallTime created = {}, started = {};
  int pid = 0;  // 0: it does not run
  bool has_crashed = false, is_stopped = false;
  bool is_restarting = false;  // It waits for its restart policy.
  InodesByPath held = {};      // by its mounts
  Texts read = {};             // the files that it has read, by their paths in the container
  int owner_pid = 0;           // of the container whose network it has joined
  WallTime paused_until = {};
  project::Conduct conduct = {.may_have_served = false};

  bool runs() const { return pid != 0; }
  std::string owner_id() const;
  std::string directory() const;  // from which it was created
  std::string layer() const { return "/layers/" + id; }
  Json inspect() const;
};

// What the latest container of a service has started with.
struct ServiceRun {
  std::string service = {}, reference = {};
  SimImage image = {};
  project::Mounts mounts = {};
  std::string rows = {};  // such as ",1,2,"
  int newest_row = 0;     // 0: it has no data
  Texts read = {};
  bool has_crashed = false;
  WallTime modified = {};  // the time of the file with its rows
};

class Workloads {
 public:
  Workloads(Host& host, MemoryDisk& disk) : host_(host), disk_(disk) {}

  // Fails if a mount does. The container may crash afterwards.
  Result<> start(SimContainer& container, int owner_pid);
  void end(SimContainer& container);
  void write_row(const SimContainer& container);
  // Returns what the container would read if it started now.
  Texts read_files(const SimContainer& container) const;

  std::map<std::string, ServiceRun> last_runs;  // by service
  std::vector<ServiceRun> starts;               // The reader clears them.

 private:
  Result<> mount(SimContainer& container);

  Host& host_;
  MemoryDisk& disk_;
  int last_pid_ = 100, last_row_ = 0;
};

std::string locate_source(const project::Mount& mount);
inline bool has_row(const std::string& rows, int row) {
  return rows.contains("," + std::to_string(row) + ",");
}

}  // namespace panal::lifetime_sim
