#include "daemon/web/web_listener.h"

#include <fmt/core.h>

#include "base/log.h"
#include "daemon/user_listener.h"
#include "sys/tls/openssl_login_crypto.h"

namespace panal::web {

static constexpr Duration kRenewalRetryDelay = 1h;

WebListener::WebListener(AsioLoop& loop, Api& api, ObjectStore& objects, OpenPort open_port)
    : deps_(api.deps()),
      objects_(objects),
      open_port_(std::move(open_port)),
      crypto_(make_openssl_login_crypto()),
      accounts_(deps_, objects, *crypto_),
      handler_(deps_, accounts_, std::bind_front(&Api::handle_user, &api)),
      server_(loop, std::bind_front(&WebHandler::handle, &handler_)) {
  login::add_admin_routes(api, accounts_, [this] {
    reconcile();
    return login::WebEndpoint{own_addresses(deps_), error_};
  });
}

// If a new port cannot be opened, the previous one keeps working.
Result<> WebListener::serve(const login::WebSettings& settings) {
  if (settings.certificate != certificate_) {
    TRY(TlsContext tls, make_web_context(settings.certificate, settings.key));
    server_.set_tls(std::move(tls));
    certificate_ = settings.certificate;
  }
  if (settings.port == port_) return {};
  Result<Fd> socket = listen_tcp("::", settings.port);
  // A host without IPv6 cannot bind "::".
  if (!socket) socket = listen_tcp("0.0.0.0", settings.port);
  if (!socket) return fail(socket.error());
  server_.listen(std::move(*socket));
  port_ = settings.port;
  open_port_(port_);
  log::info("serving the web UI", {{"port", port_}});
  return {};
}

void WebListener::reconcile() {
  if (is_stopped_) return;
  const auto settings = accounts_.settings();
  Result<> served;
  if (settings && settings->is_enabled) {
    served = serve(*settings);
    handler_.abort_ended_logins();
    if (objects_.is_leader() && accounts_.is_renewal_due(*settings) && renewal_.size() == 0)
      renewal_.spawn(renew_certificate());
  } else if (!certificate_.empty()) {
    server_.close();
    certificate_.clear();
    port_ = 0;
    open_port_(0);
    log::info("stopped serving the web UI");
  }

  if (!settings) served = fail(settings.error());
  const std::string error = served ? "" : "the web UI is unavailable: " + served.error().message;
  if (std::exchange(error_, error) != error && !served)
    log::warn("failed to serve the web UI", {{"error", served.error().message}});
}

Task<void> WebListener::renew_certificate() {
  const std::vector<std::string> addresses = own_addresses(deps_);
  const auto renewed = co_await accounts_.renew_certificate({addresses.begin(), addresses.end()});
  if (renewed) co_return;
  log::warn("failed to renew the certificate of the web UI", {{"error", renewed.error().message}});
  co_await deps_.loop.sleep(kRenewalRetryDelay);
}

void WebListener::stop() {
  is_stopped_ = true;
  server_.close();
}

void WebListener::add_problems(DoctorReport& report) const {
  if (error_.empty()) return;
  const std::string& node = deps_.system_info.node_name;
  Problem problem{.kind = ProblemKind::kUserPortUnavailable,
                  .message = fmt::format("On {}, {}.", node, error_),
                  .fix = "Switch it on again, which makes a new certificate.",
                  .commands = {"panal ui enable"},
                  .node = node,
                  .object = "web-ui/" + node,
                  .run_on = node};
  if (const auto settings = accounts_.settings()) {
    problem.fix = "Free the port, or choose another one for all managers.";
    problem.commands = {fmt::format("ss -ltnp sport = :{}", settings->port), "panal ui enable --port PORT"};
  }
  report.problems.push_back(std::move(problem));
}

}  // namespace panal::web
