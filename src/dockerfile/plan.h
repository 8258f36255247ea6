// Plans a build: which stages the target needs, which stages each one depends on, and how the steps are
// numbered. A stage depends only on earlier stages, so a plan has no cycles.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "dockerfile/expand.h"
#include "dockerfile/parse.h"

namespace panal {

struct StagePlan {
  bool needed = false;
  std::string base, platform;        // expanded; `platform` is "" if not specified
  std::optional<size_t> base_stage;  // set if `base` names an earlier stage
  std::vector<size_t> dependencies;  // stage indexes, without duplicates
  int first_step = 0;                // the step number of its FROM
};

struct BuildPlan {
  std::vector<StagePlan> stages;  // one for each stage of the Dockerfile
  size_t target = 0;
  int step_count = 0;
};

enum class StageSelection {
  kNeeded,       // the target and its dependencies
  kAlsoUnnamed,  // also earlier unnamed stages, as in the classic builder
};

// `target` is a stage name or index, or "" for the last stage. `globals` resolves the variables in FROM.
Result<BuildPlan> plan_build(const Dockerfile& file, const std::string& target, const Variables& globals,
                             const SourceFile& source_file,
                             StageSelection selection = StageSelection::kNeeded);
// Returns the paths and patterns that the needed stages read from the context, or nullopt if they may read
// all of it. The builder requests only these paths from the client.
std::optional<std::vector<std::string>> context_paths(const Dockerfile& file, const BuildPlan& plan);
// Returns the names of the predefined arguments, such as BUILDPLATFORM.
const std::vector<std::string>& platform_arg_names();
// Returns the names that FROM may use: the predefined arguments and the ARGs before the first FROM.
std::vector<std::string> global_arg_names(const Dockerfile& file);
// Finds the earlier stage that FROM refers to. Only names match, so "FROM 0" is an image.
std::optional<size_t> find_base_stage(const Dockerfile& file, const std::string& base, size_t stage_index);
// Finds the stage before `stage_index` that --from refers to by name or index. Returns nullopt if it refers
// to an image, or to the current or a later stage.
std::optional<size_t> find_stage(const Dockerfile& file, const std::string& name, size_t stage_index);

}  // namespace panal
