// Carries out this node's part in each phase of a switch between transports, and keeps the progress that the
// node reports to the leader. The progress is not saved: after a restart, the node repeats the current phase.
#pragma once
#include "io/loop.h"
#include "node/transport/path_checker.h"

namespace panal {

class SwitchParticipant {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    HostNetwork& network;
    const PeerDirectory& directory;
    std::function<uint16_t()> data_port;  // The swarm's VXLAN port.
    // Returns this node's outer IP addresses. Before a switch to the plain transport, each checked node must
    // see one of them as the source, which rules out NAT.
    std::function<std::set<std::string>()> own_addresses;
    std::function<void()> on_paths_checked;  // Called after each round of checks.
  };
  enum class DeviceState { kClosed, kOpen, kFailed };

  explicit SwitchParticipant(Deps deps)
      : deps_(std::move(deps)),
        data_port_(deps_.network, deps_.directory),
        checker_(deps_.transport, deps_.directory, data_port_) {}

  // `settings` are those for which the device has just been reconciled.
  void reconcile(const TransportSettings& settings, DeviceState device);
  void on_tables_applied(uint64_t generation) { progress_.applied_generation = generation; }
  // Call it as soon as the check for the plain transport has ended, because VXLAN may need the port.
  void release_data_port() { data_port_.close(); }
  // Ends the checks and forgets the progress.
  Task<void> stop();

  // See NodeTransport.
  uint64_t completed_generation() const { return progress_.completed_generation; }
  const std::vector<std::string>& unreachable_nodes() const { return progress_.unreachable_nodes; }

 private:
  struct Progress {
    uint64_t applied_generation = 0;  // Of the tables in the kernel.
    uint64_t checking_generation = 0;
    uint64_t completed_generation = 0;
    std::vector<std::string> unreachable_nodes;
  };

  bool is_complete(const TransportSettings& settings, DeviceState device) const;
  Task<void> check_paths(TransportSettings settings);

  Deps deps_;
  DataPortCheck data_port_;
  PathChecker checker_;
  Progress progress_;
  Scope checks_;
};

}  // namespace panal
