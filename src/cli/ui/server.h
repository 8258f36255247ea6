// The page's server: on this machine's loopback, for one user, as long as `panal ui` runs.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "cli/ui/authenticator.h"
#include "cli/ui/lab_handler.h"
#include "cli/ui/stack_handler.h"
#include "client/dial.h"
#include "sys/http/server.h"

namespace panal::cli {

class UiServer {
 public:
  struct Deps {
    AsioLoop& loop;
    Address daemon;
    uint16_t port = 0;                // that it listens on
    std::unique_ptr<LabHandler> lab;  // null: there is none
    std::unique_ptr<StackHandler> stacks;
    std::string config_dir;                         // the user's folder, with the logins at registries
    std::function<void(const std::string&)> print;  // a line for the terminal
    std::function<void()> on_browser_login;         // the browser that was opened has entered
  };
  explicit UiServer(Deps deps) : deps_(std::move(deps)) {}

  Task<void> handle(HttpExchange& http);
  Authenticator& authenticator() { return authenticator_; }
  LabHandler* lab() { return deps_.lab.get(); }

 private:
  Task<void> route_authenticated(HttpExchange& http);
  Task<void> proxy_to_daemon(HttpExchange& http);
  Task<void> log_in(HttpExchange& http);
  Task<void> log_in_with_form(HttpExchange& http, const std::string& form);
  Task<void> send_file(HttpExchange& http);

  Deps deps_;
  Authenticator authenticator_;
};

}  // namespace panal::cli
