// Executes one COPY or ADD instruction, and creates the directory of WORKDIR. The sources are hashed in
// place, and a layer is committed only on a cache miss. A source image is mounted only if its files must be
// read. If a miss is certain or likely, the sources are hashed while the layer is written.
#pragma once
#include "builder/stage_state.h"

namespace panal {

class CopyStep {
 public:
  CopyStep(StageState& stage, const Instruction& instruction)
      : stage_(stage), deps_(stage.deps()), instruction_(instruction) {}

  // Executes the instruction. Call it only once.
  Task<Result<>> execute();

 private:
  bool is_add() const { return instruction_.keyword == Keyword::kAdd; }
  Result<> parse_paths();
  Result<> parse_flags();
  Task<Result<>> fetch_remote_sources();
  Task<Result<CopySource>> check_out(std::string remote);
  Task<Result<CopySource>> download(std::string url);
  Task<Result<>> mount_source();
  Task<Result<CopyDigest>> compute_digest();
  Task<Result<>> copy();
  // The end of the step's history text. It is known before the sources are hashed, so it can rule out a cache
  // hit early.
  std::string history_suffix() const { return " in " + request_.destination + " "; }
  Task<Result<StageImage::Step>> compute_step(std::string chown);
  bool copies_resized_file() const;
  Task<Result<>> hash_and_write_layer(std::string chown, bool may_be_cached);
  Task<Result<>> write_layer(BuildStepKeyProvider step, std::string chown);
  std::unexpected<Error> copy_error(Error error) const;

  StageState& stage_;
  const StageDeps& deps_;
  const Instruction& instruction_;
  // A tree is a directory that sources are relative to. Tree 0 is the context or the --from source. Each
  // download or Git checkout adds another tree.
  CopyRequest request_;
  StepSource source_;
  std::string source_mount_;   // set once the source image is mounted
  bool is_cache_hit_ = false;  // aborts a layer that is being written
};

// Commits the step of a WORKDIR instruction, or takes it from the cache. The step creates the stage's working
// directory if it is missing.
Task<Result<>> create_workdir(StageState& stage);

}  // namespace panal
