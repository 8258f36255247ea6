// Allows Panal's traffic in firewalld's nftables backend, whose table no other program may change. With its
// iptables backend, the rules in the filter table are enough.
//
// The zone and the two policies are permanent, because firewalld cannot create them at run time. Interfaces
// and ports are runtime settings, which are added again after each reload.
#pragma once
#include <set>

#include "base/result.h"
#include "sys/loop/asio_loop.h"

namespace panal::firewall {

class Firewalld {
 public:
  struct Spec {
    std::set<std::string> interfaces;
    std::set<std::string> ports;  // "2377/tcp"
    std::set<std::string> protocols;
    bool operator==(const Spec&) const = default;
  };

  explicit Firewalld(AsioLoop& loop) : loop_(loop) {}
  // Applies `spec` if firewalld runs, and returns whether it does. It installs the zone and the policies if
  // they are missing, which reloads firewalld. After a failure, it repeats the error until the backoff has
  // passed.
  Task<Result<bool>> reconcile(Spec spec);
  // Removes the zone and the policies, if they exist, and then reloads a running firewalld.
  Task<Result<>> uninstall();

 private:
  // The handles of firewalld's table and of a chain in it, which change with each reload. 0: not running.
  using Instance = std::pair<uint64_t, uint64_t>;

  Task<Result<>> apply(Spec spec);
  Task<Result<>> run(std::vector<std::string> arguments);

  AsioLoop& loop_;
  Instance instance_;
  // A command that fails may have made some of its changes, so these two differ after a failure.
  Spec applied_;    // what `instance_` certainly has
  Spec attempted_;  // what it may have
  std::optional<Error> error_;
  MonoTime retry_at_;
  Duration backoff_{};
};

}  // namespace panal::firewall
