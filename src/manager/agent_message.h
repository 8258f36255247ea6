// The messages that an agent sends in its session with the leader, and the heartbeat timing of both sides. In
// a large swarm, the leader announces a heartbeat scale that multiplies these intervals.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/loop.h"
#include "model/cluster.h"
#include "model/ingress_status.h"
#include "model/node_facts.h"
#include "model/path_report.h"
#include "swarm/policy/autoscaler.h"
#include "swarm/volumes/report.h"

namespace panal {

// The agent sends AgentMessages, starting with a hello. The leader sends AssignmentUpdate or empty
// heartbeats.
constexpr const char* kSessionMethod = "/panal.Dispatcher/Session";

constexpr Duration kHeartbeatInterval = 3s;
// The minimum time for which a connected agent may be silent, whatever the swarm's heartbeat period.
constexpr Duration kMinHeartbeatTimeout = 3 * kHeartbeatInterval;
// The leader responds to a message if it has sent the agent nothing for this long.
constexpr Duration kLeaderHeartbeatInterval = 1s;

// An agent looks for another leader after this much silence.
constexpr Duration kLeaderTimeout = 2 * kHeartbeatInterval;
// A new leader marks no silent node down for this long, because the agents have to find it first. Large
// swarms extend it.
constexpr Duration kLeaderGrace = 15s;
// The idle time before TCP keepalive probes start. It grows with the heartbeat scale; otherwise probes would
// be most of the traffic of an idle leader with thousands of nodes.
constexpr Duration kKeepaliveIdle = 5s;
constexpr Duration keepalive_idle(uint32_t heartbeat_scale) {
  return std::clamp<Duration>(heartbeat_scale * 500ms, kKeepaliveIdle, 15s);
}

// Carries task statuses and the index of the applied tables. An empty message is a heartbeat.
struct AgentMessage {
  // The description, the addresses and the Raft ID are sent only in the hello.
  NodeDescription description;
  std::string address, manager_address;
  uint64_t raft_id = 0;
  bool is_hello = false;
  std::vector<std::pair<std::string, TaskStatus>> statuses;
  uint64_t ack = 0;  // The index of the tables that the node has applied; 0 if it reports none.
  std::string data_address;
  bool containers_keep_running = false;  // In the final message: only the daemon is stopping.
  bool is_shutting_down = false;         // In the final message: no task runs, as before a reboot.
  bool supports_scaling = false;         // In the hello: the agent follows the heartbeat scale.
  std::vector<std::pair<std::string, TaskUsage>> usage = {};  // For autoscaled tasks.
  std::string address_error = {};             // In the hello: why other nodes cannot reach this one.
  std::optional<PathReport> paths = {};       // Set when the report has changed.
  std::optional<IngressStatus> ingress = {};  // Set when the status has changed.
  // For how long the node's ingress proxy may still send requests to tasks that have left the tables.
  uint32_t drain_hold_ms = 0;
  std::optional<NodeVolumeReport> volumes = {};  // Set when the report has changed.
  std::optional<NodeFacts> facts = {};           // Set once in each session, and when they have changed.
};
std::string encode(const AgentMessage& message);
Result<AgentMessage> decode_agent_message(const std::string& bytes);

}  // namespace panal
