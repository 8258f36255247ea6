#include "sys/tls/tls_stream.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <array>

#include "base/fd.h"
#include "base/text.h"
#include "io/dial_error.h"
#include "sys/tls/openssl_objects.h"

namespace panal {

using openssl::name_part;

// Describes OpenSSL's latest error, and clears its error queue. An empty queue is reported as a closed
// connection.
static Error tls_error(const char* what) {
  char text[256] = "connection closed";
  if (const auto code = ERR_peek_last_error()) ERR_error_string_n(code, text, sizeof text);
  ERR_clear_error();
  return {Code::kUnavailable, std::string(what) + ": " + text};
}

static constexpr unsigned char kAlpn[] = {2, 'h', '2'};

static TlsContext new_tls_context(int min_version) {
  TlsContext context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* c = context.get();
  SSL_CTX_set_min_proto_version(c, min_version);
  SSL_CTX_set_mode(
      c, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  // Never prompt for a passphrase.
  SSL_CTX_set_default_passwd_cb(c, [](char*, int, int, void*) { return 0; });
  return context;
}

// Returns a context with the settings that all connections between nodes share: TLS 1.3 and HTTP/2.
static TlsContext new_node_context() {
  TlsContext context = new_tls_context(TLS1_3_VERSION);
  SSL_CTX_set_read_ahead(context.get(), 1);  // Read a record's header and body in one call.
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_alpn_protos(context.get(), kAlpn, sizeof kAlpn);
  SSL_CTX_set_alpn_select_cb(
      context.get(),
      [](SSL*, const unsigned char** out, unsigned char* size, const unsigned char* in, unsigned length,
         void*) {
        return SSL_select_next_proto(const_cast<unsigned char**>(out), size, kAlpn, sizeof kAlpn, in,
                                     length) == OPENSSL_NPN_NEGOTIATED
                   ? SSL_TLSEXT_ERR_OK
                   : SSL_TLSEXT_ERR_ALERT_FATAL;
      },
      nullptr);
  return context;
}

static bool is_expired(const X509* certificate) {
  return certificate && X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0;
}

// Relaxes the check of the validity period. A certificate that is not valid yet only indicates clock skew,
// because the swarm's CA signed it. An expired one is accepted if this node's own has expired too: otherwise
// a swarm that was powered off for a long time could never elect the leader that renews certificates. A
// manager without a leader also accepts it; see Roster::accepts_expired_certificates().
static int verify_validity_period(int is_valid, X509_STORE_CTX* store) {
  if (is_valid) return is_valid;
  const int error = X509_STORE_CTX_get_error(store);
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto* accepts_expired =
      static_cast<const std::function<bool()>*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
  const bool is_accepted =
      error == X509_V_ERR_CERT_HAS_EXPIRED &&
      (is_expired(SSL_get_certificate(ssl)) || (accepts_expired && (*accepts_expired)()));
  if (error != X509_V_ERR_CERT_NOT_YET_VALID && !is_accepted) return is_valid;
  X509_STORE_CTX_set_error(store, X509_V_OK);
  return 1;
}

Result<TlsContext> make_tls_context(const std::string& certificate, const std::string& key,
                                    const std::string& ca, const std::function<bool()>* accepts_expired) {
  TlsContext context = new_node_context();
  SSL_CTX_set_app_data(context.get(), const_cast<std::function<bool()>*>(accepts_expired));
  const auto leaf = openssl::read_certificate(certificate);
  const auto secret = openssl::read_private_key(key);
  if (!leaf || !secret || SSL_CTX_use_certificate(context.get(), leaf.get()) != 1 ||
      SSL_CTX_use_PrivateKey(context.get(), secret.get()) != 1)
    return std::unexpected(tls_error("node certificate"));
  // A user-supplied CA may be an intermediate, which is trusted without its root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  // There are several CAs during a root rotation.
  const auto roots = openssl::memory_bio(ca);
  int count = 0;
  while (const openssl::Cert root{PEM_read_bio_X509(roots.get(), nullptr, nullptr, nullptr)}) {
    ++count;
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), root.get());
    // The CA that signed this node's certificate is sent in the handshake, so that a joining node can check
    // it against the fingerprint in its join token.
    if (X509_verify(leaf.get(), X509_get0_pubkey(root.get())) == 1)
      SSL_CTX_add1_chain_cert(context.get(), root.get());
  }
  ERR_clear_error();
  if (count == 0) return fail(Code::kInvalid, "node certificate: no trusted CA is configured");
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, verify_validity_period);
  static constexpr unsigned char kId[] = "panal";
  SSL_CTX_set_session_id_context(context.get(), kId, sizeof kId);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context.get(), 0);
  return context;
}

