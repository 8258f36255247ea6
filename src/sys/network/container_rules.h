// Owns the nftables rules inside container namespaces: the virtual IPs of services, the request counter and
// the redirect to the DNS server. A process in the container may flush them, which repair() detects by the
// ruleset's generation, a number that the kernel increments with each change.
#pragma once
#include <map>
#include <set>

#include "base/result.h"
#include "io/async_mutex.h"
#include "io/network_plans.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// The rules that present a container's DNS server on port 53.
struct DnsRedirect {
  uint16_t udp_port = 0, tcp_port = 0;  // 0 if the server itself listens on port 53.
};

class ContainerRules {
 public:
  ContainerRules(AsioLoop& loop, Scope& scope) : loop_(loop), scope_(scope) {}

  // `tables` is keyed by namespace path. A namespace that was removed meanwhile is not an error.
  Task<Result<>> set_vips(std::map<std::string, VipTable> tables);
  // Returns how many requests the container has served, for autoscaling. The first call installs the counter
  // and returns 0.
  Task<Result<uint64_t>> count_requests(std::string ns_path);
  // Returns the addresses that refused a connection from this namespace in the last few seconds. The embedded
  // resolver omits them from DNS responses.
  Task<std::set<std::string>> refusing_addresses(std::string ns_path);
  // Runs a change of the namespace's ruleset, which repair() then does not take for another program's.
  Task<Result<>> change(std::string ns_path, Task<Result<>> work);
  // Records a redirect that the caller has installed, and the ruleset's generation after that.
  void track_dns_redirect(const std::string& ns_path, DnsRedirect redirect, uint32_t generation);
  // Call it when a namespace is created or removed, because a new one at the same path starts empty.
  void forget(const std::string& ns_path);

  std::vector<std::string> namespaces() const;
  // Reloads the DNS redirect and the virtual IPs if the namespace's ruleset has changed, and returns true if
  // it did. The next count_requests() restores a missing request counter.
  Task<Result<bool>> repair(std::string ns_path);

 private:
  struct NamespaceRules {
    DnsRedirect dns;
    uint32_t generation = 0;  // The ruleset's generation when the rules were last correct.
    // Two of this daemon's changes may have overlapped, so another generation does not prove a foreign one.
    bool has_uncertain_generation = false;
  };
  struct GenerationChange {
    uint32_t before = 0;
    uint32_t after = 0;
  };
  Task<Result<>> set_vips_in(std::string ns_path, VipTable table);
  void record_own_change(const std::string& ns_path, GenerationChange generations);

  AsioLoop& loop_;
  Scope& scope_;
  AsyncMutex mutex_;
  std::map<std::string, NamespaceRules> rules_;  // By namespace.
  // The table that each namespace was last programmed with. An update holds its own reference, so that it
  // cannot mark a successor at the same path as programmed.
  std::map<std::string, std::shared_ptr<std::optional<VipTable>>> vips_;
};

}  // namespace panal
