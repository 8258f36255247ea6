// What an instruction of one stage sees: the current image, the variables in scope and the sources that
// --from may name. RUN, COPY and the other steps work through this class.
#pragma once
#include "builder/stage_image.h"

namespace panal {

// The origin of the files for COPY, ADD or a mount.
struct StepSource {
  std::optional<BuildContext> directory;
  std::string image_id;  // used if there is no directory; "" is an empty scratch stage
};

class StageState {
 public:
  StageState(const StageDeps& deps, size_t index);

  const StageDeps& deps() const { return deps_; }
  size_t index() const { return index_; }
  StageImage& image() { return image_; }
  const ContainerConfig& config() const { return image_.draft().config; }
  StageArguments& arguments() { return arguments_; }

  Variables variables() const;
  Result<std::string> expand(const std::string& word) const;
  // Makes a path absolute, relative to the working directory, and cleans it.
  std::string absolute_path(const std::string& path) const;

  // Resolves a --from value: a named context, an earlier stage or an image. "" is the main context.
  Task<Result<StepSource>> resolve_source(std::string from);
  ProgressCallback progress() const;

 private:
  Task<Result<std::string>> stage_image(size_t stage, std::string name);

  const StageDeps& deps_;
  size_t index_;
  StageImage image_;
  StageArguments arguments_;
};

}  // namespace panal
