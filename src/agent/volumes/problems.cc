#include "agent/volumes/problems.h"

#include "base/log.h"

namespace panal {

// Returns false if the problem was known with the same message.
static bool add_problem(const VolumeContext& context, VolumeCopy& copy, const std::string& kind,
                        const std::string& message) {
  const VolumeProblem first{.kind = kind, .since = context.loop.wall_now()};
  VolumeProblem& problem = copy.primary.problems.try_emplace(kind, first).first->second;
  const bool is_new = std::exchange(problem.message, message) != message;
  context.copies.notify(copy);
  return is_new;
}

void set_outcome(const VolumeContext& context, VolumeCopy& copy, const std::string& work,
                 const Result<>& result) {
  if (result) {
    if (copy.primary.problems.erase(work) > 0) context.copies.notify(copy);
    return;
  }
  const std::string& error = result.error().message;
  if (add_problem(context, copy, work, "the last " + work + " failed: " + error))
    log::warn("a volume's " + work + " failed", {{"volume", copy.volume.name}, {"error", error}});
  context.host.emit_event(copy.volume.name, work + "-failed", {{"error", error}});
}

Task<void> limit_size(const VolumeContext& context, CopyPtr copy) {
  const auto bytes = static_cast<int64_t>(copy->volume.options.size_bytes);
  if (const auto limited = co_await context.pool.set_size_limit(copy->id(), bytes); !limited)
    add_problem(context, *copy, "size", "its size limit is not enforced: " + limited.error().message);
  else
    copy->primary.problems.erase("size");
}

}  // namespace panal
