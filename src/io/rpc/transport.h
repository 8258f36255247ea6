// Node-to-node calls: gRPC's wire in the daemon (sys/rpc), a lossy virtual network in the simulator. Messages
// are bytes. Methods are "/panal.Service/Method". Every call has a deadline; a peer is who its certificate
// says.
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
  std::string node_id, role, cluster, address;  // role "manager" or "worker"; empty: no certificate
};

/// Who belongs to the cluster now, as far as this node knows: a certificate outlives what it says.
class Roster {
 public:
  virtual ~Roster() = default;
  /// What a peer with a certificate may call `method` as, "manager" or "worker"; empty: it is none of the
  /// cluster's nodes. Without a method: what it is.
  virtual std::string role_of(const Peer& peer, const std::string& method) const = 0;
  /// Whether a certificate that has ended counts still.
  virtual bool accepts_expired_certificates() const { return false; }
};

/// What only managers answer: whoever is asked must have a manager's certificate.
inline bool is_manager_method(std::string_view method) {
  return method.starts_with("/panal.Raft/") || method.starts_with("/panal.Manager/") ||
         method.starts_with("/panal.Dispatcher/") || method.starts_with("/panal.Join/");
}

/// One bidirectional stream.
class RpcStream {
 public:
  virtual ~RpcStream() = default;
  /// The peer's next message; nullopt at its end, an error when the stream broke or the peer refused.
  virtual Task<Result<std::optional<std::string>>> read() = 0;
  /// Waits while the peer is slow: at most 256 KiB are queued.
  virtual Task<Result<>> write(std::string message) = 0;
  /// No more messages from this side.
  virtual void finish() = 0;
  virtual void cancel() = 0;
  /// Ends this side's reads with an error, also one that waits. What was written still goes out.
  virtual void stop_reading() = 0;
  /// Returns once the peer has answered for good, has cancelled or is gone; also after stop_reading().
  virtual Task<void> wait_closed() = 0;
  /// So long nothing may come before the peer's kernel is asked whether it is still there.
  virtual void set_keepalive(Duration idle_time) { (void)idle_time; }
};

class Transport {
 public:
  virtual ~Transport() = default;
  using UnaryHandler = std::function<Task<Result<std::string>>(Peer, std::string)>;
  using StreamHandler = std::function<Task<Result<>>(Peer, RpcStream&)>;
  /// `roles`: who may call, e.g. {"manager"}; {""} also those without a certificate.
  virtual void serve(std::string method, std::vector<std::string> roles, UnaryHandler handler) = 0;
  virtual void serve_stream(std::string method, std::vector<std::string> roles, StreamHandler handler) = 0;
  /// Takes a method away: its calls are cancelled, and when this returns none of its handlers runs any more.
  /// Not from inside one.
  virtual Task<void> stop_serving(std::string method) = 0;
  virtual Task<Result<std::string>> call(std::string address, std::string method, std::string request,
                                         Duration timeout) = 0;
  virtual Task<Result<std::unique_ptr<RpcStream>>> open(std::string address, std::string method) = 0;
  /// A call to a manager whose certificate cannot be checked yet: `pin` (hex SHA-256 of the CA's DER) is
  /// checked against the CA it presents; empty accepts any.
  virtual Task<Result<std::string>> call_pinned(std::string address, std::string method, std::string request,
                                                std::string pin, Duration timeout) = 0;
  /// Identity of this node from now on: certificate, key and the CA, PEM.
  virtual Result<> set_identity(const std::string& certificate, const std::string& key,
                                const std::string& ca) = 0;
  virtual void clear_identity() = 0;
  /// Asked before each call from now on; without a roster certificates are believed.
  virtual void set_roster(std::shared_ptr<const Roster> roster) = 0;
  /// The roster has changed: what peers may not do any more ends, and so do connections of those who are
  /// gone.
  virtual void recheck_peers() = 0;
  virtual Result<> listen(const std::string& address, uint16_t port) = 0;
  virtual void stop_listening() = 0;
};

}  // namespace panal
