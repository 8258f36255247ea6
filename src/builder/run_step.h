// Executes one RUN instruction. On a cache miss, the command runs in a container of the stage's image, and
// its changes become the next layer. The container is removed unless the request keeps it.
#pragma once
#include "builder/run_mounts.h"

namespace panal {

struct FailedCommand {
  std::string command;
  int exit_code = 0;
};

class RunStep {
 public:
  RunStep(StageState& stage, const Instruction& instruction)
      : stage_(stage), deps_(stage.deps()), instruction_(instruction), mounts_(stage) {}

  // Executes the instruction. Call it only once.
  Task<Result<>> execute();
  // Set if execute() failed because the command exited with a nonzero code.
  const std::optional<FailedCommand>& failed_command() const { return failed_command_; }

 private:
  Task<Result<>> execute_with_mounts(std::string network_mode);
  std::vector<std::string> command() const;
  ContainerConfig container_config(std::vector<std::string> argv, std::vector<std::string> build_args) const;
  Task<Result<int>> run_container(StageImage::Step step, ContainerConfig config, HostConfig host);
  Task<Result<int>> start_and_wait(LivePtr container);
  Task<void> forward_output(LivePtr container);

  StageState& stage_;
  const StageDeps& deps_;
  const Instruction& instruction_;
  RunMounts mounts_;
  std::optional<FailedCommand> failed_command_;
  std::string stderr_start_;  // the first bytes of standard error, to recognize an "exec format error"
};

}  // namespace panal
