// Connects users, their web UI, the audit log and the socket that can only read to the daemon.
#pragma once
#include "api/access/user_directory.h"
#include "api/stacks/failure_recorder.h"
#include "daemon/read_socket.h"
#include "daemon/user_listener.h"
#include "daemon/web/web_listener.h"
#include "io/user_certificates.h"
#include "monitor/audit_log.h"

namespace panal {

// Must live until the process exits.
class AccessServices {
 public:
  AccessServices(AsioLoop& loop, const DaemonOptions& options, ObjectStore& objects, Api& api,
                 IngressCertificates& ingress, web::WebListener::OpenPort open_web_port);

  // Call it before any container can start.
  void restore_read_socket();
  // Call it once the users are loaded.
  void start();
  void stop();

 private:
  ApiDeps& deps_;
  UserDirectory users_;
  AuditLog audit_;
  stacks::DeploymentFailureRecorder deployment_failures_{deps_};
  const std::unique_ptr<UserCertificates> certificates_;
  UserListener listener_;
  web::WebListener web_;
  ReadSocket read_socket_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
