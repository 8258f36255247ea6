// A Redis connection that reconnects automatically. A command whose response is lost is sent again, so
// callers must tolerate commands that run twice.
#pragma once
#include <hiredis/hiredis.h>

#include <memory>
#include <string>
#include <vector>

namespace pipeline {

using Arguments = std::vector<std::string>;
using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

// Returns true after SIGTERM or SIGINT.
bool is_stop_requested();
void install_stop_handler();

class Redis {
 public:
  // Reads the address from REDIS=HOST:PORT. The default is redis:6379.
  Redis();
  ~Redis();
  Redis(const Redis&) = delete;
  Redis& operator=(const Redis&) = delete;

  // Retries for one minute, then exits the process so that the restart policy takes over.
  Reply command(const Arguments& args);
  // Returns "" if the reply is not a string.
  std::string text(const Arguments& args);
  long long number(const Arguments& args);
  std::vector<std::string> list(const Arguments& args);

 private:
  bool connect();

  std::string host_;
  int port_ = 6379;
  redisContext* context_ = nullptr;
};

}  // namespace pipeline
