// The state of a build that all of its stages share. Build owns it, and it outlives the stages.
#pragma once
#include "builder/cache/mounts.h"
#include "builder/cache/step_cache.h"
#include "builder/contexts.h"
#include "builder/stage_scheduler.h"

namespace panal {

struct StageDeps {
  BuildDeps& engine;
  CacheMounts& cache_mounts;
  CopyDigestCache& copy_digests;
  const BuildRequest& request;
  BuildClient* client;  // null for a classic build
  std::shared_ptr<CancelToken> cancel;
  const Dockerfile& file;
  std::string file_name;  // for error messages
  const BuildPlan& plan;
  BuildArguments& arguments;
  BuildWorkspace& workspace;
  BaseImages& base_images;
  ContextFetcher& fetcher;
  BuildContexts& contexts;
  std::vector<CacheImage>& cache_images;  // from --cache-from
  StageScheduler& stages;
  BuildReporter& reporter;

  bool is_buildkit() const { return client != nullptr; }
};

// Returns the creation time of a step. SOURCE_DATE_EPOCH replaces the clock.
inline WallTime build_time(const BuildArguments& arguments, const Loop& loop) {
  const auto epoch = arguments.source_date_epoch();
  return epoch ? WallTime(std::chrono::seconds(*epoch)) : loop.wall_now();
}

}  // namespace panal
