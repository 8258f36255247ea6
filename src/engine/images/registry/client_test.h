// Test fixtures: a scripted registry, and an event loop that skips ahead to each timer.
#pragma once
#include <deque>

#include "base/text.h"
#include "engine/images/registry/client.h"

namespace panal {

struct FastForwardLoop final : Loop {
  MonoTime time{};
  std::deque<std::function<void()>> queue;
  MonoTime now() const override { return time; }
  WallTime wall_now() const override { return {}; }
  void post(std::function<void()> fn) override { queue.push_back(std::move(fn)); }
  TimerId call_at(MonoTime when, std::function<void()> fn) override {
    time = std::max(time, when);
    queue.push_back(std::move(fn));
    return 1;
  }
  void cancel(TimerId) override {}
  void offload(std::function<void()> work, std::function<void()> done, Lane) override {
    work();
    queue.push_back(std::move(done));
  }
};

// Responds through a callback and records every request.
struct ScriptedRegistry final : HttpClient {
  std::function<Result<HttpResponse>(const HttpClientRequest&)> respond;
  std::vector<HttpClientRequest> calls;
  Task<Result<HttpResponse>> round_trip(HttpClientRequest call) override {
    calls.push_back(call);
    co_return respond(call);
  }
  Task<std::vector<std::string>> resolve(std::string) override { co_return std::vector<std::string>{}; }
};

inline std::string authorization(const HttpClientRequest& call) {
  auto it = call.headers.find("Authorization");
  return it == call.headers.end() ? "" : it->second;
}

inline HttpResponse unauthorized(std::string challenge) {
  return {.status = 401, .headers = {{"www-authenticate", std::move(challenge)}}};
}

struct RegistryFixture {
  FastForwardLoop loop;
  ScriptedRegistry http;
  RegistryClient client{loop, http, {.registry_mirrors = {"https://mirror.test"}}};
  std::shared_ptr<CancelToken> cancel = std::make_shared<CancelToken>();
  RegistrySession session{{"https://host.test"}, "a/b", {"repository:a/b:pull"}, {}, cancel, ""};

  RegistryFixture() {
    client.sha256 = [](std::string_view text) { return "sha256:" + std::string(text); };
  }
  template <class T>
  T run(Task<T> task) {
    std::optional<T> result;
    Scope scope;
    auto store_result = [&](Task<T> t) -> Task<void> { result.emplace(co_await std::move(t)); };
    scope.spawn(store_result(std::move(task)));
    while (!loop.queue.empty()) {
      auto next = std::move(loop.queue.front());
      loop.queue.pop_front();
      next();
    }
    return std::move(*result);
  }
  Result<HttpResponse> get(const std::string& url) { return run(client.call(session, {.url = url})); }
};

}  // namespace panal
