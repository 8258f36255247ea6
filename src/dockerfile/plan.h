// Which stages of a Dockerfile a build needs, what each of them waits for, and how the steps are counted.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "dockerfile/expand.h"
#include "dockerfile/parse.h"

namespace panal {

struct StagePlan {
  bool needed = false;
  std::string base, platform;        // expanded; platform "": none was named
  std::optional<size_t> base_stage;  // `base` is a stage before this one
  std::vector<size_t> dependencies;  // stages, each once
  int first_step = 0;                // the number of its FROM
};

struct BuildPlan {
  std::vector<StagePlan> stages;  // one for each of the Dockerfile
  size_t target = 0;
  int step_count = 0;
};

enum class StageSelection {
  kNeeded,       // those that the target depends on
  kAlsoUnnamed,  // and earlier ones without a name, which exist for their effects: the classic builder
};

/// `target`: a stage's name or number, "" for the last. `globals`: what may stand in FROM.
Result<BuildPlan> plan_build(const Dockerfile& file, const std::string& target, const Variables& globals,
                             std::string_view name, StageSelection selection = StageSelection::kNeeded);
/// What the wanted stages take from the context: paths and patterns; none when it may be all of it.
std::optional<std::vector<std::string>> context_paths(const Dockerfile& file, const BuildPlan& plan);
/// The arguments that every build has: BUILDPLATFORM and its like.
const std::vector<std::string>& platform_arg_names();
/// What FROM may name: these, and the arguments before the first FROM, with a value or without.
std::vector<std::string> global_arg_names(const Dockerfile& file);
/// The stage that FROM names, by name alone: "FROM 0" is an image.
std::optional<size_t> find_base_stage(const Dockerfile& file, const std::string& base, size_t stage_index);
/// The stage that --from names by name or number, among those before stage `at`; none: it is an image.
std::optional<size_t> find_stage(const Dockerfile& file, const std::string& name, size_t stage_index);

}  // namespace panal
