#include "cli/compose/operations/context.h"

#include <algorithm>
#include <cstdio>
#include <thread>

namespace panal::compose {

void Context::report(const std::string& kind, const std::string& name, const std::string& status) const {
  if (progress == ProgressMode::kQuiet) return;
  const OutputLock output_lock;
  if (progress == ProgressMode::kJson) {
    JsonObject event{{"id", kind + " " + name}, {"status", status}};
    if (dry_run) event["dry-run"] = true;
    std::fprintf(stderr, "%s\n", dump(event).c_str());
    return;
  }
  std::fprintf(stderr, " %s%s %s  %s\n", dry_run ? "DRY-RUN MODE - " : "", kind.c_str(), name.c_str(),
               status.c_str());
}

void Context::report_layer(const std::string& image, const std::string& layer,
                           const std::string& status) const {
  if (progress != ProgressMode::kJson) return;
  const OutputLock output_lock;
  std::fprintf(stderr, "%s\n",
               dump(JsonObject{{"id", layer}, {"parent_id", "Image " + image}, {"text", status}}).c_str());
}

Result<> for_each_parallel(const Context& ctx, const std::vector<ProjectContainer>& containers,
                           const ContainerAction& action) {
  std::vector<Result<>> results(containers.size());
  const size_t batch_size = ctx.max_parallel ? ctx.max_parallel : containers.size();
  for (size_t begin = 0; begin < containers.size(); begin += batch_size) {
    // The threads are joined when this vector is destroyed, before the next batch starts.
    std::vector<std::jthread> threads;
    for (size_t i = begin; i < std::min(containers.size(), begin + batch_size); ++i)
      threads.emplace_back([&, i] { results[i] = action(containers[i]); });
  }
  for (Result<>& result : results) TRYV(std::move(result));
  return {};
}

Result<> ignore_not_found(Result<> result) {
  return !result && result.error().code == Code::kNotFound ? Result<>() : result;
}

}  // namespace panal::compose
