// Handles the routes with which an admin manages the web UI: /panal/web, /panal/logins and invitations.
#pragma once
#include "api/login/accounts.h"

namespace panal::login {

// The listener of this node.
class WebEndpoint {
 public:
  virtual ~WebEndpoint() = default;

  struct State {
    std::vector<std::string> addresses;  // the most likely one first
    std::string error;                   // why browsers cannot connect
    WallTime trusted_until;              // zero unless the host name has a valid certificate
    std::string certificate_error;       // of its last order
  };
  // Applies the stored settings to this node.
  virtual State open() = 0;
  // Fails unless the web UI can have the name. Returns the thumbprint of the ACME account.
  virtual Task<Result<std::string>> prepare_host(std::string host) = 0;
};

void add_admin_routes(Api& api, Accounts& accounts, WebEndpoint& endpoint);

}  // namespace panal::login
