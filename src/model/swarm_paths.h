// The response of GET /panal/paths: the data paths between nodes, and what is wrong with them.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace panal {

// The values of SwarmPath::kind.
constexpr const char *kDirectPath = "direct", *kRelayedPath = "relay", *kNoPath = "none";

// The path from one node to another, as the first one has measured it.
struct SwarmPath {
  std::string from_id, from, to_id, to;  // The IDs and the hostnames of the nodes.
  std::string kind;
  std::string relay;    // The relay's hostname.
  std::string address;  // Empty for a relayed path.
  int64_t rtt_ns = 0;   // 0 if unknown.
  int mtu = 0;          // 0 if unknown.
  std::string message;  // Why there is no path, or why it is not direct.
};

// A pair of running nodes that cannot exchange packets.
struct PathProblem {
  std::string receiver_id, sender_id;  // The first gets no packets from the second.
  std::string receiver, sender;        // Their hostnames.
  uint16_t port = 0;                   // UDP.
  std::string message;                 // Such as "node2 gets no packets on 4789/udp from node1".
};

struct SwarmPaths {
  std::string transport;  // "plain" or "wireguard".
  std::vector<SwarmPath> paths;
  std::vector<PathProblem> problems;
  std::vector<std::string> warnings;  // About public addresses and NAT, in complete sentences.
  std::vector<std::string> notes;     // What the list leaves out, in complete sentences.
};

template <class A>
void fields(A& a, SwarmPath& path) {
  a("FromID", path.from_id);
  a("From", path.from);
  a("ToID", path.to_id);
  a("To", path.to);
  a("Kind", path.kind);
  a("Relay", path.relay);
  a("Address", path.address);
  a("RTT", path.rtt_ns);
  a("MTU", path.mtu);
  a("Message", path.message);
}
template <class A>
void fields(A& a, PathProblem& problem) {
  a("ReceiverID", problem.receiver_id);
  a("Receiver", problem.receiver);
  a("SenderID", problem.sender_id);
  a("Sender", problem.sender);
  a("Port", problem.port);
  a("Message", problem.message);
}
template <class A>
void fields(A& a, SwarmPaths& paths) {
  a("Transport", paths.transport);
  a("Paths", paths.paths);
  a("Problems", paths.problems);
  a("Warnings", paths.warnings);
  a("Notes", paths.notes);
}

}  // namespace panal
