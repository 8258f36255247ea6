// A connection to Redis that comes back by itself. A command whose answer is lost with the connection is sent
// again, so whoever uses this must be able to bear that it is done twice.
#pragma once
#include <hiredis/hiredis.h>

#include <memory>
#include <string>
#include <vector>

namespace pipeline {

using Arguments = std::vector<std::string>;
using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

/// Set by SIGTERM and SIGINT: no new work, and no more waiting.
bool is_stop_requested();
void install_stop_handler();

class Redis {
 public:
  /// REDIS=host:port, by default redis:6379.
  Redis();
  ~Redis();
  Redis(const Redis&) = delete;
  Redis& operator=(const Redis&) = delete;

  /// Tries for a minute; then the program ends, and whoever started it starts it again.
  Reply command(const Arguments& args);
  /// Empty where there is no text.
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
