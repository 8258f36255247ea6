#include "recovery/storage/pipe.h"

namespace panal {

Task<Result<>> run_pipe(Loop& loop, Producer producer, Consumer consumer) {
  std::string chunk;
  std::optional<Result<>> produced, consumed;
  Event changed;
  const Sink sink = [&](std::string_view data) -> Task<Result<>> {
    (void)co_await changed.wait_until(loop, [&] { return chunk.empty() || consumed; });
    // A consumer that has succeeded does not need the rest, such as the padding of an archive.
    if (consumed) co_return *consumed;
    chunk = data;
    changed.notify(loop);
    co_return Result<>{};
  };
  const Source source = [&]() -> Task<Result<std::string>> {
    (void)co_await changed.wait_until(loop, [&] { return !chunk.empty() || produced; });
    if (chunk.empty()) CO_TRYV(Result<>(*produced));
    changed.notify(loop);
    co_return std::exchange(chunk, {});
  };
  const auto produce = [&]() -> Task<void> {
    produced = co_await producer(sink);
    changed.notify(loop);
  };

  Scope scope;
  scope.spawn(produce());
  consumed = co_await consumer(source);
  const bool has_producer_failed_first = produced && !*produced;
  changed.notify(loop);
  co_await scope.join();
  co_return has_producer_failed_first || *consumed ? *produced : *consumed;
}

}  // namespace panal
