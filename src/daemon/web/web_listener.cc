#include "daemon/web/web_listener.h"

#include <fmt/core.h>

#include "agent/http_ingress/node_ingress.h"
#include "api/http_ingress/report.h"
#include "base/log.h"
#include "sys/loop/all_addresses.h"
#include "sys/tls/openssl_login_crypto.h"

namespace panal::web {

static constexpr Duration kRenewalRetryDelay = 1h;

WebListener::WebListener(Deps deps)
    : deps_(std::move(deps)),
      api_(deps_.api.deps()),
      crypto_(make_openssl_login_crypto()),
      accounts_(api_, deps_.objects, *crypto_),
      host_certificate_(deps_.objects, deps_.ingress),
      router_(api_, accounts_, std::bind_front(&Api::handle_user, &deps_.api)),
      server_(deps_.loop, std::bind_front(&WebRouter::handle, &router_)) {
  login::add_admin_routes(deps_.api, accounts_, *this);
  deps_.ingress.find_reserved_host = [&objects = deps_.objects] {
    return objects.get<ReservedHost>().value_or(ReservedHost{}).host;
  };
}

login::WebEndpoint::State WebListener::open() {
  reconcile();
  const AcmeState acme = host_certificate_.state();
  const bool is_valid = deps_.loop.wall_now() < acme.certificate.not_after;
  return {.addresses = deps_.own_addresses(),
          .error = error_,
          .trusted_until = is_valid ? acme.certificate.not_after : WallTime{},
          .certificate_error = acme.error_cause == CertificateFailure::kNoProxy ? "" : acme.error};
}

Task<Result<std::string>> WebListener::prepare_host(std::string host) {
  CO_TRY(const IngressSettings settings, co_await deps_.ingress.settings());
  if (!settings.acme.is_enabled())
    co_return fail(Code::kConflict, "a host name needs ACME: set it up with \"panal ingress acme\" first");
  const auto conflict = [&host](const std::string& owner) {
    return fail(Code::kConflict, fmt::format("{} covers {}, and workers get its key: choose a name that no "
                                             "route or wildcard covers",
                                             owner, host));
  };
  const IngressReport report = co_await collect_ingress_report(api_);
  for (const RouteReport& route : report.routes)
    if (covers_reserved_host(route.host, host) && route.label != kReservedHostLabel)
      co_return conflict("a route of " + route.service);
  const auto covers = [&host](const std::string& name) { return covers_reserved_host(name, host); };
  for (const auto& [name, stored] : deps_.ingress.current_store().hosts()) {
    if (stored.is_routed && covers(name)) co_return conflict("the certificate " + name);
    if (std::ranges::any_of(stored.imported_names, covers)) co_return conflict("an imported certificate");
  }

  CO_TRYV(co_await deps_.ingress.internal_roots());  // This also creates the account's key.
  const CertificateIssuer* issuer = deps_.ingress.current_store().issuer();
  if (!issuer) co_return fail(Code::kUnavailable, "the ACME account is not ready: try again");
  co_return issuer->account.thumbprint;
}

Result<> WebListener::update_tls(const login::WebSettings& settings) {
  const IssuedCertificate trusted = host_certificate_.state().certificate;
  if (settings.certificate + trusted.chain == certificates_) return {};
  TRY(TlsContext tls, make_web_context(settings.certificate, settings.key));
  if (!trusted.empty()) {
    TRY(TlsContext named, make_web_context(trusted.chain, trusted.key));
    tls = select_by_server_name(settings.host, std::move(named), std::move(tls));
  }
  server_.set_tls(std::move(tls));
  certificates_ = settings.certificate + trusted.chain;
  return {};
}

Result<> WebListener::check_port(uint16_t port) const {
  if (port != port_) TRYV(listen_on_all_addresses(port));
  return {};
}

// If a new port cannot be opened, the previous one keeps working.
Result<> WebListener::serve(const login::WebSettings& settings) {
  TRYV(update_tls(settings));
  if (settings.port == port_) return {};
  TRY(Fd socket, listen_on_all_addresses(settings.port));
  server_.listen(std::move(socket));
  port_ = settings.port;
  deps_.open_port(port_);
  log::info("serving the web UI", {{"port", port_}});
  return {};
}

void WebListener::reconcile() {
  if (is_stopped_) return;
  host_certificate_.reconcile();
  if (accounts_.has_dormant_web_ui() && dormant_change_.size() == 0) dormant_change_.spawn(disable_dormant());
  // In a swarm, the nodes get the name from the leader.
  if (NodeIngress* ingress = api_.swarm.executor().ingress)
    ingress->local_certificates().set_reserved_host(
        api_.swarm.is_member() ? std::nullopt : reserved_host_source(deps_.objects.table()));

  const auto settings = accounts_.settings();
  Result<> served;
  if (settings && settings->is_enabled) {
    served = serve(*settings);
    router_.abort_ended_logins();
    if (deps_.objects.is_leader() && accounts_.is_renewal_due(*settings) && renewal_.size() == 0)
      renewal_.spawn(renew_certificate());
  } else if (!certificates_.empty()) {
    server_.close();
    certificates_.clear();
    port_ = 0;
    deps_.open_port(0);
    log::info("stopped serving the web UI");
  }

  if (!settings) served = fail(settings.error());
  const std::string error = served ? "" : "the web UI is unavailable: " + served.error().message;
  if (std::exchange(error_, error) != error && !served)
    log::warn("failed to serve the web UI", {{"error", served.error().message}});
}

Task<void> WebListener::renew_certificate() {
  const std::vector<std::string> addresses = deps_.own_addresses();
  const auto renewed = co_await accounts_.renew_certificate({addresses.begin(), addresses.end()});
  if (renewed) co_return;
  log::warn("failed to renew the certificate of the web UI", {{"error", renewed.error().message}});
  co_await deps_.loop.sleep(kRenewalRetryDelay);
}

Task<void> WebListener::disable_dormant() {
  if (const auto disabled = co_await accounts_.disable_dormant(); !disabled)
    log::warn("failed to switch off this node's own web UI", {{"error", disabled.error().message}});
  else
    log::info("switched off this node's own web UI, because it has joined a swarm");
}

void WebListener::stop() {
  is_stopped_ = true;
  host_certificate_.stop();
  server_.close();
}

void WebListener::add_problems(DoctorReport& report) const {
  if (const AcmeState acme = host_certificate_.state(); !acme.error.empty())
    report.problems.push_back(
        {.kind = ProblemKind::kRouteCertificate,
         .message = "The certificate of the web UI cannot be ordered: " + acme.error,
         .fix = "Correct the cause. Panal tries again by itself, or at once with this command.",
         .commands = {"panal ui enable"},
         .object = "web-ui"});
  if (error_.empty()) return;
  const std::string& node = api_.system_info.node_name;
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
