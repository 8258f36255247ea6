#include "agent/floating_address/keepalived_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "network/subnet.h"

namespace panal {

// With the prefix length 32, the kernel does not choose the address as the source of the host's own traffic.
static constexpr const char* kKeepalivedConfig = R"(global_defs {{
  vrrp_version 3
  vrrp_garp_master_delay 1
  vrrp_garp_master_refresh 30
  vrrp_higher_prio_send_advert true
  max_auto_priority -1
  enable_script_security
  script_user root
}}
track_file priority {{
  file /address/priority
  weight 1
}}
vrrp_script heartbeat {{
  script "/bin/sh /address/heartbeat.sh"
  interval 3
  fall 20
  weight -120
}}
vrrp_instance panal {{
  state BACKUP
  interface {0}
  mcast_src_ip {1}
  virtual_router_id {2}
  priority 1
  advert_int 0.5
  preempt_delay 15
  track_file {{
    priority
  }}
  track_script {{
    heartbeat
  }}
  virtual_ipaddress {{
    {3}/32 dev {0} label {0:.9}{4}
  }}
}}
)";

Result<std::string> keepalived_config(const FloatingAddress& floating, const InterfaceAddress& lan) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) || c == '.' || c == '-' || c == '_'; };
  if (!std::ranges::all_of(lan.interface, is_plain))
    return fail(Code::kInvalid, "keepalived does not support the interface name " + lan.interface);
  const auto ip = parse_ip(floating.address);
  if (!ip) return fail(Code::kInvalid, "the floating address is invalid");
  return fmt::format(kKeepalivedConfig, lan.interface, lan.address, floating.router_id, format_ip(*ip),
                     kFloatingLabelSuffix);
}

int vrrp_priority(const CandidateState& state) {
  // One step delays a takeover by 23 ms, so that two nodes do not take the address at once.
  constexpr int kStep = 12, kHolderPriority = 233;
  constexpr size_t kMaxCountedSites = 8;
  const int rank_penalty =
      state.is_holder ? 0 : kStep * static_cast<int>(std::min(state.rank, kMaxAddressCandidates));
  if (!state.can_serve) return kMaxLastResortPriority - rank_penalty;

  const auto sites = static_cast<int>(std::min(state.own_site_count, kMaxCountedSites));
  const int standby_penalty = state.is_holder ? 0 : 1;
  return kHolderPriority + (sites > 0 ? 2 * sites - standby_penalty : -rank_penalty);
}

void PriorityCheck::observe(int priority, int advertised) {
  // keepalived lags behind a new priority, and by up to three seconds behind the return of the heartbeat.
  constexpr int kLastingMismatchCount = 3;
  const int expected = priority + 1;
  mismatch_count_ = advertised == expected ? 0 : std::min(mismatch_count_ + 1, kLastingMismatchCount);
  fault_.clear();
  if (mismatch_count_ == kLastingMismatchCount)
    fault_ = fmt::format("keepalived advertises the priority {} instead of {}", advertised, expected);
}

}  // namespace panal
