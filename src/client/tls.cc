// TLS behind a descriptor: a thread carries between the two until both sides have ended.
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <memory>
#include <thread>

#include "client/dial.h"
#include "client/openssl_loader.h"

namespace panal::cli {

namespace {

using Context = std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)>;
using Session = std::unique_ptr<SSL, void (*)(SSL*)>;

std::string last_error() {
  char text[256] = "connection closed";
  if (const auto code = LATE(ERR_peek_last_error)()) LATE(ERR_error_string_n)(code, text, sizeof text);
  LATE(ERR_clear_error)();
  return text;
}

Result<Context> make_context(const Address& address) {
  Context context(LATE(SSL_CTX_new)(LATE(TLS_client_method)()), LATE(SSL_CTX_free));
  LATE(SSL_CTX_ctrl)(context.get(), SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_2_VERSION, nullptr);
  LATE(SSL_CTX_set_default_passwd_cb)(context.get(), [](char*, int, int, void*) { return 0; });
  const auto broken = [](const std::string& what) {
    return fail(Code::kInvalid, what + ": " + last_error());
  };
  if (address.ca.empty())
    LATE(SSL_CTX_set_default_verify_paths)(context.get());
  else if (LATE(SSL_CTX_load_verify_locations)(context.get(), address.ca.c_str(), nullptr) != 1)
    return broken("could not read CA certificate \"" + address.ca + "\"");
  if (!address.certificate.empty() &&
      (LATE(SSL_CTX_use_certificate_chain_file)(context.get(), address.certificate.c_str()) != 1 ||
       LATE(SSL_CTX_use_PrivateKey_file)(context.get(), address.key.c_str(), SSL_FILETYPE_PEM) != 1))
    return broken("could not load X509 key pair " + address.certificate + ", " + address.key);
  LATE(SSL_CTX_set_verify)(context.get(), address.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  return context;
}

/// Between our end of a pair of sockets and the session, one direction at a time, never waiting in either.
class Carrier {
 public:
  Carrier(Context context, Session session, Fd plain, Fd inner)
      : context_(std::move(context)),
        session_(std::move(session)),
        plain_(std::move(plain)),
        inner_(std::move(inner)) {}

  void run() {
    while (!down_done_) {
      receive();
      send();
      if (down_done_) break;
      pollfd waits[] = {{plain_.get(), static_cast<short>(POLLIN | (send_waits_ ? POLLOUT : 0)), 0},
                        {inner_.get(), static_cast<short>(up_.empty() && !up_done_ ? POLLIN : 0), 0}};
      if (up_done_ && up_.empty()) waits[1].fd = -1;
      ::poll(waits, 2, -1);
    }
    ::shutdown(inner_.get(), SHUT_RDWR);
  }

 private:
  void receive() {
    char data[16384];
    size_t n = 0;
    while (LATE(SSL_read_ex)(session_.get(), data, sizeof data, &n) == 1)
      if (!write_all(inner_.get(), {data, n})) down_done_ = true;
    const int why = LATE(SSL_get_error)(session_.get(), 0);
    down_done_ |= why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE;
  }

  void send() {
    if (up_.empty() && !up_done_) {
      up_.resize(16384);
      const ssize_t n = ::recv(inner_.get(), up_.data(), up_.size(), MSG_DONTWAIT);
      up_.resize(n > 0 ? static_cast<size_t>(n) : 0);
      if (n == 0) {
        up_done_ = true;
        LATE(SSL_shutdown)(session_.get());
      }
    }
    size_t n = 0;
    send_waits_ = false;
    if (up_.empty()) return;
    if (LATE(SSL_write_ex)(session_.get(), up_.data(), up_.size(), &n) == 1)
      up_.erase(0, n);
    else
      send_waits_ = LATE(SSL_get_error)(session_.get(), 0) == SSL_ERROR_WANT_WRITE;
  }

  Context context_;
  Session session_;
  Fd plain_, inner_;
  std::string up_;
  bool up_done_ = false, down_done_ = false, send_waits_ = false;
};

}  // namespace

Result<Fd> secure(Fd plain, const Address& address, const std::string& name) {
  TRY(Context context, make_context(address));
  Session session(LATE(SSL_new)(context.get()), LATE(SSL_free));
  if (LATE(X509_VERIFY_PARAM_set1_ip_asc)(LATE(SSL_get0_param)(session.get()), name.c_str()) != 1) {
    LATE(X509_VERIFY_PARAM_set1_host)(LATE(SSL_get0_param)(session.get()), name.c_str(), 0);
    LATE(SSL_ctrl)(session.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                   const_cast<char*>(name.c_str()));
  }
  constexpr long kMode = SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER;
  LATE(SSL_ctrl)(session.get(), SSL_CTRL_MODE, kMode, nullptr);
  LATE(ERR_clear_error)();
  LATE(SSL_set_fd)(session.get(), plain.get());
  if (LATE(SSL_connect)(session.get()) != 1)
    return fail(Code::kUnavailable, "TLS handshake with " + name + " failed: " + last_error());
  ::fcntl(plain.get(), F_SETFL, O_NONBLOCK);
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(sys_error(errno, "socketpair"));
  auto carrier =
      std::make_shared<Carrier>(std::move(context), std::move(session), std::move(plain), Fd(ends[1]));
  std::thread([carrier] { carrier->run(); }).detach();
  return Fd(ends[0]);
}

}  // namespace panal::cli
