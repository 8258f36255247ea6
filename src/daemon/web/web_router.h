// Decides what a request to the web UI's port reaches. Without a valid token, that is only the page's own
// files and the routes that lead to a token. With one, it is the API with the rights of its user.
#pragma once
#include <list>

#include "api/login/session_routes.h"

namespace panal::web {

class WebRouter {
 public:
  static constexpr size_t kMaxWebSocketsPerUser = 64;

  // This class must not know Api::handle(), which serves a request with full access.
  using HandleUser = std::function<Task<void>(HttpExchange&, Credential)>;
  WebRouter(ApiDeps& deps, login::Accounts& accounts, HandleUser handle_user)
      : loop_(deps.loop),
        accounts_(accounts),
        sessions_(deps, accounts),
        handle_user_(std::move(handle_user)) {}

  Task<void> handle(HttpExchange& http, std::function<void()> on_authenticated);
  // Cuts the requests, streams and terminals of logins that have ended.
  void abort_ended_logins();

 private:
  struct OpenRequest {
    const login::Identity* identity;
    HttpExchange* http;
    bool is_websocket;
  };
  Task<void> serve_engine(HttpExchange& http, const login::Identity& identity);
  bool has_too_many_websockets(const std::string& user) const;

  Loop& loop_;
  login::Accounts& accounts_;
  login::SessionRoutes sessions_;
  const HandleUser handle_user_;
  std::list<OpenRequest> open_requests_;
};

}  // namespace panal::web
