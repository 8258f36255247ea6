// Owns the nftables rules inside container namespaces: the virtual IPs of services, the request counter and
// the redirect to the DNS server. A process in the container may flush them at any moment, also while this
// daemon changes them, so only a look at the rules shows that they are there.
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
  bool operator==(const DnsRedirect&) const = default;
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
  // Records a redirect that the caller has installed.
  void track_dns_redirect(const std::string& ns_path, DnsRedirect redirect);
  // Call it when a namespace is created or removed, because a new one at the same path starts empty.
  void forget(const std::string& ns_path);

  std::vector<std::string> namespaces() const;
  // Reloads the DNS redirect and the virtual IPs if their tables were flushed or replaced, and returns true
  // if it did. The next count_requests() restores a missing request counter.
  Task<Result<bool>> repair(std::string ns_path);

 private:
  struct NamespaceRules {
    DnsRedirect dns;
    // The kernel increments a ruleset's generation with each change, so an unchanged one needs no second
    // look.
    uint32_t inspected_generation = 0;
    std::string dns_table = {}, vip_table = {};  // Their identities at that look. Empty for a new table.
  };
  static Result<bool> inspect(NamespaceRules& rules, const std::optional<VipTable>& vips);
  Task<Result<>> set_vips_in(std::string ns_path, VipTable table);

  AsioLoop& loop_;
  Scope& scope_;
  AsyncMutex mutex_;
  std::map<std::string, NamespaceRules> rules_;  // By namespace.
  // The table that each namespace was last programmed with. An update holds its own reference, so that it
  // cannot mark a successor at the same path as programmed.
  std::map<std::string, std::shared_ptr<std::optional<VipTable>>> vips_;
};

}  // namespace panal
