// The HTTP server of `panal ui`. It serves the embedded web UI on the loopback interface, logs browsers in,
// and routes their requests to the daemon, the stack handler or the lab.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "cli/ui/http/authenticator.h"
#include "cli/ui/lab_handler.h"
#include "cli/ui/stack_handler.h"
#include "client/dial.h"
#include "sys/http/server.h"

namespace panal::cli {

class UiServer {
 public:
  struct Deps {
    AsioLoop& loop;
    client::Address daemon;
    uint16_t port = 0;                // the listening port
    std::unique_ptr<LabHandler> lab;  // null if labs are not available
    std::unique_ptr<StackHandler> stacks;
    std::string config_dir;                         // holds the registry credentials
    std::function<void(const std::string&)> print;  // prints a line to the terminal
    // Deletes the login file once the launched browser has used its key.
    std::function<void()> on_browser_login;
  };
  explicit UiServer(Deps deps) : deps_(std::move(deps)) {}

  Task<void> handle(HttpExchange& http);
  Authenticator& authenticator() { return authenticator_; }
  LabHandler* lab() { return deps_.lab.get(); }

 private:
  Task<void> route_authenticated(HttpExchange& http);
  Task<void> proxy_to_daemon(HttpExchange& http);
  // Handles POST /session, which exchanges the access code or the launcher's login key for a session token.
  Task<void> log_in(HttpExchange& http);
  Task<void> log_in_with_form(HttpExchange& http, const std::string& form);
  Task<void> send_file(HttpExchange& http);

  Deps deps_;
  Authenticator authenticator_;
};

}  // namespace panal::cli
