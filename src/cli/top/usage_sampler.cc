#include <algorithm>
#include <atomic>
#include <thread>

#include "base/text.h"
#include "base/time.h"
#include "cli/container/memory.h"
#include "cli/top/view.h"

namespace panal::cli {

static constexpr size_t kMostLooks = 200, kAtOnce = 16;

Loads::Seen Loads::seen(const Json& stats, const Seen& before) {
  Seen out;
  out.used = static_cast<double>(number_at(stats, {"cpu_stats", "cpu_usage", "total_usage"})) / 1e9;
  const auto read = parse_rfc3339(text_at(stats, {"read"}));
  if (read) out.at = std::chrono::duration<double>(read->time_since_epoch()).count();
  out.load.memory = memory_used(stats);
  const bool is_growth = before.at > 0 && out.at > before.at && out.used >= before.used;
  if (is_growth) out.load.processors = (out.used - before.used) / (out.at - before.at);
  return out;
}

void Loads::look(const std::vector<std::string>& containers) {
  const size_t count = std::min(containers.size(), kMostLooks), from = turn_;
  turn_ = containers.size() > kMostLooks ? (from + count) % containers.size() : 0;
  std::vector<Json> answers(count);
  std::atomic<size_t> next = 0;
  const auto work = [&] {
    Engine engine = engine_;  // one request at a time
    for (size_t i = next++; i < count; i = next++) {
      const std::string& id = containers[(from + i) % containers.size()];
      if (auto answer = engine.get("/containers/" + url_encode(id) + "/stats?stream=0&one-shot=1"))
        answers[i] = std::move(*answer);
    }
  };
  {
    std::vector<std::jthread> threads;
    for (size_t i = 0; i < std::min(count, kAtOnce); ++i) threads.emplace_back(work);
  }
  for (size_t i = 0; i < count; ++i) {
    const std::string& id = containers[(from + i) % containers.size()];
    if (answers[i].is_object()) seen_[id] = seen(answers[i], seen_[id]);
  }
  std::erase_if(
      seen_, [&](const auto& one) { return std::ranges::find(containers, one.first) == containers.end(); });
}

Load Loads::of(const std::string& container) const {
  const auto found = seen_.find(container);
  return found == seen_.end() ? Load{} : found->second.load;
}

}  // namespace panal::cli
