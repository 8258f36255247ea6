// Implements Transport with gRPC over mutual TLS 1.3. It keeps one connection per peer address, which is
// opened on first use.
#pragma once
#include <list>
#include <map>
#include <set>

#include "io/rpc/rpc_methods.h"
#include "sys/rpc/connection_limiter.h"
#include "sys/rpc/h2.h"
#include "sys/tls/tls_stream.h"

namespace panal {

class GrpcTransport final : public Transport {
 public:
  explicit GrpcTransport(AsioLoop& loop) : loop_(loop) {}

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
  void set_roster(std::shared_ptr<const Roster> roster) override;
  void recheck_peers() override;
  Result<> listen(const std::string& address, uint16_t port) override;
  void stop_listening() override;
  void set_local_address(const std::string& address) override;
  void disconnect(const std::string& ip) override;
  // Tunnel addresses are dialed from this network namespace, and every listening port is also served there.
  // The path is empty while the node has no tunnel.
  void set_tunnel_namespace(const std::string& path);
  // Receives all listening ports whenever they change, so that the daemon opens them in the host's firewall.
  std::function<void(std::set<uint16_t>)> on_listening;
  void stop();
  // Call it after stop() to wait for all coroutines.
  auto join() { return scope_.join(); }

 private:
  void listen_in_tunnel(uint16_t port);
  Task<void> accept_loop(std::shared_ptr<AsyncFd> listener);
  Task<void> serve_connection(Fd fd, std::string address);
  Task<void> run_connection(std::shared_ptr<H2Connection> connection, int socket);
  Result<Fd> dial_self();
  void abort_dial(const std::string& address);
  Task<void> serve_call(std::shared_ptr<H2Connection> connection, std::shared_ptr<H2Stream> stream,
                        Peer peer);
  struct DialAttempt {
    Event finished;
    std::optional<Result<std::shared_ptr<H2Connection>>> result;
  };
  Task<Result<std::shared_ptr<H2Connection>>> connection_to(std::string address, Duration timeout);
  Task<void> run_dial_attempt(std::string address, std::shared_ptr<DialAttempt> result);
  Task<Result<std::shared_ptr<H2Connection>>> connect(std::string address, TlsContext context,
                                                      std::string pin);
  Task<Result<std::string>> unary(std::shared_ptr<H2Connection> connection, std::string address,
                                  std::string method, std::string request, Duration timeout);

  AsioLoop& loop_;
  TlsContext context_, anonymous_context_;
  RpcMethods methods_;
  std::map<std::string, std::shared_ptr<H2Connection>> connections_;
  std::map<std::string, std::shared_ptr<DialAttempt>> connecting_;  // By address.
  std::list<std::weak_ptr<H2Connection>> accepted_;
  std::multimap<std::string, H2Connection*> open_by_ip_;  // Each running connection, under both of its ends.
  std::string local_address_;
  std::shared_ptr<const Roster> roster_;
  const std::function<bool()> accepts_expired_ = [this] {
    return roster_ && roster_->accepts_expired_certificates();
  };
  ConnectionLimiter handshake_limiter_{1024, 256};  // Connections in the TLS handshake.
  // Members are limited per node, which has one connection to each port and briefly more after a certificate
  // change. Anonymous peers, which come to join, are limited per address.
  ConnectionLimiter member_limiter_{20000, 32}, anonymous_limiter_{256, 32};
  std::vector<std::shared_ptr<AsyncFd>> listeners_, tunnel_listeners_;
  std::string tunnel_namespace_;
  std::set<uint16_t> listening_ports_;
  Scope scope_;
};

}  // namespace panal
