// Generates keepalived's configuration and the node's VRRP priority. docs/internals/addresses.md explains
// the election. This code does no I/O.
#pragma once
#include "io/address_host.h"

namespace panal {

// Fails if a value could break out of its place in the file.
Result<std::string> keepalived_config(const FloatingAddress& floating, const InterfaceAddress& lan);

// keepalived runs it periodically. It succeeds if the daemon has written a heartbeat since the last run.
constexpr const char* kKeepalivedHeartbeatScript = "[ -s /run/heartbeat ] && : > /run/heartbeat\n";

// Only a node that can serve has a higher priority.
constexpr int kMaxLastResortPriority = 120;

struct CandidateState {
  uint32_t rank = 0;
  bool is_holder = false, can_serve = false;
  size_t own_site_count = 0;  // Other nodes do not serve these.
};
// keepalived adds this to its base priority of 1.
int vrrp_priority(const CandidateState& state);

// Compares a holder's advertisements with the result of vrrp_priority(), because keepalived keeps running if
// it cannot use the priority file or the heartbeat script.
class PriorityCheck {
 public:
  // The observations must be seconds apart.
  void observe(int priority, int advertised);
  bool has_mismatch() const { return mismatch_count_ > 0; }
  // Returns an empty string unless the mismatch lasts.
  const std::string& fault() const { return fault_; }

 private:
  int mismatch_count_ = 0;
  std::string fault_;
};

}  // namespace panal
