// The page for others, to look only: a server of its own, which knows two routes of the engine and no more.
// It speaks plain HTTP and stands as long as `panal ui` runs.
#pragma once
#include <memory>
#include <string>

#include "cli/ui/viewer/policy.h"
#include "client/client.h"
#include "sys/http/server.h"

namespace panal::cli {

class Viewers {
 public:
  static constexpr uint16_t kPort = 7262;
  // Each is a connection to the engine. A page has one, and one more while somebody looks at a service.
  static constexpr int kMostStreams = 200;

  struct Wish {
    std::string place;     // "192.168.1.5" or "192.168.1.5:8090", as others type it
    std::string key_file;  // that keeps the key from one start to the next; empty: each has its own
  };
  static Result<std::unique_ptr<Viewers>> open(AsioLoop& loop, Engine& engine, const Wish& wish);

  /// With the key: whoever has it may look.
  std::string address() const { return "http://" + door_.hosts.front() + "/#" + door_.key; }

 private:
  Viewers(AsioLoop& loop, Address engine, ViewersDoor door, std::string index);
  Task<void> answer(HttpExchange& http);
  Task<void> send_file(HttpExchange& http, const std::string& name);
  Task<void> stream(HttpExchange& http, const ViewersWish& wish);

  AsioLoop& loop_;
  const Address engine_;
  const ViewersDoor door_;
  const std::string index_;  // index.html, marked as read-only
  int streams_ = 0;
  HttpServer http_;
};

}  // namespace panal::cli
