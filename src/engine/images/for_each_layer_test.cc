#include "engine/images/for_each_layer.h"

#include <doctest/doctest.h>

#include <coroutine>
#include <optional>
#include <vector>

namespace panal {
namespace {

// Runs for_each_layer() with calls that stay suspended until the test finishes them.
class SuspendedLayers {
 public:
  explicit SuspendedLayers(size_t count) { scope_.spawn(run(count)); }

  size_t started() const { return calls_.size(); }
  const std::optional<Result<>>& result() const { return result_; }
  void finish(size_t index, Result<> result = {}) {
    next_result_ = std::move(result);
    const std::coroutine_handle<> call = calls_.at(index);
    call.resume();
  }

 private:
  struct Suspend : std::suspend_always {
    std::vector<std::coroutine_handle<>>& calls;
    void await_suspend(std::coroutine_handle<> call) const { calls.push_back(call); }
  };

  Task<Result<>> work() {
    co_await Suspend{{}, calls_};
    co_return next_result_;
  }
  Task<void> run(size_t count) {
    result_ = co_await for_each_layer(count, [this](size_t) { return work(); });
  }

  std::vector<std::coroutine_handle<>> calls_;
  Result<> next_result_;
  std::optional<Result<>> result_;
  Scope scope_;
};

}  // namespace

TEST_CASE("for_each_layer: an image without layers succeeds") {
  const SuspendedLayers layers(0);
  REQUIRE(layers.result().has_value());
  CHECK(layers.result()->has_value());
}

TEST_CASE("for_each_layer: a layer starts when any other one finishes") {
  SuspendedLayers layers(kMaxConcurrentLayers + 1);
  CHECK(layers.started() == kMaxConcurrentLayers);
  layers.finish(1);
  CHECK(layers.started() == kMaxConcurrentLayers + 1);

  for (size_t i = 2; i <= kMaxConcurrentLayers; ++i) layers.finish(i);
  CHECK(!layers.result().has_value());
  layers.finish(0);
  REQUIRE(layers.result().has_value());
  CHECK(layers.result()->has_value());
}

TEST_CASE("for_each_layer: a failure starts no further layer, and the lowest error is returned") {
  SuspendedLayers layers(kMaxConcurrentLayers + 1);
  layers.finish(1, fail(Code::kInternal, "second layer"));
  for (size_t i = 2; i < kMaxConcurrentLayers; ++i) layers.finish(i);
  CHECK(layers.started() == kMaxConcurrentLayers);
  CHECK(!layers.result().has_value());

  layers.finish(0, fail(Code::kInvalid, "first layer"));
  REQUIRE(layers.result().has_value());
  REQUIRE(!layers.result()->has_value());
  CHECK(layers.result()->error().message == "first layer");
}

}  // namespace panal
