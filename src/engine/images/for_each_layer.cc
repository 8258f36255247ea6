#include "engine/images/for_each_layer.h"

#include <map>

namespace panal {

Task<Result<>> for_each_layer(size_t layer_count, LayerWork work) {
  size_t next_index = 0;
  std::map<size_t, Error> errors;  // by layer index
  const auto run_worker = [&]() -> Task<void> {
    while (next_index < layer_count && errors.empty()) {
      const size_t index = next_index++;
      const Result<> result = co_await work(index);
      if (!result) errors.emplace(index, result.error());
    }
  };

  Scope workers;
  for (size_t i = 0; i < kMaxConcurrentLayers; ++i) workers.spawn(run_worker());
  co_await workers.join();
  if (!errors.empty()) co_return fail(errors.begin()->second);
  co_return Result<>{};
}

}  // namespace panal
