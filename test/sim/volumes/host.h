// A machine that runs databases on cluster volumes. Its containers and its lease watchdog outlive the daemon,
// but not a power loss. The daemon runs the production agent and volume driver on it.
#pragma once
#include "agent/volumes/node_volumes.h"
#include "sim/volumes/storage.h"
#include "sim/world.h"

namespace panal::volume_sim {

struct Database {
  enum class State { kCreated, kStarting, kRunning, kExited };
  std::string task_id, service_id;
  std::vector<TaskVolume> volumes;
  std::set<std::string> mounted;  // volume IDs
  State state = State::kCreated;
};

constexpr const char* kRecordDirectory = "/volumes";

class Host final : public LeaseWatchdog {
 public:
  Host(sim::SimWorld& world, int node) : index(node), world_(world) {}

  const int index;
  Disk disk;
  std::map<std::string, Database> containers;  // by ID
  bool is_asleep = false;
  std::function<void(const std::string& volume_id)> on_users_changed;  // Set while a daemon runs.

  // Whether the container is running, and neither the watchdog nor a suspend has frozen it.
  bool can_write(const std::string& container_id) const;
  void exit_container(const std::string& container_id);
  void lose_power();

  BootTime now() const override { return world_.timeline.now - booted_; }
  Result<> arm(const Lease& lease) override;
  std::vector<Lease> leases() override;
  void disarm(const std::string& key, const std::vector<VolumeUser>&) override { leases_.erase(key); }
  void kill(const std::string& key) override;

 private:
  bool is_frozen(const std::string& container_id) const;

  sim::SimWorld& world_;
  MonoTime booted_;
  std::map<std::string, Lease> leases_;
};

// Returns the addon that runs the volume driver in a node's process. `on_start` is called when a database has
// started, before it writes.
std::unique_ptr<sim::ProcessAddon> make_host_daemon(sim::SimNode& node, sim::Process& process, Host& host,
                                                    Ledger& ledger, sim::Random random,
                                                    std::function<void(const Database&)> on_start);

}  // namespace panal::volume_sim
