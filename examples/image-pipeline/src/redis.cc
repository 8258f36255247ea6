#include "redis.h"

#include <signal.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>

namespace pipeline {

using namespace std::chrono_literals;

constexpr auto kPatience = 60s;
constexpr timeval kConnectTime = {2, 0};
constexpr timeval kAnswerTime = {10, 0};  // longer than any command here blocks

static volatile sig_atomic_t stop_asked = 0;

bool stop_is_asked() { return stop_asked != 0; }

void catch_stop() {
  signal(SIGTERM, [](int) { stop_asked = 1; });
  signal(SIGINT, [](int) { stop_asked = 1; });
}

Redis::Redis() {
  const char* given = std::getenv("REDIS");
  const std::string address = given ? given : "redis:6379";
  const size_t colon = address.rfind(':');
  host_ = address.substr(0, colon);
  if (colon != std::string::npos) port_ = std::atoi(address.c_str() + colon + 1);
}

Redis::~Redis() {
  if (context_) redisFree(context_);
}

bool Redis::connect() {
  if (context_) return true;
  context_ = redisConnectWithTimeout(host_.c_str(), port_, kConnectTime);
  if (context_ && !context_->err) {
    redisSetTimeout(context_, kAnswerTime);
    return true;
  }
  if (context_) redisFree(context_);
  context_ = nullptr;
  return false;
}

Reply Redis::command(const Words& words) {
  std::vector<const char*> texts;
  std::vector<size_t> sizes;
  for (const std::string& word : words) {
    texts.push_back(word.data());
    sizes.push_back(word.size());
  }
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  for (;;) {
    if (connect()) {
      void* answer = redisCommandArgv(context_, static_cast<int>(words.size()), texts.data(), sizes.data());
      Reply reply(static_cast<redisReply*>(answer), freeReplyObject);
      // While it reads its file after a start it refuses everything.
      const bool is_loading = reply && reply->type == REDIS_REPLY_ERROR &&
                              std::string_view(reply->str, reply->len).starts_with("LOADING");
      if (reply && !is_loading) {
        if (reply->type == REDIS_REPLY_ERROR)
          std::fprintf(stderr, "redis: %s: %s\n", words[0].c_str(), reply->str);
        return reply;
      }
      if (!reply) {
        redisFree(context_);
        context_ = nullptr;
      }
    }
    if (stop_is_asked() || std::chrono::steady_clock::now() > deadline) {
      std::fprintf(stderr, "cannot connect to Redis at %s:%d\n", host_.c_str(), port_);
      std::_Exit(1);
    }
    std::this_thread::sleep_for(200ms);
  }
}

std::string Redis::text(const Words& words) {
  const Reply reply = command(words);
  const bool is_text = reply->type == REDIS_REPLY_STRING || reply->type == REDIS_REPLY_STATUS;
  return is_text ? std::string(reply->str, reply->len) : "";
}

long long Redis::number(const Words& words) {
  const Reply reply = command(words);
  return reply->type == REDIS_REPLY_STRING ? std::atoll(reply->str) : reply->integer;
}

std::vector<std::string> Redis::list(const Words& words) {
  const Reply reply = command(words);
  std::vector<std::string> out;
  if (reply->type != REDIS_REPLY_ARRAY) return out;
  for (size_t i = 0; i < reply->elements; ++i) {
    const redisReply& element = *reply->element[i];
    out.emplace_back(element.str ? std::string(element.str, element.len) : "");
  }
  return out;
}

}  // namespace pipeline
