// The machines of one run, and what is true of its project whatever Panal believes.
#pragma once
#include "sim/lifetimes/app.h"
#include "sim/lifetimes/engine.h"
#include "sim/lifetimes/mover.h"

namespace panal::lifetime_sim {

inline const std::string kProjectName = "shop", kLaptopDirectory = "/home/ana/code/shop";
inline const std::string kStateDirectory = kDataRoot + "/project-state/" + kProjectName;
inline const std::string kToolVolume = "/var/lib/docker/volumes/tool";

struct World {
  explicit World(uint64_t seed) : random(seed), apps(random.fork(1)) {}

  void note(const std::string& line) { trace.push_back(line); }
  // Notes that the seed has drawn a situation.
  void count(const std::string& situation) { situations.insert(situation); }
  void expect(bool holds, const std::string& failure) {
    if (!holds && violation.empty()) violation = failure;
  }
  project::Machine machine() {
    return {disk, engine, mover, [this] { return host.now; }, kDataRoot, "server"};
  }

  sim::Random random;
  Apps apps;
  Host host;
  MemoryDisk disk{host, "server"}, laptop{host, "laptop"};
  MemoryEngine engine{host, disk};
  MemoryMover mover{host, disk};

  std::string compose_file = "compose.yaml";
  std::string directory;                    // from which a person or a deployment has last created containers
  std::set<std::string> deployed_services;  // those of the current release

  std::vector<std::string> trace;
  std::set<std::string> situations;
  std::string violation;
};

}  // namespace panal::lifetime_sim
