// TLS over a non-blocking socket. Connections share a context, and replacing it affects only new connections.
#pragma once
#include <functional>
#include <memory>

#include "io/rpc/transport.h"
#include "sys/loop/async_fd.h"

struct ssl_ctx_st;
struct ssl_st;

namespace panal {

using TlsContext = std::shared_ptr<ssl_ctx_st>;

// Creates the TLS 1.3 context for connections between nodes, from PEM text. Clients may omit their
// certificate, but servers must have one that `ca` signed. An expired certificate is accepted if this node's
// own has expired too, or if `accepts_expired` returns true. That function must outlive the context.
Result<TlsContext> make_tls_context(const std::string& certificate, const std::string& key,
                                    const std::string& ca, const std::function<bool()>* accepts_expired);
// Creates a client context without a certificate that accepts any server. The caller must check the server's
// chain.
Result<TlsContext> make_anonymous_context();

// Creates the API server's context from files. If `ca_file` is empty, clients need no certificate. It allows
// TLS 1.2 and later, as Docker's clients require.
Result<TlsContext> make_api_context(const std::string& certificate_file, const std::string& key_file,
                                    const std::string& ca_file);
// Like make_api_context(), but from PEM text. It accepts a client's certificate that has expired.
Result<TlsContext> make_user_context(const std::string& certificate, const std::string& key,
                                     const std::string& ca);
// Like make_api_context() without a CA, but from PEM text. The chain starts with the server's certificate.
Result<TlsContext> make_web_context(const std::string& chain, const std::string& key);
// Returns a context that acts as `named` for the clients that ask for `host`. It changes `fallback`.
TlsContext select_by_server_name(std::string host, TlsContext named, TlsContext fallback);

// Creates a context for external servers, with TLS 1.2 and later. The optional `ca_file` is trusted in
// addition to the system's CAs. The error messages are those of Docker's clients.
Result<TlsContext> make_client_context(const std::string& ca_file, const std::string& certificate_file,
                                       const std::string& key_file, bool skip_verify);
// Creates a client context that accepts the same servers as HAProxy with the CAs in this PEM text.
TlsContext make_probe_context(const std::string& cas);

class TlsStream final : public Stream {
 public:
  // kWebServer responds to a plain HTTP request with an explanation.
  enum class Side { kClient, kServer, kWebServer };
  TlsStream(AsioLoop& loop, Fd fd, const TlsContext& context, Side side);
  ~TlsStream() override;

  // Sets the host name that the server's certificate must match. Call it before the handshake.
  void expect_host(const std::string& host);
  // `timeout` applies to the whole handshake.
  Task<Result<>> handshake(Duration timeout);
  Task<Result<size_t>> read(std::span<char> buffer) override;
  Task<Result<>> write(std::string_view data) override { return fd_.queue_write(write_now(data)); }
  void close_write() override;
  Task<void> wait_for_hangup() override { return fd_.wait_for_hangup(); }
  void close() override { fd_.close(); }
  int fd() const { return fd_.get(); }
  // Returns whether the peer has closed the connection. It consumes no data. A log sink checks it first,
  // because a write to a closed connection appears to succeed.
  bool has_peer_closed();
  // Sets how long a write waits for a peer that does not read, before it closes the stream. nullopt means no
  // limit.
  void set_write_timeout(std::optional<Duration> timeout) { write_timeout_ = timeout; }
  // Returns the identity in the peer's verified certificate. The fields are empty if it has none.
  Peer peer() const;
  // Returns the role in the peer's certificate without verifying it. The caller must check
  // chain_root_fingerprint().
  std::string unverified_role() const;
  // Returns the SHA-256 in hex of the last certificate in the server's chain, which is its CA. Returns an
  // empty string if that certificate has not signed the server's own.
  std::string chain_root_fingerprint() const;

 private:
  Task<Result<>> write_now(std::string_view data);

  AsioLoop& loop_;
  AsyncFd fd_;
  ssl_st* ssl_;
  TlsContext context_;
  Side side_;
  std::string host_;
  std::optional<Duration> write_timeout_ = 20s;
};

}  // namespace panal
