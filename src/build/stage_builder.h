// One stage of a build: its base, then step by step.
#pragma once
#include "build/builder.h"
#include "dockerfile/config.h"

namespace panal {

bool is_proxy_arg(const std::string& name);
/// As Docker's history writes lists: ["a" "b"].
std::string history_list(const std::vector<std::string>& words);
/// An instruction as history keeps it and the cache compares it: variables expanded where they take effect.
Result<std::string> history_text(const Instruction& in, const ImageDraft& draft, char escape,
                                 const Variables& variables);

class StageRun {
 public:
  StageRun(Build& build, BuildReport& report, size_t at)
      : build_(build), parts_(build.parts_), report_(report), at_(at) {}
  Task<Result<>> run();
  const std::string& image_id() const { return image_id_; }
  /// The image that FROM names; empty for scratch.
  const std::string& base_id() const { return base_id_; }
  int exit_code() const { return exit_code_; }
  const std::string& command() const { return command_; }  // that ended with it
  std::vector<std::unique_ptr<Images::Pin>> take_pins() { return std::move(pins_); }
  Build::StageArguments arguments() const { return {args_, late_args_}; }

 private:
  using Pack = std::function<Task<Result<>>(Sink)>;
  struct RunMounts;
  Task<Result<>> from();
  Task<Result<>> from_folder(const std::string& name);
  Task<Result<>> triggers();
  Task<Result<>> step(const Instruction& in);
  Task<Result<>> dispatch(const Instruction& in);
  Result<std::string> configure(const Instruction& in);
  Task<Result<>> commit_deferred();
  Result<> take_arguments(const Instruction& in);
  Task<Result<>> run_command(const Instruction& in);
  void add_surroundings(ContainerConfig& config) const;
  Task<Result<int>> run_container(const std::string& created_by, const std::string& key,
                                  ContainerConfig config, HostConfig host,
                                  std::vector<std::string> secret_env);
  Task<Result<>> prepare_mounts(const Instruction& in, RunMounts& mounts);
  Task<Result<>> prepare_bind(const RunMount& wish, RunMounts& mounts);
  Task<Result<>> prepare_cache(const RunMount& wish, RunMounts& mounts);
  Task<Result<>> prepare_agent(const RunMount& wish, RunMounts& mounts);
  Task<Result<>> prepare_secret(const RunMount& wish, RunMounts& mounts);
  Task<void> end_mounts(RunMounts& mounts);
  Task<Result<>> copy(const Instruction& in);
  /// `image`: what --from names, mounted when it must be read; `identity`: of the source, "" when its content
  /// may change.
  Task<Result<>> copy_with(const Instruction& in, CopyWish& wish, std::string image, std::string identity);
  Task<Result<CopyDigest>> digest_of(CopyWish& wish, const std::string& image, const std::string& identity);
  Task<Result<>> mount_source(CopyWish& wish, const std::string& image);
  Task<Result<std::string>> source_of(const std::string& from);  // --from: an image's id
  Result<CopyWish> copy_wish(const Instruction& in);
  Task<Result<>> download(const Instruction& in, const std::string& url, CopyWish& wish);
  Task<Result<>> work_dir();
  /// The step's image: one that was made before, or a new one. `pack` null: nothing but the configuration
  /// changes.
  Task<Result<bool>> cached(const std::string& created_by, const std::string& key);
  Task<bool> cached_locally(const std::string& key);
  bool is_cache_source(const std::string& id) const;
  Task<Result<bool>> cached_elsewhere(const std::string& created_by, const std::string& key);
  Task<Result<>> commit(std::string created_by, std::string key, Pack pack);
  void take_image(const std::string& id);
  std::optional<std::string> variable(const std::string& name) const;
  Variables variables() const {
    return [this](const std::string& name) { return variable(name); };
  }
  void pin(const std::string& id);                 // kept until the build ends
  std::string nop(const std::string& text) const;  // how history shows what no program did
  Report pull_report() {
    return [this](ProgressLine line) { report_.progress(at_, line); };
  }
  const Stage& stage() const { return build_.file_.stages[at_]; }
  const StagePlan& plan() const { return build_.plan_.stages[at_]; }
  bool uses_cache() const {
    return !build_.request_.no_cache && !build_.request_.no_cache_stages.contains(stage().name);
  }
  WallTime now() const {
    return build_.epoch_ ? WallTime(std::chrono::seconds(*build_.epoch_)) : parts_.loop.wall_now();
  }

  Build& build_;
  BuildParts& parts_;
  BuildReport& report_;
  size_t at_;
  std::string image_id_;  // "": nothing yet
  std::string base_id_;
  int config_images_ = 0;               // images that this stage made for steps without a layer
  std::vector<HistoryEntry> deferred_;  // steps without a layer that are in no image yet
  ImagePlatform platform_ = host_platform();
  ImageDraft draft_;
  std::map<std::string, std::optional<std::string>> args_;  // ARG of this stage
  std::set<std::string> late_args_;
  std::vector<std::unique_ptr<Images::Pin>> pins_;
  int exit_code_ = 0;
  std::string command_;
};

}  // namespace panal