Result<TlsContext> make_anonymous_context() {
  TlsContext context = new_node_context();
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_NONE, nullptr);
  return context;
}

static TlsContext new_api_context() {
  TlsContext context = new_tls_context(TLS1_2_VERSION);
  SSL_CTX* c = context.get();
  SSL_CTX_set_options(c, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(c, 0);
  // ALPN selects only HTTP/1.1. For a client that does not offer it, the handshake continues without ALPN.
  static constexpr unsigned char kHttp[] = "\x08http/1.1";
  SSL_CTX_set_alpn_select_cb(
      c,
      [](SSL*, const unsigned char** out, unsigned char* size, const unsigned char* in, unsigned length,
         void*) {
        return SSL_select_next_proto(const_cast<unsigned char**>(out), size, kHttp, sizeof kHttp - 1, in,
                                     length) == OPENSSL_NPN_NEGOTIATED
                   ? SSL_TLSEXT_ERR_OK
                   : SSL_TLSEXT_ERR_NOACK;
      },
      nullptr);
  ERR_clear_error();
  return context;
}

Result<TlsContext> make_web_context(const std::string& chain, const std::string& key) {
  TlsContext context = new_api_context();
  const auto pem = openssl::memory_bio(chain);
  const openssl::Cert leaf{PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr)};
  const auto secret = openssl::read_private_key(key);
  if (!leaf || !secret || SSL_CTX_use_certificate(context.get(), leaf.get()) != 1 ||
      SSL_CTX_use_PrivateKey(context.get(), secret.get()) != 1)
    return std::unexpected(tls_error("the certificate for users"));
  while (const openssl::Cert issuer{PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr)})
    SSL_CTX_add1_chain_cert(context.get(), issuer.get());
  ERR_clear_error();
  return context;
}

TlsContext select_by_server_name(std::string host, TlsContext named, TlsContext fallback) {
  struct Choice {
    std::string host;
    TlsContext named, fallback;
  };
  const auto choice = std::make_shared<Choice>(std::move(host), std::move(named), std::move(fallback));
  int (*const select)(SSL*, int*, void*) = [](SSL* ssl, int*, void* argument) {
    const auto& among = *static_cast<const Choice*>(argument);
    const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    if (name && lower(name) == among.host) SSL_set_SSL_CTX(ssl, among.named.get());
    return SSL_TLSEXT_ERR_OK;
  };
  SSL_CTX_set_tlsext_servername_callback(choice->fallback.get(), select);
  SSL_CTX_set_tlsext_servername_arg(choice->fallback.get(), choice.get());
  return {choice, choice->fallback.get()};
}

Result<TlsContext> make_user_context(const std::string& certificate, const std::string& key,
                                     const std::string& ca) {
  TRY(TlsContext context, make_web_context(certificate, key));
  SSL_CTX* c = context.get();
  const auto root = openssl::read_certificate(ca);
  if (!root || X509_STORE_add_cert(SSL_CTX_get_cert_store(c), root.get()) != 1)
    return std::unexpected(tls_error("the certificate for users"));
  // The API checks the expiry with each request, and can name it in its response.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(c), X509_V_FLAG_NO_CHECK_TIME);
  SSL_CTX_set_verify(c, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return context;
}

Result<TlsContext> make_api_context(const std::string& certificate, const std::string& key,
                                    const std::string& ca) {
  // The files are read first so that an unreadable one is reported with the system's error message.
  for (const auto& path : {certificate, key, ca})
    if (!path.empty()) TRYV(read_file(path, 1 << 20));
  TlsContext context = new_api_context();
  SSL_CTX* c = context.get();
  if (SSL_CTX_use_certificate_chain_file(c, certificate.c_str()) != 1)
    return std::unexpected(tls_error(("TLS certificate " + certificate).c_str()));
  if (SSL_CTX_use_PrivateKey_file(c, key.c_str(), SSL_FILETYPE_PEM) != 1 || SSL_CTX_check_private_key(c) != 1)
    return std::unexpected(tls_error(("TLS key " + key).c_str()));
  if (ca.empty()) return context;
  STACK_OF(X509_NAME)* names = SSL_load_client_CA_file(ca.c_str());
  if (!names || SSL_CTX_load_verify_locations(c, ca.c_str(), nullptr) != 1)
    return std::unexpected(tls_error(("TLS CA certificate " + ca).c_str()));
  SSL_CTX_set_client_CA_list(c, names);
  SSL_CTX_set_verify(c, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return context;
}

Result<TlsContext> make_client_context(const std::string& ca, const std::string& certificate,
                                       const std::string& key, bool skip_verify) {
  TlsContext context = new_tls_context(TLS1_2_VERSION);
  SSL_CTX* c = context.get();
  SSL_CTX_set_verify(c, skip_verify ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, nullptr);
  ERR_clear_error();
  (void)SSL_CTX_set_default_verify_paths(c);
  // If the file cannot be read, this reports the system's error instead of OpenSSL's.
  const auto failed = [](const std::string& what, const std::string& file) {
    if (auto readable = read_file(file, 1 << 20); !readable) return fail(wrap(what, readable.error()));
    return std::unexpected(tls_error(what.c_str()));
  };
  if (!ca.empty() && SSL_CTX_load_verify_locations(c, ca.c_str(), nullptr) != 1)
    return failed("could not read CA certificate \"" + ca + "\"", ca);
  if (!certificate.empty() && SSL_CTX_use_certificate_chain_file(c, certificate.c_str()) != 1)
    return failed("could not load X509 key pair", certificate);
  if (!key.empty() && (SSL_CTX_use_PrivateKey_file(c, key.c_str(), SSL_FILETYPE_PEM) != 1 ||
                       SSL_CTX_check_private_key(c) != 1))
    return failed("could not load X509 key pair", key);
  return context;
}

TlsContext make_probe_context(const std::string& cas) {
  TlsContext context = new_tls_context(TLS1_2_VERSION);
  const auto pem = openssl::memory_bio(cas);
  while (const openssl::Cert ca{PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr)})
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), ca.get());
  ERR_clear_error();
  // HAProxy accepts the common name even if the certificate has alternative names.
  X509_VERIFY_PARAM_set_hostflags(SSL_CTX_get0_param(context.get()), X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  return context;
}

