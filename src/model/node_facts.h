// What a node observes about its workloads. Its agent sends the facts to the leader when they change, and
// they are never stored. They hold no judgment and no output of a container, and the leader needs no clock to
// interpret them. The JSON keys are part of the protocol between nodes.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "model/enum_names.h"
#include "model/floating_address.h"

namespace panal {

// The limits of one node's facts, which both the node and the leader enforce. If a list of ports exceeds its
// limit, the listeners are unknown, because an omitted port would appear to be closed.
constexpr size_t kMaxContainerFacts = 512, kMaxTaskFacts = 2048, kMaxVolumeFacts = 4096, kMaxPortFacts = 64;
constexpr size_t kMaxSiteFacts = 8;  // for one container
constexpr size_t kMaxFactNameBytes = 256, kMaxFactErrorBytes = 512;

// See ContainerFacts::failures.
constexpr uint32_t kMaxFailureCount = 5;
constexpr Duration kLastingRunTime = std::chrono::minutes(1);

// For how long a container had been running, and healthy if it has a health check, when the node last looked.
enum class Uptime { kShort, kSettled, kLong };
constexpr Duration kSettledUptime = std::chrono::seconds(30), kLongUptime = std::chrono::minutes(5);

inline constexpr std::array<std::string_view, 3> kUptimeNames = {"short", "settled", "long"};
inline std::string_view name_of(Uptime uptime) { return kUptimeNames[static_cast<size_t>(uptime)]; }
inline bool from_name(std::string_view name, Uptime& uptime) {
  if (!find_enum(kUptimeNames, name, uptime)) uptime = Uptime::kShort;
  return true;
}

// The TCP ports that listen in a container's network namespace, in ascending order. The embedded DNS server
// is left out. A port leaves `reachable` only after two looks have found it closed.
struct PortFacts {
  std::vector<uint16_t> reachable;  // on an address that others can connect to
  std::vector<uint16_t> loopback;   // only on a loopback address
  Uptime uptime = Uptime::kShort;
  // Published or routed ports that this run has served, and that have been closed for kSettledUptime.
  std::vector<uint16_t> lost = {};
  std::vector<uint16_t> published_late = {};  // They already listened when they were published.
  bool has_no_health_check = false;           // So nothing tests whether the listeners respond.
  bool operator==(const PortFacts&) const = default;
};

enum class ContainerStatus {
  kUnknown,    // A later release has sent it.
  kStarting,   // It is being started, or its health check has not passed yet.
  kRunning,    // It is also healthy, if it has a health check.
  kUnhealthy,  // A restart does not change this until the health check passes.
  kPaused,
  // It has exited, and its restart policy will start it again. With kMaxFailureCount failures, this also
  // covers the runs in between, so that a crash loop has steady facts.
  kRestarting,
  kExited,      // Its process has ended by itself, and nothing will start it again.
  kNotStarted,  // The last attempt to start it has failed.
  kStopped,     // A person, or the shutdown of the host or the daemon, has stopped it.
};

inline constexpr std::array<std::string_view, 9> kContainerStatusNames = {
    "unknown",    "starting", "running",     "unhealthy", "paused",
    "restarting", "exited",   "not-started", "stopped"};
inline std::string_view name_of(ContainerStatus status) {
  return kContainerStatusNames[static_cast<size_t>(status)];
}
inline bool from_name(std::string_view name, ContainerStatus& status) {
  if (!find_enum(kContainerStatusNames, name, status)) status = ContainerStatus::kUnknown;
  return true;
}

// What has become of the container whose network namespace another one has joined.
enum class NetworkLoss { kNone, kStopped, kRestarted, kRemoved };

inline constexpr std::array<std::string_view, 4> kNetworkLossNames = {"", "stopped", "restarted", "removed"};
inline std::string_view name_of(NetworkLoss loss) { return kNetworkLossNames[static_cast<size_t>(loss)]; }
inline bool from_name(std::string_view name, NetworkLoss& loss) {
  if (!find_enum(kNetworkLossNames, name, loss)) loss = NetworkLoss::kNone;
  return true;
}

// A container that is no task of a service.
struct ContainerFacts {
  std::string id, name, image;
  std::string project, service;  // of Compose; empty for other containers, and for those of `compose run`
  ContainerStatus status = ContainerStatus::kUnknown;
  bool has_restart_policy = false;
  // The consecutive runs that have failed, up to kMaxFailureCount. It returns to 0 once a run has succeeded
  // or has lasted (see RunHistory), and when a person stops or starts the container. A restart of the daemon
  // begins a new count.
  uint32_t failures = 0;
  int exit_code = 0;  // of the last run that has ended
  bool is_out_of_memory = false;
  std::string start_error;  // with kNotStarted
  // The TCP ports inside the container that are published, and those that a route of the HTTP ingress uses.
  // These are set only while it runs.
  std::vector<uint16_t> published_ports, routed_ports;
  bool publishes_other_protocols = false;  // UDP or SCTP
  std::optional<PortFacts> listeners;      // unset if they are unknown or not observed
  bool has_external_route = false;         // It runs, and has a route to the host or the LAN.
  // The sites whose routes use a port that is not among the reachable listeners, with that port.
  std::map<std::string, uint16_t> unserved_sites;
  bool was_lost = false;  // with kExited; see ContainerState::was_lost
  NetworkLoss network_loss = NetworkLoss::kNone;
  std::string network_container;  // with a loss: its name, or its short ID if the node no longer knows that
  std::string awaited_mount;      // with kNotStarted: it starts by itself once its data is at this path
  bool operator==(const ContainerFacts&) const = default;
};

struct NodeFacts {
  std::map<std::string, PortFacts> tasks;  // by task ID; only running tasks with a published or routed port
  std::vector<ContainerFacts> containers;  // by name; those that do not run well are omitted last
  uint32_t omitted_containers = 0;
  std::vector<std::string> volumes;  // the names of the `local` volumes that have data, sorted
  uint32_t omitted_volumes = 0;
  std::optional<AddressFacts> floating_address = {};
  bool has_full_disk = false;  // The data root has hardly any room for an image or a container.
  // The IDs of the tasks that a person has paused, sorted. A commit's or a backup's pause does not count.
  std::vector<std::string> paused_tasks = {};
  bool operator==(const NodeFacts&) const = default;
};

template <class A>
void fields(A& a, PortFacts& ports) {
  a.opt("Reachable", ports.reachable);
  a.opt("Loopback", ports.loopback);
  a("Uptime", ports.uptime);
  a.opt("Lost", ports.lost);
  a.opt("PublishedLate", ports.published_late);
  a.opt("NoHealthCheck", ports.has_no_health_check);
}
template <class A>
void fields(A& a, ContainerFacts& container) {
  a("ID", container.id);
  a("Name", container.name);
  a("Image", container.image);
  a.opt("Project", container.project);
  a.opt("Service", container.service);
  a("Status", container.status);
  a.opt("Restarts", container.has_restart_policy);
  a.opt("Failures", container.failures);
  a.opt("ExitCode", container.exit_code);
  a.opt("OOMKilled", container.is_out_of_memory);
  a.opt("StartError", container.start_error);
  a.opt("Published", container.published_ports);
  a.opt("Routed", container.routed_ports);
  a.opt("OtherProtocols", container.publishes_other_protocols);
  a.opt("Listeners", container.listeners);
  a.opt("ExternalRoute", container.has_external_route);
  a.opt("UnservedSites", container.unserved_sites);
  a.opt("Lost", container.was_lost);
  a.opt("NetworkLoss", container.network_loss);
  a.opt("NetworkContainer", container.network_container);
  a.opt("AwaitedMount", container.awaited_mount);
}
template <class A>
void fields(A& a, NodeFacts& facts) {
  a.opt("Tasks", facts.tasks);
  a.opt("Containers", facts.containers);
  a.opt("Omitted", facts.omitted_containers);
  a.opt("Volumes", facts.volumes);
  a.opt("OmittedVolumes", facts.omitted_volumes);
  a.opt("FloatingAddress", facts.floating_address);
  a.opt("FullDisk", facts.has_full_disk);
  a.opt("PausedTasks", facts.paused_tasks);
}

}  // namespace panal
