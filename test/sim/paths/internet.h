// The outer network of the path simulator: public hosts, and sites whose NAT router admits only responses.
// All sites use the same private range, and no router supports hairpinning.
#pragma once
#include <functional>
#include <map>
#include <set>

#include "io/loop.h"
#include "network/ipv4.h"
#include "sim/random.h"

namespace panal::path_sim {

struct SocketAddress {
  Ip4 ip = 0;
  uint16_t port = 0;
  auto operator<=>(const SocketAddress&) const = default;
};

enum class Nat {
  kNone,
  kStablePorts,  // A host has one outer port for all destinations.
  kRandomPorts,  // Each flow has an outer port of its own.
  // As on Linux, the first host that sends to a destination keeps its port, even if that port is forwarded.
  kFirstKeepsPort,
};

class Internet {
 public:
  static constexpr int kPublicSite = 0;
  // A network that loses packets also delays some of them, by up to this long.
  static constexpr Duration kMaxExtraDelay = 2s;

  Internet(Loop& loop, sim::Random random);
  // Returns the number of the new site.
  int add_site(Nat nat);
  int site_count() const { return static_cast<int>(sites_.size()); }
  // Connects the host to the site with a new address.
  void place(int host, int site);
  int site_of(int host) const { return hosts_.at(host).site; }
  Ip4 address_of(int host) const { return hosts_.at(host).ip; }

  Ip4 public_address(int site) const { return sites_[site].public_ip; }
  // The router of the host's site sends unsolicited packets for the WireGuard port to it. allows_link()
  // ignores this.
  void forward_port(int host);
  void change_public_address(int site);
  // The router forgets its flows and assigns other ports.
  void restart_router(int site);
  void block(int a, int b) { blocked_.insert(std::minmax(a, b)); }
  void unblock(int a, int b) { blocked_.erase(std::minmax(a, b)); }
  void unblock_all() { blocked_.clear(); }
  void set_loss(double probability) { loss_ = probability; }
  bool has_loss() const { return loss_ > 0; }
  // Returns true if the two hosts can exchange packets once both know where to send them.
  bool allows_link(int a, int b) const;

  // Sends a packet from the host's WireGuard port. If it arrives, `deliver` gets the host and the source.
  void send(int host, SocketAddress destination, std::function<void(int, SocketAddress)> deliver);

 private:
  struct Flow {
    uint16_t outer_port = 0;
    MonoTime expires_at{};
  };
  struct Site {
    Nat nat = Nat::kNone;
    Ip4 public_ip = 0;
    Ip4 forwarded_ip = 0;
    Duration latency{};  // To the backbone.
    std::map<Ip4, uint16_t> stable_ports;
    std::map<std::pair<SocketAddress, Ip4>, Flow> flows;  // By remote and inner address.
  };
  struct Host {
    int site = kPublicSite;
    Ip4 ip = 0;
  };

  SocketAddress translate_outbound(Site& site, Ip4 inner, SocketAddress destination);
  // Returns the inner address of the live flow that uses this port.
  std::optional<Ip4> find_flow(const Site& site, SocketAddress remote, uint16_t outer_port) const;
  std::optional<int> route_inbound(SocketAddress source, SocketAddress destination);
  std::optional<int> find_host(int site, SocketAddress address) const;

  Loop& loop_;
  sim::Random random_;
  std::vector<Site> sites_;
  std::map<int, Host> hosts_;
  std::set<std::pair<int, int>> blocked_;
  double loss_ = 0;
  Ip4 last_public_ip_;
  uint16_t last_port_ = 20000;
};

}  // namespace panal::path_sim
