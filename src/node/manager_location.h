// The messages in which a manager says where it is, so that nodes find it after its address has changed.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

// A manager calls this on any node. The request is its own location, and the response lists the locations
// that other managers have recently announced to that node.
constexpr const char* kAnnounceMethod = "/panal.Node/AnnounceManager";
// The request is empty, and the response is the manager's own location.
constexpr const char* kLocationMethod = "/panal.Manager/Location";

struct ManagerLocation {
  std::string node_id;
  uint64_t raft_id = 0;
  std::string address;  // The advertised IP address and port.
  // The IDs in the manager's Raft configuration. Only LAN responses have them.
  std::vector<uint64_t> raft_members = {};
};

std::string encode(const std::vector<ManagerLocation>& locations);
// Fails on too many locations, and on one without an IP address and port.
Result<std::vector<ManagerLocation>> decode_manager_locations(const std::string& bytes);

}  // namespace panal