TlsStream::TlsStream(AsioLoop& loop, Fd fd, const TlsContext& context, Side side)
    : loop_(loop), fd_(loop, std::move(fd)), ssl_(SSL_new(context.get())), context_(context), side_(side) {
  SSL_set_fd(ssl_, fd_.get());
  if (side == Side::kClient)
    SSL_set_connect_state(ssl_);
  else
    SSL_set_accept_state(ssl_);
}
TlsStream::~TlsStream() { SSL_free(ssl_); }

void TlsStream::expect_host(const std::string& host) {
  host_ = host;
  X509_VERIFY_PARAM* parameters = SSL_get0_param(ssl_);
  // A host that is not an IP address is a name, which is also sent with SNI.
  if (X509_VERIFY_PARAM_set1_ip_asc(parameters, host.c_str()) != 1) {
    X509_VERIFY_PARAM_set1_host(parameters, host.c_str(), 0);
    SSL_set_tlsext_host_name(ssl_, host.c_str());
  }
  ERR_clear_error();
}

bool TlsStream::has_peer_closed() {
  char next;
  ERR_clear_error();
  const int status = SSL_peek(ssl_, &next, 1);
  return status <= 0 && SSL_get_error(ssl_, status) != SSL_ERROR_WANT_READ;
}

// Returns Docker's error message for a rejected certificate.
static std::string verification_error(long verify_result, const std::string& host) {
  std::string reason = "certificate signed by unknown authority";
  if (verify_result == X509_V_ERR_HOSTNAME_MISMATCH || verify_result == X509_V_ERR_IP_ADDRESS_MISMATCH)
    reason = "certificate is not valid for " + host;
  else if (verify_result == X509_V_ERR_CERT_HAS_EXPIRED || verify_result == X509_V_ERR_CERT_NOT_YET_VALID)
    reason = "certificate has expired or is not yet valid";
  return "tls: failed to verify certificate: x509: " + reason;
}

// Returns kOlderSwarmCa or kNewerSwarmCa if they apply to a client's failed handshake, or else null. Each
// node sends its CA after its own certificate. Nothing in the server's chain is verified, so the result only
// serves for a message.
static const ErrorReason* find_swarm_ca_mismatch(SSL* ssl) {
  const long result = SSL_get_verify_result(ssl);
  STACK_OF(X509)* presented = SSL_get_peer_cert_chain(ssl);
  STACK_OF(X509)* own_roots = nullptr;
  SSL_get0_chain_certs(ssl, static_cast<void*>(&own_roots));
  X509* own = SSL_get_certificate(ssl);
  if (result == X509_V_OK || result == X509_V_ERR_CERT_HAS_EXPIRED || !own || sk_X509_num(presented) < 2 ||
      sk_X509_num(own_roots) < 1)
    return nullptr;

  X509* server = sk_X509_value(presented, 0);
  if (name_part(server, NID_organizationalUnitName) != "swarm-manager" ||
      name_part(server, NID_organizationName) != name_part(own, NID_organizationName))
    return nullptr;
  const int order = ASN1_TIME_compare(X509_get0_notBefore(sk_X509_value(presented, 1)),
                                      X509_get0_notBefore(sk_X509_value(own_roots, 0)));
  return order > 0 ? &kNewerSwarmCa : &kOlderSwarmCa;
}

