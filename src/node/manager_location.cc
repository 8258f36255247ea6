#include "node/manager_location.h"

#include "base/host_port.h"
#include "base/json.h"

namespace panal {

static constexpr size_t kMaxLocationsBytes = 8 << 10;

struct ManagerLocations {
  std::vector<ManagerLocation> managers;
};

template <class A>
void fields(A& a, ManagerLocation& location) {
  a("NodeID", location.node_id);
  a("RaftID", location.raft_id);
  a("Addr", location.address);
  a.opt("RaftMembers", location.raft_members);
}

template <class A>
void fields(A& a, ManagerLocations& list) {
  a("Managers", list.managers);
}

std::string encode(const std::vector<ManagerLocation>& locations) {
  return encode_json(ManagerLocations{locations});
}

Result<std::vector<ManagerLocation>> decode_manager_locations(const std::string& bytes) {
  if (bytes.size() > kMaxLocationsBytes) return fail(Code::kTooLarge, "the list of managers is too large");
  TRY(auto list, decode_json<ManagerLocations>(bytes));
  for (const ManagerLocation& location : list.managers) {
    const auto address = parse_host_port(location.address, 0);
    if (!address || !is_ip(address->host) || address->port == 0)
      return fail(Code::kInvalid, "a manager's location has an invalid address");
  }
  return std::move(list.managers);
}

}  // namespace panal
