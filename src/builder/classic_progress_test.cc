#include "builder/classic_progress.h"

#include <doctest/doctest.h>
#include "io/loop_test.h"

namespace panal {

// Reads to the end, as the API handler does.
static Task<void> collect_output(ClassicProgress& progress, std::string& out) {
  for (std::string text; !(text = co_await progress.next()).empty();) out += text;
  out += "end";
}

TEST_CASE("concurrent stages are reported in Dockerfile order") {
  test::ImmediateLoop loop;
  ClassicProgress progress(loop, 3, false);
  std::string out;
  Scope scope;
  scope.spawn(collect_output(progress, out));
  const auto emit = [&](size_t stage, const char* text) { scope.spawn(progress.on_output(stage, 1, text)); };
  emit(1, "b1");
  emit(0, "a1");
  CHECK(out == ClassicProgress::stream_line("a1"));
  emit(1, "b2");
  progress.on_stage_finished(1);
  emit(0, "a2");
  CHECK(out == ClassicProgress::stream_line("a1") + ClassicProgress::stream_line("a2"));
  progress.on_stage_finished(2);
  progress.on_stage_finished(0);
  CHECK(out == ClassicProgress::stream_line("a1") + ClassicProgress::stream_line("a2") +
                   ClassicProgress::stream_line("b1") + ClassicProgress::stream_line("b2") + "end");
}

TEST_CASE("buffered output is bounded, and a disconnected client blocks no stage") {
  test::ImmediateLoop loop;
  ClassicProgress progress(loop, 2, false);
  Scope scope;
  int emitted = 0;
  const auto write_output = [&]() -> Task<void> {
    for (int i = 0; i < 100; ++i) {
      co_await progress.on_output(1, 1, std::string(64 << 10, 'x'));
      ++emitted;
    }
  };
  scope.spawn(write_output());
  CHECK(emitted < 30);
  progress.abandon();
  CHECK(emitted == 100);
}

}  // namespace panal
