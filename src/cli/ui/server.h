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

class PageServer {
 public:
  struct Parts {
    AsioLoop& loop;
    Address engine;
    uint16_t port = 0;                       // that it listens on
    std::unique_ptr<Playground> playground;  // null: there is none
    std::unique_ptr<Stacks> stacks;
    std::string settings;                          // the user's folder, with the logins at registries
    std::function<void(const std::string&)> tell;  // a line for the terminal
    std::function<void()> on_key;                  // the browser that was opened has entered
  };
  explicit PageServer(Parts parts) : parts_(std::move(parts)) {}

  Task<void> answer(HttpExchange& http);
  Entrance& entrance() { return entrance_; }
  Playground* playground() { return parts_.playground.get(); }

 private:
  Task<void> answer_entered(HttpExchange& http);
  Task<void> ask_engine(HttpExchange& http);
  Task<void> enter(HttpExchange& http);
  Task<void> enter_by_form(HttpExchange& http, const std::string& form);
  Task<void> send_file(HttpExchange& http);

  Parts parts_;
  Entrance entrance_;
};

}  // namespace panal::cli
