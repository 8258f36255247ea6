// Finds other nodes of the swarm on the local links. A node multicasts a query with a random nonce, and the
// responders reply to it directly. Both sides sign their datagram with their node certificate, and a response
// counts only for a recent nonce, so that it can be neither forged nor replayed. Nothing is sent until
// query() is called.
//
// A response is only a hint: the connection to the address that it names authenticates the node again.
#pragma once
#include <deque>
#include <set>

#include "io/entropy.h"
#include "io/host_network.h"
#include "io/loop.h"
#include "node/membership/identity.h"

namespace panal {

struct DiscoveryPacket;

class LanDiscovery {
 public:
  struct Response {
    std::string node_id, role;  // From the responder's certificate.
    std::string source_ip;      // Not covered by the signature.
    std::string payload;
  };
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Crypto& crypto;
    HostNetwork& network;
    const NodeIdentity& identity;
    Scope& background;
    uint16_t port = 0;
    // Returns the payload of this node's response to a query, or nullopt to stay silent.
    std::function<std::optional<std::string>()> make_response;
    // Called at most once for each node and query.
    std::function<void(const Response&)> on_response;
  };
  explicit LanDiscovery(Deps deps) : deps_(std::move(deps)) {}

  // Binds the port unless it is open. Call close() before the background scope is joined.
  Result<> open();
  // Releases the port at once.
  void close();
  // Receives queries from now until close(). In a large swarm, only a few nodes should do so.
  void serve_queries();
  // Does nothing while the port is closed or the node has no certificate.
  void query();

 private:
  struct Query {
    std::string nonce;
    MonoTime sent;
    std::set<std::string> responders = {};
  };

  Task<void> receive_loop(std::shared_ptr<MulticastSocket> socket);
  void handle_query(const DiscoveryPacket& query, const HostPort& source);
  void handle_response(const DiscoveryPacket& response, const HostPort& source);
  std::optional<Crypto::Subject> authenticate(const DiscoveryPacket& packet);
  Result<std::string> sign_and_encode(DiscoveryPacket packet) const;

  Deps deps_;
  std::shared_ptr<MulticastSocket> socket_;  // Null while the port is closed.
  std::deque<Query> queries_;                // The most recent ones.
  MonoTime rate_period_start_;
  int verified_in_period_ = 0;
};

}  // namespace panal
