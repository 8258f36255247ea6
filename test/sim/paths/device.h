// A model of a host's kernel with a WireGuard device: handshakes and their rate limit, sessions that expire,
// roaming, allowed addresses, keepalives, forwarding and echo responses. It keeps working while the host's
// daemon is stopped. There is no cryptography; a session is a number that both ends know.
#pragma once
#include "io/tunnel.h"
#include "sim/paths/internet.h"

namespace panal::path_sim {

// A packet inside the tunnel.
struct Packet {
  enum class Kind { kKeepalive, kEchoRequest, kEchoResponse, kDatagram };
  Kind kind = Kind::kKeepalive;
  Ip4 source = 0;
  Ip4 destination = 0;
  uint64_t echo_id = 0;
  std::string payload;
  int hops_left = 8;
};

class Device {
 public:
  // `host` is also the node's index. `devices` holds all devices by host.
  Device(Loop& loop, Internet& internet, std::map<int, Device>& devices, int host, sim::Random random);

  // Creates the device, or changes its key, which ends all sessions.
  void open(const std::string& key);
  void power_off();
  void update_peers(const std::vector<TunnelPeer>& changed, const std::vector<std::string>& removed);
  std::vector<TunnelPeerStatus> peers() const;
  // Returns the node that carries the packets for the tunnel address of `node`, or 0.
  int carrier_of(int node);

  void send_keepalive(const std::string& key);
  void send_datagram(Ip4 destination, std::string payload);
  // Calls `done` exactly once, with the round-trip time if there was a response.
  void echo(Ip4 destination, Duration timeout, std::function<void(std::optional<Duration>)> done);

  bool is_forwarding = false;
  std::function<void(const Packet&)> on_datagram;
  std::function<void(const TunnelPeer&)> on_peer_update;
  uint64_t sent_count = 0;  // Outer packets.

 private:
  struct Session {
    uint64_t id = 0;
    MonoTime created_at{};
    bool is_initiator = false;
  };
  struct Peer {
    TunnelPeer config;  // Its allowed addresses are in routes_.
    std::optional<SocketAddress> endpoint;
    // A responder's session stays in `next` until the initiator has used it.
    std::optional<Session> previous, current, next;
    uint64_t initiation_id = 0;  // The handshake that waits for its response.
    std::optional<MonoTime> handshake_sent_at, handshake_retry_at, handshake_done_at;
    int handshake_attempts = 0;
    std::optional<MonoTime> unanswered_since;  // The first data packet since anything was received.
    MonoTime active_at{};
    uint64_t received_count = 0;
    std::vector<Packet> staged;
  };
  struct Message {
    enum class Kind { kInitiation, kResponse, kData };
    Kind kind = Kind::kData;
    uint64_t session_id = 0;
    Packet packet;
    std::string sender_key, receiver_key;
  };
  struct PendingEcho {
    MonoTime sent_at;
    TimerId timer = 0;
    std::function<void(std::optional<Duration>)> done;
  };

  Peer* route(Ip4 address);
  void send_local(Packet packet);
  void send_to_peer(Peer& peer, Packet packet);
  void initiate(Peer& peer);
  void transmit(Peer& peer, Message message);
  void receive(SocketAddress source, const Message& message);
  bool accept_session(Peer& peer, uint64_t session_id);
  void deliver(Packet packet);
  void finish_echo(uint64_t id, std::optional<Duration> rtt);
  void run_timers();

  Loop& loop_;
  Internet& internet_;
  std::map<int, Device>& devices_;
  const int host_;
  const Ip4 tunnel_ip_;
  const Ip4 link_ip_;
  sim::Random random_;
  std::string key_;  // Empty while there is no device.
  std::map<std::string, Peer> peers_;
  std::map<std::pair<int, Ip4>, std::string> routes_;  // Keys by prefix length and address.
  std::map<uint64_t, PendingEcho> echoes_;
};

}  // namespace panal::path_sim
