// RPC between nodes: gRPC in the daemon (sys/rpc), and a lossy virtual network in the simulator. Messages are
// opaque bytes, and methods have names like "/panal.Service/Method". Every unary call has a timeout, and
// certificates identify the peers.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"

namespace panal {

struct Peer {
  // The role is "manager", "worker", or empty without a certificate.
  std::string node_id, role, cluster, address;
};

// The swarm's current members, as far as this node knows. It is needed because a certificate stays valid
// after its node is demoted or removed.
class Roster {
 public:
  virtual ~Roster() = default;
  // Returns the role, "manager" or "worker", with which a peer may call `method`, or an empty string if the
  // peer is not a member. With an empty method, it returns the peer's own role.
  virtual std::string role_of(const Peer& peer, const std::string& method) const = 0;
  // Whether peers with expired certificates may connect. Managers may need that to elect the leader that
  // renews them.
  virtual bool accepts_expired_certificates() const { return false; }
};

// Returns whether only managers serve the method. The caller then requires a manager certificate from the
// server.
inline bool is_manager_method(std::string_view method) {
  return method.starts_with("/panal.Raft/") || method.starts_with("/panal.Manager/") ||
         method.starts_with("/panal.Dispatcher/") || method.starts_with("/panal.Join/");
}

// One bidirectional stream.
class RpcStream {
 public:
  virtual ~RpcStream() = default;
  // Returns the peer's next message, or nullopt at the end of the stream. Fails if the stream broke or the
  // peer rejected the call.
  virtual Task<Result<std::optional<std::string>>> read() = 0;
  // Waits while more than 256 KiB are queued for the peer.
  virtual Task<Result<>> write(std::string message) = 0;
  // Ends the stream in the sending direction.
  virtual void finish() = 0;
  virtual void cancel() = 0;
  // Fails the pending read and all later ones. Queued messages are still sent.
  virtual void stop_reading() = 0;
  // Returns once the peer has finished or cancelled the call or has disconnected, or after stop_reading().
  virtual Task<void> wait_closed() = 0;
  // Sets how long the connection may be idle before TCP keepalive probes start.
  virtual void set_keepalive(Duration idle_time) { (void)idle_time; }
  // Returns the node ID in the certificate of the other end, or nullopt on a transport without certificates.
  // Cluster volume calls use it to detect that another node has taken over an address.
  virtual std::optional<std::string> peer_node_id() const { return std::nullopt; }
};

class Transport {
 public:
  virtual ~Transport() = default;
  using UnaryHandler = std::function<Task<Result<std::string>>(Peer, std::string)>;
  using StreamHandler = std::function<Task<Result<>>(Peer, RpcStream&)>;
  // `roles` lists who may call, such as {"manager"}. The empty role admits all peers, even without a
  // certificate.
  virtual void serve(std::string method, std::vector<std::string> roles, UnaryHandler handler) = 0;
  virtual void serve_stream(std::string method, std::vector<std::string> roles, StreamHandler handler) = 0;
  // Removes a method and cancels its calls. When this returns, none of its handlers is running. Do not call
  // it from one of them.
  virtual Task<void> stop_serving(std::string method) = 0;
  virtual Task<Result<std::string>> call(std::string address, std::string method, std::string request,
                                         Duration timeout) = 0;
  virtual Task<Result<std::unique_ptr<RpcStream>>> open(std::string address, std::string method) = 0;
  // Calls a manager before this node has the CA certificate. The CA that the manager presents must match
  // `pin`, the SHA-256 of its DER encoding in hex. An empty pin accepts any CA.
  virtual Task<Result<std::string>> call_pinned(std::string address, std::string method, std::string request,
                                                std::string pin, Duration timeout) = 0;
  // Sets this node's certificate, key and trusted CAs, in PEM.
  virtual Result<> set_identity(const std::string& certificate, const std::string& key,
                                const std::string& ca) = 0;
  virtual void clear_identity() = 0;
  // Sets the roster that authorizes each call. Without one, the role in a certificate is trusted.
  virtual void set_roster(std::shared_ptr<const Roster> roster) = 0;
  // Call it when the roster changes. It cancels calls that are no longer authorized, and disconnects removed
  // nodes.
  virtual void recheck_peers() = 0;
  virtual Result<> listen(const std::string& address, uint16_t port) = 0;
  virtual void stop_listening() = 0;
  // Sets the address and port of this node's manager, or clears it. Calls to it do not use the network, so
  // they succeed even if the host no longer has that address.
  virtual void set_local_address(const std::string& address) { (void)address; }
  // Closes all connections that have this IP address at either end, and fails the dials to it. Call it when
  // this node or a peer has lost the address, because TCP takes ten seconds to notice that.
  virtual void disconnect(const std::string& ip) { (void)ip; }
};

}  // namespace panal
