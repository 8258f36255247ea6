// Wraps a socket in TLS. A thread relays data between the TLS connection and a socket pair until the daemon
// closes the connection. LATE(f) is the OpenSSL function f, which is loaded at run time (openssl_loader.h).
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <memory>
#include <thread>

#include "client/dial.h"
#include "client/openssl_loader.h"

namespace panal::client {

namespace {

using SslContextPtr = std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)>;
using SslPtr = std::unique_ptr<SSL, void (*)(SSL*)>;

// Returns the latest OpenSSL error of this thread, or "connection closed" if there is none, and clears the
// error queue.
std::string take_openssl_error() {
  char text[256] = "connection closed";
  if (const auto code = LATE(ERR_peek_last_error)()) LATE(ERR_error_string_n)(code, text, sizeof text);
  LATE(ERR_clear_error)();
  return text;
}

Result<SslContextPtr> make_context(const Address& address) {
  SslContextPtr context(LATE(SSL_CTX_new)(LATE(TLS_client_method)()), LATE(SSL_CTX_free));
  LATE(SSL_CTX_ctrl)(context.get(), SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_2_VERSION, nullptr);
  // An encrypted key fails to load instead of causing a passphrase prompt.
  LATE(SSL_CTX_set_default_passwd_cb)(context.get(), [](char*, int, int, void*) { return 0; });
  const auto config_error = [](const std::string& what) {
    return fail(Code::kInvalid, what + ": " + take_openssl_error());
  };
  if (address.ca.empty())
    LATE(SSL_CTX_set_default_verify_paths)(context.get());
  else if (LATE(SSL_CTX_load_verify_locations)(context.get(), address.ca.c_str(), nullptr) != 1)
    return config_error("could not read CA certificate \"" + address.ca + "\"");
  if (!address.certificate.empty() &&
      (LATE(SSL_CTX_use_certificate_chain_file)(context.get(), address.certificate.c_str()) != 1 ||
       LATE(SSL_CTX_use_PrivateKey_file)(context.get(), address.key.c_str(), SSL_FILETYPE_PEM) != 1))
    return config_error("could not load X509 key pair " + address.certificate + ", " + address.key);
  LATE(SSL_CTX_set_verify)(context.get(), address.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  return context;
}

// Relays data in both directions between the local socket and the non-blocking TLS connection.
class TlsRelay {
 public:
  TlsRelay(SslContextPtr context, SslPtr session, Fd socket, Fd local)
      : context_(std::move(context)),
        session_(std::move(session)),
        socket_(std::move(socket)),
        local_(std::move(local)) {}

  void run() {
    while (!remote_closed_) {
      receive();
      send();
      if (remote_closed_) break;
      // More local data is read only after the previous chunk has been sent.
      pollfd poll_fds[] = {
          {socket_.get(), static_cast<short>(POLLIN | (send_blocked_ ? POLLOUT : 0)), 0},
          {local_.get(), static_cast<short>(outgoing_.empty() && !local_closed_ ? POLLIN : 0), 0}};
      // poll() ignores a negative descriptor. It would otherwise keep reporting the hangup.
      if (local_closed_ && outgoing_.empty()) poll_fds[1].fd = -1;
      ::poll(poll_fds, 2, -1);
    }
    ::shutdown(local_.get(), SHUT_RDWR);
  }

 private:
  // Copies all data that has arrived from the daemon to the local socket. The end of the TLS connection or an
  // error on either side ends the relay.
  void receive() {
    char data[16384];
    size_t n = 0;
    while (LATE(SSL_read_ex)(session_.get(), data, sizeof data, &n) == 1)
      if (!write_all(local_.get(), {data, n})) remote_closed_ = true;
    const int ssl_error = LATE(SSL_get_error)(session_.get(), 0);
    remote_closed_ |= ssl_error != SSL_ERROR_WANT_READ && ssl_error != SSL_ERROR_WANT_WRITE;
  }

  // Sends at most one chunk from the local socket to the daemon, without blocking.
  void send() {
    if (outgoing_.empty() && !local_closed_) {
      outgoing_.resize(16384);
      const ssize_t n = ::recv(local_.get(), outgoing_.data(), outgoing_.size(), MSG_DONTWAIT);
      outgoing_.resize(n > 0 ? static_cast<size_t>(n) : 0);
      // The client has finished writing. The TLS close_notify passes this half-close on to the daemon.
      if (n == 0) {
        local_closed_ = true;
        LATE(SSL_shutdown)(session_.get());
      }
    }
    size_t n = 0;
    send_blocked_ = false;
    if (outgoing_.empty()) return;
    if (LATE(SSL_write_ex)(session_.get(), outgoing_.data(), outgoing_.size(), &n) == 1)
      outgoing_.erase(0, n);
    else
      send_blocked_ = LATE(SSL_get_error)(session_.get(), 0) == SSL_ERROR_WANT_WRITE;
  }

  SslContextPtr context_;
  SslPtr session_;
  Fd socket_, local_;
  std::string outgoing_;
  bool local_closed_ = false, remote_closed_ = false, send_blocked_ = false;
};

}  // namespace

Result<Fd> start_tls(Fd socket, const Address& address, const std::string& server_name) {
  TRY(SslContextPtr context, make_context(address));
  SslPtr session(LATE(SSL_new)(context.get()), LATE(SSL_free));
  // If the name is not an IP address, it is verified as a host name and also sent as SNI.
  if (LATE(X509_VERIFY_PARAM_set1_ip_asc)(LATE(SSL_get0_param)(session.get()), server_name.c_str()) != 1) {
    LATE(X509_VERIFY_PARAM_set1_host)(LATE(SSL_get0_param)(session.get()), server_name.c_str(), 0);
    LATE(SSL_ctrl)(session.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                   const_cast<char*>(server_name.c_str()));
  }
  // The relay sends whatever part of its buffer fits, and may retry a write from a different address.
  constexpr long kMode = SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER;
  LATE(SSL_ctrl)(session.get(), SSL_CTRL_MODE, kMode, nullptr);
  LATE(ERR_clear_error)();
  LATE(SSL_set_fd)(session.get(), socket.get());
  if (LATE(SSL_connect)(session.get()) != 1)
    return fail(Code::kUnavailable, "TLS handshake with " + server_name + " failed: " + take_openssl_error());
  ::fcntl(socket.get(), F_SETFL, O_NONBLOCK);
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(sys_error(errno, "socketpair"));
  auto relay =
      std::make_shared<TlsRelay>(std::move(context), std::move(session), std::move(socket), Fd(ends[1]));
  std::thread([relay] { relay->run(); }).detach();
  return Fd(ends[0]);
}

}  // namespace panal::client
