// Builds one stage: it resolves the base image, runs the base's ONBUILD triggers and then executes each
// instruction. It reports every step, and stops at the first failure.
#pragma once
#include "builder/run_step.h"
#include "builder/stage_state.h"

namespace panal {

class StageBuilder {
 public:
  StageBuilder(const StageDeps& deps, size_t index) : deps_(deps), index_(index), state_(deps, index) {}

  // Builds the stage. Call it only once.
  Task<StageResult> run();

 private:
  Task<std::optional<BuildFailure>> run_steps();
  BuildFailure make_failure(Error error, int line) const;
  Task<Result<>> resolve_base();
  Task<Result<>> run_triggers();
  Task<Result<>> execute(const Instruction& instruction);
  Task<Result<>> execute_and_report(const Instruction& instruction);
  Result<std::string> apply_config_instruction(const Instruction& instruction);

  const StageDeps& deps_;
  size_t index_;
  StageState state_;
  std::string base_id_;
  std::optional<FailedCommand> failed_command_;
};

}  // namespace panal