// Reads and discards pending input, and returns false if the connection has ended. As a plain function, it
// keeps its buffer out of the coroutine frames that live as long as a connection.
static bool discard_input(int fd) {
  std::array<char, 4096> discarded{};
  const ssize_t size = ::recv(fd, discarded.data(), discarded.size(), MSG_DONTWAIT);
  return size > 0 || (size < 0 && errno == EAGAIN);
}

// After a failed handshake, discards input for up to a second until the client closes the connection. Data
// that arrives at a closed socket resets the connection, and the client then reports the reset instead of the
// reason for its rejection.
static Task<void> wait_for_peer_to_close(Loop& loop, AsyncFd& fd) {
  ::shutdown(fd.get(), SHUT_WR);
  const MonoTime deadline = loop.now() + 1s;
  for (Duration left = 1s; left > 0s && !fd.is_closed(); left = deadline - loop.now()) {
    if (!discard_input(fd.get())) break;
    co_await fd.readable(left);
  }
}

// Frees the CA certificates that a client sent, which take several kilobytes each and are needed only for
// the verification. On a server, this chain does not include the client's own certificate.
static void free_client_chain(SSL* ssl) {
  STACK_OF(X509)* chain = SSL_get_peer_cert_chain(ssl);
  while (chain && sk_X509_num(chain) > 0) X509_free(sk_X509_pop(chain));
}

Task<Result<>> TlsStream::handshake(Duration timeout) {
  const MonoTime deadline = loop_.now() + timeout;
  for (;;) {
    if (fd_.is_closed()) co_return fail(Code::kCancelled, "closed");
    ERR_clear_error();
    const int status = SSL_do_handshake(ssl_);
    if (status == 1) break;
    const int want = SSL_get_error(ssl_, status);
    if (const auto code = ERR_peek_error(); side_ == Side::kWebServer && ERR_GET_LIB(code) == ERR_LIB_SSL &&
                                            ERR_GET_REASON(code) == SSL_R_HTTP_REQUEST) {
      static constexpr std::string_view kPlain =
          "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
      (void)!::send(fd_.get(), kPlain.data(), kPlain.size(), MSG_NOSIGNAL);
    }
    if (want != SSL_ERROR_WANT_READ && want != SSL_ERROR_WANT_WRITE) {
      const long verify_result = SSL_get_verify_result(ssl_);
      // Only a client that called expect_host() has a host, and it reports a rejected certificate as Docker
      // does.
      if (!host_.empty() && verify_result != X509_V_OK)
        co_return fail(Code::kUnavailable, verification_error(verify_result, host_));
      Error error = tls_error("tls handshake");
      if (side_ == Side::kClient) error.reason = find_swarm_ca_mismatch(ssl_);
      if (side_ == Side::kWebServer) co_await wait_for_peer_to_close(loop_, fd_);
      co_return std::unexpected(std::move(error));
    }
    const Duration left = deadline - loop_.now();
    if (left <= 0s) co_return fail(Code::kTimeout, "tls handshake: i/o timeout");
    const auto ready =
        want == SSL_ERROR_WANT_READ ? co_await fd_.readable(left) : co_await fd_.writable(left);
    if (ready == AsyncFd::Ready::kTimeout) co_return fail(Code::kTimeout, "tls handshake: i/o timeout");
    if (ready == AsyncFd::Ready::kClosed) co_return fail(Code::kCancelled, "closed");
  }
  if (side_ == Side::kServer) free_client_chain(ssl_);
  co_return Result<>{};
}

Task<Result<size_t>> TlsStream::read(std::span<char> buffer) {
  for (;;) {
    if (fd_.is_closed()) co_return fail(Code::kCancelled, "read: closed");
    ERR_clear_error();
    size_t n = 0;
    const int status = SSL_read_ex(ssl_, buffer.data(), buffer.size(), &n);
    if (status == 1) co_return n;
    const int want = SSL_get_error(ssl_, status);
    if (want == SSL_ERROR_ZERO_RETURN) co_return size_t{0};
    if (want != SSL_ERROR_WANT_READ) co_return std::unexpected(tls_error("tls read"));
    const auto ready = co_await fd_.readable();
    if (ready != AsyncFd::Ready::kYes) co_return fail(Code::kCancelled, "read: closed");
  }
}

