// Serves the web UI over HTTPS while its stored settings say so, which a worker never knows. Until then, it
// has no socket, no timer and no TLS context.
#pragma once
#include "api/login/admin_routes.h"
#include "daemon/web/web_handler.h"
#include "daemon/web/web_server.h"
#include "model/doctor_report.h"

namespace panal::web {

// Must live until the process exits.
class WebListener {
 public:
  // Opens a port in the host's firewall in place of the previous one, or none for 0.
  using OpenPort = std::function<void(uint16_t)>;
  WebListener(AsioLoop& loop, Api& api, ObjectStore& objects, OpenPort open_port);

  // Opens or closes the port, and cuts the connections of logins that have ended.
  void reconcile();
  void stop();
  void add_problems(DoctorReport& report) const;

 private:
  Result<> serve(const login::WebSettings& settings);
  Task<void> renew_certificate();

  ApiDeps& deps_;
  ObjectStore& objects_;
  const OpenPort open_port_;
  const std::unique_ptr<LoginCrypto> crypto_;
  login::Accounts accounts_;
  WebHandler handler_;
  WebServer server_;
  uint16_t port_ = 0;  // 0 while it does not listen
  std::string certificate_, error_;
  bool is_stopped_ = false;
  Scope renewal_;
};

}  // namespace panal::web
