// What the containers of a simulated project do. Each write is a numbered row, which goes to all files of all
// of the writer's stores at one moment. A migration is such a row too, and an older image crashes on it.
#pragma once
#include "sim/upgrades/layout.h"

namespace panal::upgrade_sim {

using lifetime_sim::InodePtr;
using lifetime_sim::SimContainer;

// Each shows after the image has migrated the data.
enum class Defect { kNone, kCrashes, kHangs, kServesBriefly, kCrashesLater };

struct Program {
  int schema = 0;
  Defect defect = Defect::kNone;
};

struct Row {
  std::string writer = {};
  std::vector<std::string> stores = {};
  bool is_acknowledged = false;
  int schema = 0;  // of a migration
};

inline bool has_unfinished_exchange(const World& world) {
  return world.disk.exists(lifetime_sim::kStateDirectory + "/exchange.json");
}

// Returns nothing for a torn file.
std::optional<std::set<size_t>> parse_rows(const std::string& content);

class Programs {
 public:
  Programs(World& world, const Layout& layout);

  void publish(const std::string& reference, Program program);
  // Creates what a container cannot: the files that are mounted, and the large ones.
  void prepare_stores();
  // Starts a container of another project, which writes to the store.
  void start_neighbor(const std::string& store);

  // Lets each container take its next step.
  void tick();
  // Stops early once `is_over` returns true.
  void run_for(Duration duration, const std::function<bool()>& is_over = [] { return false; });
  void reboot();
  // The daemon knows what a container has done only since a deployment has begun.
  void begin_watch();

  // Whether its container has finished its job, or serves and will keep doing so.
  bool works(const std::string& service) const;
  bool has_crashed(const std::string& service) const;

  std::vector<Row> rows;  // by number
  std::string neighbor_store;
  std::function<void(const SimContainer&)> on_start;

 private:
  struct Process {
    std::optional<WallTime> serving_since = {};
    bool is_ready = false;  // It has accepted or migrated its data.
  };

  void forget_conduct();
  void begin(SimContainer& container);
  Result<> await(const compose::Dependency& dependency);
  void advance(SimContainer& container);
  void open_data(SimContainer& container);
  void serve(SimContainer& container);
  void exit(SimContainer& container, int code);
  const SimContainer* find_database() const;
  bool can_write(const SimContainer& container) const;
  InodePtr open_file(const SimContainer& container, const std::string& store, const std::string& name);
  bool write(const SimContainer& container, Row row);

  World& world_;
  const Layout& layout_;
  sim::Random random_;
  WallTime watched_since_;
  std::set<std::string> settled_images_;      // A worker acknowledges nothing while another one is on trial.
  std::map<std::string, Program> programs_;   // by image ID
  std::map<std::string, Process> processes_;  // by container ID
};

}  // namespace panal::upgrade_sim
