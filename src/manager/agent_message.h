// What a node says to the leader in its session, and how often both say something.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/loop.h"
#include "model/cluster.h"
#include "swarm/policy/autoscaler.h"

namespace panal {

constexpr Duration kHeartbeatInterval = 3s;  // between two messages of a node that has no news
/// So long a connected node may say nothing, whatever the swarm's setting.
constexpr Duration kMinHeartbeatTimeout = 3 * kHeartbeatInterval;
/// A node that says something is answered, if it has heard nothing from the leader for so long.
constexpr Duration kLeaderHeartbeatInterval = 1s;

/// So long a leader may say nothing before its nodes look for another. It answers each sign of life, which
/// come as seldom as it has announced.
constexpr Duration kLeaderTimeout = 2 * kHeartbeatInterval;
/// So long a new leader gives no node up: they have to find it first. In large swarms they notice later that
/// the last one is gone.
constexpr Duration kLeaderGrace = 15s;
/// After such a silence of the other side its kernel is asked whether it is still there. `calm`: how many
/// times more seldom than usual it speaks. With thousands of nodes the questions would be most of what a
/// leader at rest hears.
constexpr Duration kKeepaliveIdle = 5s;
constexpr Duration keepalive_idle(uint32_t heartbeat_scale) {
  return std::clamp<Duration>(heartbeat_scale * 500ms, kKeepaliveIdle, 15s);
}

/// What an agent says: statuses of its tasks, the tables it has programmed, signs of life.
struct AgentMessage {
  NodeDescription description;
  std::string address, manager_address;
  uint64_t raft_id = 0;
  bool is_hello = false;
  std::vector<std::pair<std::string, TaskStatus>> statuses;
  uint64_t ack = 0;
  std::string data_address;
  bool containers_keep_running = false;  // its last word: the daemon ends, and the containers go on
  bool supports_scaling = false;         // in a greeting: follows what the leader says of signs of life
  std::vector<std::pair<std::string, TaskUsage>> usage = {};  // of its measured tasks
};
std::string encode(const AgentMessage& message);
Result<AgentMessage> decode_agent_message(const std::string& bytes);

}  // namespace panal
