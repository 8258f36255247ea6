// The page for others, to look only: a server of its own, which knows two routes of the engine and no more.
// It speaks plain HTTP and stands as long as `panal ui` runs.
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
  // Each is a connection to the engine. A page has one, and one more while somebody looks at a service.
  static constexpr int kMaxStreams = 200;

  struct Options {
    std::string address;   // "192.168.1.5" or "192.168.1.5:8090", as others type it
    std::string key_file;  // that keeps the key from one start to the next; empty: each has its own
  };
  static Result<std::unique_ptr<ViewerServer>> open(AsioLoop& loop, Client& engine, const Options& options);

  /// With the key: whoever has it may look.
  std::string url() const { return "http://" + access_.hosts.front() + "/#" + access_.key; }

 private:
  ViewerServer(AsioLoop& loop, Address engine, ViewerAccess access, std::string index);
  Task<void> handle(HttpExchange& http);
  Task<void> send_file(HttpExchange& http, const std::string& name);
  Task<void> stream(HttpExchange& http, const ViewerRequest& allowed);

  AsioLoop& loop_;
  const Address daemon_;
  const ViewerAccess access_;
  const std::string index_;  // index.html, marked as read-only
  int streams_ = 0;
  HttpServer http_;
};

}  // namespace panal::cli
