// The calls that nodes make to the leader about cluster volumes. A follower responds with a redirect.
// docs/internals/volumes.md explains why a lease never overlaps with a failover.
#pragma once
#include "base/json.h"
#include "swarm/volumes/lease.h"

namespace panal {

constexpr const char* kRenewLeasesMethod = "/panal.Dispatcher/RenewLeases";

// A primary's request for the lease of one volume.
struct LeaseClaim {
  std::string volume_id;
  uint64_t epoch = 0;
  // The `ends_extension` of the last grant that the node's watchdog has accepted.
  uint64_t ended_extension = 0;
};
template <class A>
void fields(A& a, LeaseClaim& c) {
  a("ID", c.volume_id);
  a("Epoch", c.epoch);
  a.opt("EndedExtension", c.ended_extension);
}

struct LeaseRequest {
  std::vector<LeaseClaim> claims;
  bool is_restarting = false;  // The daemon is about to stop, and needs extended leases.
};
template <class A>
void fields(A& a, LeaseRequest& r) {
  a("Claims", r.claims);
  a.opt("Restarting", r.is_restarting);
}

struct LeaseGrant {
  std::string volume_id;
  int64_t duration_ms = 0;  // Counts from when the node sent the request.
  // For an ordinary lease: the ClusterVolume::lease_extension that it replaces, if any.
  uint64_t ends_extension = 0;
};
template <class A>
void fields(A& a, LeaseGrant& g) {
  a("ID", g.volume_id);
  a("DurationMs", g.duration_ms);
  a.opt("EndsExtension", g.ends_extension);
}

struct LeaseResponse {
  std::vector<LeaseGrant> grants;  // Omits refused claims, such as those of an outdated epoch.
};
template <class A>
void fields(A& a, LeaseResponse& r) {
  a("Grants", r.grants);
}

}  // namespace panal
