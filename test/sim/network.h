// The simulated network. Like the real transport, it has one connection per process and address, with ordered
// streams; a unary call is a stream with one message in each direction. It delays packets, resets connections
// and cuts links in one or both directions. A cut that outlasts the TCP timeout breaks the connection. A
// process crash resets its connections, while a machine crash is silent.
#pragma once
#include <deque>
#include <set>

#include "io/async_mutex.h"
#include "io/rpc/rpc_methods.h"
#include "io/tunnel.h"
#include "sim/certificates.h"
#include "sim/random.h"
#include "sim/timeline.h"

namespace panal::sim {

class SimTransport;
struct SimConnection;

struct LinkConditions {
  Duration min_latency = 100us, max_latency = 2ms;
  double retransmit_rate = 0, reset_rate = 0;  // Probabilities per packet.
};

class SimNetwork {
 public:
  SimNetwork(Timeline& timeline, SimLoop& world, Random random)
      : timeline_(timeline), world_(world), random_(random) {}

  LinkConditions conditions;
  void cut(int from, int to, bool on);
  bool is_cut(int from, int to) const { return cuts_.contains({from, to}); }
  void heal();
  void set_power(int node, bool on);
  bool is_powered(int node) const { return !off_.contains(node); }

  // Returns an empty string while the node has no address.
  const std::string& ip(int node) const { return ips_.at(node); }
  // Connections of the previous address stall, and time out unless it returns.
  void set_ip(int node, std::string ip);
  // The name always resolves to the node's current address.
  static std::string host_name(int node) { return "node" + std::to_string(node + 1) + ".lan"; }
  // Takes an IP address or a host name without a port. Returns -1 if no node has it.
  int node_of(const std::string& host) const;
  bool can_send(int from, int to) const { return is_powered(to) && !is_cut(from, to); }
  Duration latency();

  // The WireGuard devices and the receivers of their datagrams, by node. SimTunnel maintains them.
  struct TunnelDevice {
    std::string public_key, address;
    std::map<std::string, TunnelPeer> peers;  // By public key.
  };
  std::map<int, TunnelDevice> tunnels;
  std::map<int, std::function<void(Datagram)>> tunnel_receivers;
  // Returns the node that has the tunnel address and has exchanged keys with `from`, or -1.
  int node_in_tunnel(int from, const std::string& address) const;
  // Times out the node's connections whose addresses do not work again in time.
  void expire_stalled_later(int node);

 private:
  friend class SimTransport;
  friend struct SimConnection;
  void expire(int a, int b);

  Timeline& timeline_;
  SimLoop& world_;
  Random random_;
  std::set<std::pair<int, int>> cuts_;
  std::map<std::pair<int, int>, MonoTime> cut_since_;
  std::set<int> off_;
  std::map<int, std::string> ips_;
  std::map<std::pair<int, uint16_t>, SimTransport*> listeners_;  // By node and port.
  std::vector<std::weak_ptr<SimConnection>> connections_;
};

class SimTransport final : public Transport {
 public:
  SimTransport(SimNetwork& network, SimLoop& loop, int node);
  ~SimTransport() override;

  void serve(std::string method, std::vector<std::string> roles, UnaryHandler handler) override {
    methods_.serve(std::move(method), std::move(roles), std::move(handler));
  }
  void serve_stream(std::string method, std::vector<std::string> roles, StreamHandler handler) override {
    methods_.serve_stream(std::move(method), std::move(roles), std::move(handler));
  }
  Task<void> stop_serving(std::string method) override {
    return methods_.stop_serving(loop_, std::move(method));
  }
  Task<Result<std::string>> call(std::string address, std::string method, std::string request,
                                 Duration timeout) override;
  Task<Result<std::unique_ptr<RpcStream>>> open(std::string address, std::string method) override;
  Task<Result<std::string>> call_pinned(std::string address, std::string method, std::string request,
                                        std::string pin, Duration timeout) override;
  Result<> set_identity(const std::string& certificate, const std::string& key,
                        const std::string& ca) override;
  void clear_identity() override;
  void set_roster(std::shared_ptr<const Roster> roster) override {
    roster_ = roster;
    methods_.set_roster(std::move(roster));
  }
  void recheck_peers() override;
  Result<> listen(const std::string& address, uint16_t port) override;
  void stop_listening() override;
  void set_local_address(const std::string& address) override;
  void disconnect(const std::string& ip) override;

  // The node's certificate and trusted roots.
  struct Identity {
    SimCertificate own;
    std::vector<SimCertificate> trusted_cas;
  };
  const std::optional<Identity>& identity() const { return identity_; }
  // After die(), every call fails. With kProcess, the kernel still resets the connections.
  enum class CrashKind { kProcess, kMachine };
  void die(CrashKind kind);
  Task<void> join() { co_await scope_.join(); }
  SimLoop& loop() { return loop_; }
  int node() const { return node_; }

 private:
  friend struct SimConnection;
  Task<Result<std::shared_ptr<SimConnection>>> connection_to(std::string address);
  Task<Result<std::shared_ptr<SimConnection>>> connect(std::string address, std::string pin);
  Task<Result<SimTransport*>> dial(std::string address);
  Result<> handshake(SimConnection& connection, const std::string& pin) const;
  Result<std::unique_ptr<RpcStream>> open_stream(const std::shared_ptr<SimConnection>& connection,
                                                 const std::string& method);
  Task<Result<std::string>> call_on(std::unique_ptr<RpcStream> stream, std::string description,
                                    std::string request, Duration timeout);
  Task<void> serve_call(std::shared_ptr<struct SimStream> stream, Peer peer);

  SimNetwork& network_;
  SimLoop& loop_;
  const int node_;
  std::optional<Identity> identity_;
  bool dead_ = false;
  RpcMethods methods_;
  std::shared_ptr<const Roster> roster_;
  std::map<std::string, std::shared_ptr<SimConnection>> connected_;
  std::map<std::string, std::shared_ptr<AsyncMutex>> connecting_;
  std::vector<uint16_t> listening_;
  std::string local_address_;
  std::map<std::string, uint64_t> disconnects_;  // Counts the calls of disconnect(), by IP address.
  Event disconnected_;
  Scope scope_;
};

}  // namespace panal::sim
