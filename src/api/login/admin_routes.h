// Handles the routes with which an admin manages the web UI: /panal/web, /panal/logins and invitations.
#pragma once
#include "api/login/accounts.h"

namespace panal::login {

// How browsers reach this node.
struct WebEndpoint {
  std::vector<std::string> addresses;  // the most likely one first
  std::string error;                   // why they cannot
};

// `open_endpoint` first applies the stored settings to this node.
void add_admin_routes(Api& api, Accounts& accounts, std::function<WebEndpoint()> open_endpoint);

}  // namespace panal::login