namespace {

// Collects a connection's records while it exists. OpenSSL alone makes a system call and a packet of each
// record, which has at most 16 KiB. The buffer is temporary, because a manager has thousands of idle
// connections.
class RecordBuffer {
 public:
  // The kernel passes this much through its network stack as one packet.
  static constexpr long kSizeBytes = 60 << 10;

  explicit RecordBuffer(SSL* ssl) : ssl_(ssl), socket_(SSL_get_wbio(ssl)), buffer_(BIO_new(BIO_f_buffer())) {
    CHECK(buffer_);
    (void)BIO_set_write_buffer_size(buffer_, kSizeBytes);  // A failure leaves a smaller buffer.
    // SSL_set0_wbio() takes over a reference to the new BIO, and drops one to the old BIO.
    SSL_up_ref(ssl_);
    BIO_up_ref(socket_);
    BIO_up_ref(buffer_);
    SSL_set0_wbio(ssl_, BIO_push(buffer_, socket_));
  }
  RecordBuffer(const RecordBuffer&) = delete;
  RecordBuffer& operator=(const RecordBuffer&) = delete;
  ~RecordBuffer() {
    SSL_set0_wbio(ssl_, socket_);
    BIO_pop(buffer_);
    BIO_free(buffer_);
    SSL_free(ssl_);
  }

 private:
  SSL* ssl_;
  BIO* socket_;
  BIO* buffer_;
};

}  // namespace

Task<Result<>> TlsStream::write_now(std::string_view data) {
  std::optional<RecordBuffer> buffer;
  if (data.size() > SSL3_RT_MAX_PLAIN_LENGTH) buffer.emplace(ssl_);
  while (!data.empty() || BIO_wpending(SSL_get_wbio(ssl_)) > 0) {
    if (fd_.is_closed()) co_return fail(Code::kCancelled, "write: closed");
    ERR_clear_error();
    BIO* const output = SSL_get_wbio(ssl_);
    size_t n = 0;
    const int status = data.empty() ? BIO_flush(output) : SSL_write_ex(ssl_, data.data(), data.size(), &n);
    if (status == 1) {
      data.remove_prefix(n);
      continue;
    }
    const bool is_socket_full =
        data.empty() ? BIO_should_retry(output) != 0 : SSL_get_error(ssl_, status) == SSL_ERROR_WANT_WRITE;
    if (!is_socket_full) co_return std::unexpected(tls_error("tls write"));
    const auto ready = co_await fd_.writable(write_timeout_);
    // No later write could follow the part that has been sent.
    if (ready == AsyncFd::Ready::kTimeout) fd_.close();
    if (ready != AsyncFd::Ready::kYes) co_return fail(Code::kUnavailable, "write: the peer is not reading");
  }
  co_return Result<>{};
}

// Tries once to send close_notify, which is lost if the socket's buffer is full. The TCP socket stays open.
void TlsStream::close_write() {
  if (fd_.is_closed() || !SSL_is_init_finished(ssl_)) return;
  ERR_clear_error();
  (void)SSL_shutdown(ssl_);  // Without close_notify, the peer would report a truncated stream.
  ERR_clear_error();
}

std::string TlsStream::unverified_role() const {
  X509* certificate = SSL_get0_peer_certificate(ssl_);
  const std::string role = certificate ? name_part(certificate, NID_organizationalUnitName) : "";
  return role.starts_with("swarm-") ? role.substr(6) : role;
}

// In a node's certificate, CN is the node ID, OU is "swarm-" plus the role, and O is the cluster ID.
Peer TlsStream::peer() const {
  X509* certificate = SSL_get0_peer_certificate(ssl_);
  if (!certificate || SSL_get_verify_result(ssl_) != X509_V_OK) return {};
  return {name_part(certificate, NID_commonName), unverified_role(),
          name_part(certificate, NID_organizationName), ""};
}

std::string TlsStream::chain_root_fingerprint() const {
  STACK_OF(X509)* chain = SSL_get_peer_cert_chain(ssl_);
  if (!chain || sk_X509_num(chain) == 0) return {};
  X509* leaf = SSL_get0_peer_certificate(ssl_);
  X509* root = sk_X509_value(chain, sk_X509_num(chain) - 1);
  // The root must have signed the leaf, whose key the peer has proved to hold. Otherwise any server could
  // present the public CA certificate.
  EVP_PKEY* key = X509_get0_pubkey(root);
  if (!leaf || !key || X509_verify(leaf, key) != 1) return {};
  return openssl::fingerprint_of(root);
}

}  // namespace panal
