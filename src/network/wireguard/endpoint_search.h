// Collects the outer addresses at which one peer may be found, and decides which to try next while the direct
// link is down. It tries them in rounds that slow down, and speeds up again when it learns a new one. Both
// nodes search at the same time, which opens the NATs between them. This code does no I/O.
#pragma once
#include <map>

#include "network/wireguard/jitter.h"
#include "network/wireguard/liveness.h"
#include "network/wireguard/message.h"

namespace panal::wireguard {

// Parses addresses such as "192.168.1.5/24", and keeps those at which another node could reach this host.
std::vector<IpSubnet> usable_addresses(const std::vector<std::string>& addresses);

class EndpointSearch {
 public:
  // These add candidates, and ignore a value that is already known. A hint is a guess from outside the
  // protocol, such as LAN discovery. The advertised endpoint comes from the topology, the peer's addresses
  // from its offer, and an observed endpoint from a manager that has forwarded the peer's message.
  void add_hint(const Endpoint& endpoint);
  void set_advertised(std::optional<Endpoint> endpoint);
  void set_peer_addresses(const std::vector<IpAddress>& addresses);
  void set_observed(NodeIndex manager, const Endpoint& endpoint);
  void forget_observed();
  void set_public_addresses(const std::vector<std::string>& addresses);
  // Records an endpoint that works. It keeps the last `limit` of them, with one for each address.
  void add_working(const Endpoint& endpoint, size_t limit);
  // The newest comes first.
  const std::vector<Endpoint>& working() const { return working_; }
  std::optional<Endpoint> last_working() const {
    return working_.empty() ? std::nullopt : std::optional(working_.front());
  }

  // Returns the endpoints in the order in which they are tried. `local` holds this host's addresses.
  std::vector<Endpoint> candidates(const std::vector<IpSubnet>& local) const;

  // Begins again with the first candidate, at once.
  void restart();
  // Gives the current attempt more time, because the peer has been heard on the link.
  void extend_attempt(MonoTime now);
  MonoTime next_attempt() const { return next_attempt_; }
  // Returns the endpoint to try now, if an attempt is due. No attempt lasts much longer than `max_duration`.
  std::optional<Endpoint> poll(MonoTime now, const std::vector<IpSubnet>& local, Duration max_duration,
                               Jitter& jitter);

 private:
  void speed_up();

  std::vector<Endpoint> hints_;  // The newest first.
  std::vector<Endpoint> working_;
  std::vector<Endpoint> public_;
  std::optional<Endpoint> advertised_;
  std::vector<IpAddress> peer_addresses_;
  std::map<NodeIndex, Endpoint> observed_;  // By the manager that has reported it.

  std::vector<Endpoint> tried_;  // In this round.
  int round_ = 1;
  MonoTime next_attempt_ = kImmediately;
  MonoTime earliest_attempt_ = kImmediately;  // A new candidate does not interrupt an attempt before this.
};

}  // namespace panal::wireguard
