#include "redis.h"

#include <signal.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>

#include "number.h"

namespace pipeline {

using namespace std::chrono_literals;

constexpr auto kReconnectTimeout = 60s;
constexpr timeval kConnectTimeout = {2, 0};
constexpr timeval kResponseTimeout = {10, 0};  // longer than any command here blocks

static volatile sig_atomic_t stop_requested = 0;

bool is_stop_requested() { return stop_requested != 0; }

void install_stop_handler() {
  signal(SIGTERM, [](int) { stop_requested = 1; });
  signal(SIGINT, [](int) { stop_requested = 1; });
}

Redis::Redis() {
  const char* configured = std::getenv("REDIS");
  const std::string address = configured ? configured : "redis:6379";
  const size_t colon = address.rfind(':');
  host_ = address.substr(0, colon);
  if (colon != std::string::npos) port_ = parse_number<int>(address.substr(colon + 1)).value_or(0);
}

Redis::~Redis() {
  if (context_) redisFree(context_);
}

bool Redis::connect() {
  if (context_) return true;
  context_ = redisConnectWithTimeout(host_.c_str(), port_, kConnectTimeout);
  if (context_ && !context_->err) {
    redisSetTimeout(context_, kResponseTimeout);
    return true;
  }
  if (context_) redisFree(context_);
  context_ = nullptr;
  return false;
}

Reply Redis::command(const Arguments& args) {
  std::vector<const char*> pointers;
  std::vector<size_t> sizes;
  for (const std::string& arg : args) {
    pointers.push_back(arg.data());
    sizes.push_back(arg.size());
  }
  const auto deadline = std::chrono::steady_clock::now() + kReconnectTimeout;
  for (;;) {
    if (connect()) {
      void* response =
          redisCommandArgv(context_, static_cast<int>(args.size()), pointers.data(), sizes.data());
      Reply reply(static_cast<redisReply*>(response), freeReplyObject);
      // Redis rejects all commands while it loads its data after a start.
      const bool is_loading = reply && reply->type == REDIS_REPLY_ERROR &&
                              std::string_view(reply->str, reply->len).starts_with("LOADING");
      if (reply && !is_loading) {
        if (reply->type == REDIS_REPLY_ERROR)
          std::fprintf(stderr, "redis: %s: %s\n", args[0].c_str(), reply->str);
        return reply;
      }
      if (!reply) {
        redisFree(context_);
        context_ = nullptr;
      }
    }
    if (is_stop_requested() || std::chrono::steady_clock::now() > deadline) {
      std::fprintf(stderr, "cannot connect to Redis at %s:%d\n", host_.c_str(), port_);
      std::_Exit(1);
    }
    std::this_thread::sleep_for(200ms);
  }
}

std::string Redis::text(const Arguments& args) {
  const Reply reply = command(args);
  const bool is_text = reply->type == REDIS_REPLY_STRING || reply->type == REDIS_REPLY_STATUS;
  return is_text ? std::string(reply->str, reply->len) : "";
}

long long Redis::number(const Arguments& args) {
  const Reply reply = command(args);
  return reply->type == REDIS_REPLY_STRING ? parse_number<long long>(reply->str).value_or(0) : reply->integer;
}

std::vector<std::string> Redis::list(const Arguments& args) {
  const Reply reply = command(args);
  std::vector<std::string> out;
  if (reply->type != REDIS_REPLY_ARRAY) return out;
  for (size_t i = 0; i < reply->elements; ++i) {
    const redisReply& element = *reply->element[i];
    out.emplace_back(element.str ? std::string(element.str, element.len) : "");
  }
  return out;
}

}  // namespace pipeline
