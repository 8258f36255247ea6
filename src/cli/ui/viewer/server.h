// Serves the read-only view of `panal ui --show` over plain HTTP. It is separate from the UI server and
// reaches only three routes of the daemon.
#pragma once
#include <memory>
#include <string>

#include "cli/ui/viewer/policy.h"
#include "client/client.h"
#include "sys/http/server.h"

namespace panal::cli {

class ViewerServer {
 public:
  static constexpr uint16_t kDefaultPort = 7262;
  // Each stream is a connection to the daemon. A browser has one, and a second while it shows a service.
  static constexpr int kMaxStreams = 200;

  struct Options {
    std::string address;   // such as "192.168.1.5" or "192.168.1.5:8090"
    std::string key_file;  // persists the key; if empty, each run has a new key
  };
  static Result<std::unique_ptr<ViewerServer>> open(AsioLoop& loop, const client::Client& daemon,
                                                    const Options& options);

  // The URL includes the key, so anyone who has it can see the view.
  std::string url() const { return "http://" + access_.hosts.front() + "/#" + access_.key; }

 private:
  ViewerServer(AsioLoop& loop, client::Address daemon, ViewerAccess access, std::string index);
  Task<void> handle(HttpExchange& http);
  Task<void> send_file(HttpExchange& http, const std::string& name);
  Task<void> stream(HttpExchange& http, const ViewerRequest& allowed);

  AsioLoop& loop_;
  const client::Address daemon_;
  const ViewerAccess access_;
  const std::string index_;  // index.html, marked as read-only
  int streams_ = 0;
  HttpServer http_;
};

}  // namespace panal::cli
