// Serves the web UI over HTTPS while its stored settings say so, which a worker never knows. Until then, it
// has no socket, no timer and no TLS context.
#pragma once
#include "api/login/admin_routes.h"
#include "daemon/web/host_certificate.h"
#include "daemon/web/web_router.h"
#include "daemon/web/web_server.h"
#include "model/doctor_report.h"

namespace panal::web {

// Must live until the process exits.
class WebListener final : public login::WebEndpoint {
 public:
  // Opens a port in the host's firewall in place of the previous one, or none for 0.
  using OpenPort = std::function<void(uint16_t)>;
  struct Deps {
    AsioLoop& loop;
    Api& api;
    ObjectStore& objects;
    IngressCertificates& ingress;
    OpenPort open_port;
    std::function<std::vector<std::string>()> own_addresses;
  };
  explicit WebListener(Deps deps);

  // Opens or closes the port, and cuts the connections of logins that have ended.
  void reconcile();
  void stop();
  void add_problems(DoctorReport& report) const;

  State open() override;
  Task<Result<std::string>> prepare_host(std::string host) override;

 private:
  Result<> update_tls(const login::WebSettings& settings);
  Result<> serve(const login::WebSettings& settings);
  Task<void> renew_certificate();

  const Deps deps_;
  ApiDeps& api_;
  const std::unique_ptr<LoginCrypto> crypto_;
  login::Accounts accounts_;
  HostCertificateStore host_certificate_;
  WebRouter router_;
  WebServer server_;
  uint16_t port_ = 0;         // 0 while it does not listen
  std::string certificates_;  // from which the TLS context was made
  std::string error_;
  bool is_stopped_ = false;
  Scope renewal_;
};

}  // namespace panal::web
