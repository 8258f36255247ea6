// A swarm with the real planner and scheduler, and a model of its machines' disks.
#pragma once
#include <list>

#include "model/backup_settings.h"
#include "recovery/backups/plan.h"
#include "sim/random.h"

namespace panal::backup_sim {

// Stands for the files of a volume or a directory. Data that starts empty has a new lineage.
struct Content {
  uint64_t lineage = 0, writes = 0;
  bool operator==(const Content&) const = default;
  bool contains(const Content& copy) const { return lineage == copy.lineage && writes >= copy.writes; }
};

struct Data {
  Content content;
  DataOrigin origin;
  // No backup can notice data that is emptied and filled again between two of them.
  bool awaits_backup = false;
};

struct Machine {
  std::string name, id, node_id;
  bool is_up = true;
  std::map<std::string, Data> data, unmounted;  // by the name of a volume, or by a path
  std::set<std::string> container_mounts;
  std::vector<BackupItem> discarded;
};

// What all sites share.
struct World {
  explicit World(uint64_t seed) : random(seed), entropy(random.fork(1)) {}
  // The leader's clock may be wrong.
  WallTime clock() const { return now + clock_error; }
  void note(const std::string& text) const;
  void require(bool holds, const std::string& text);

  sim::Random random;
  sim::SimEntropy entropy;
  WallTime now{1'800'000'000s};
  Duration clock_error{};
  uint64_t next_number = 1;
  bool is_verbose = false;
  std::string violation;
};

using SlotMount = std::tuple<std::string, uint64_t, std::string>;  // service, slot and source

struct Site {
  // The first machine is the manager.
  Machine& join(Machine machine, Labels labels = {});
  Machine& add_machine(Labels labels = {});
  Machine* machine_of(const std::string& node_id);
  void edit_node(const std::string& id, const std::function<void(Node&)>& change);
  void remove_node(const std::string& id);
  void scale(const std::string& service_id, uint64_t replicas);
  void apply(Command command);
  // Runs the planner and the agents until nothing changes. A task that starts creates what it mounts.
  void settle();
  // Returns the data that each running task sees.
  std::map<SlotMount, Data*> mounted_data();
  Data& ensure_data(Machine& machine, const std::string& name) const;
  std::vector<NodeSurveyResult> survey();

  World* world = nullptr;
  Store store;
  std::list<Machine> machines;
  BackupSettings settings;
  BackupJobLog jobs;
  std::string fingerprint = "original";  // of the leader's machine
  bool has_restarted = false;            // since the last job
  std::vector<ItemDecision> decisions;
  // The writes in the last copy of each lineage, until a person gives it up.
  std::map<uint64_t, uint64_t> promised;
  // The lineages that a person has replaced with a restore. Their loss needs no report.
  std::set<uint64_t> replaced;
};

}  // namespace panal::backup_sim
