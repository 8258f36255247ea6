// Builds one stage: it resolves the base image and then executes each instruction. It owns the stage's
// current image, config and arguments, and pins every image that it uses until the build closes.
#pragma once
#include "build/builder.h"
#include "dockerfile/config.h"

namespace panal {

bool is_proxy_arg(const std::string& name);
// Formats a list as Docker's history does: ["a" "b"].
std::string history_list(const std::vector<std::string>& values);
// Returns the text of an instruction as the history stores it and the cache compares it. Variables are
// expanded wherever they take effect.
Result<std::string> history_text(const Instruction& instruction, const ImageDraft& draft, char escape,
                                 const Variables& variables);

class StageBuilder {
 public:
  StageBuilder(Build& build, BuildReporter& reporter, size_t stage_index)
      : build_(build), deps_(build.deps_), reporter_(reporter), stage_index_(stage_index) {}
  Task<Result<>> run();
  const std::string& image_id() const { return image_id_; }
  /// The image that FROM names; empty for scratch.
  const std::string& base_id() const { return base_id_; }
  int exit_code() const { return exit_code_; }
  const std::string& command() const { return command_; }  // the command that failed
  std::vector<std::unique_ptr<Images::Pin>> release_pins() { return std::move(pins_); }
  Build::StageArguments arguments() const { return {args_, args_overriding_env_}; }

 private:
  using LayerWriter = std::function<Task<Result<>>(Sink)>;
  struct RunMounts;
  Task<Result<>> resolve_base();
  Task<Result<>> use_directory_as_base(const std::string& name);
  Task<Result<>> run_triggers();
  Task<Result<>> execute_instruction(const Instruction& instruction);
  Task<Result<>> execute_and_report(const Instruction& instruction);
  Result<std::string> apply_config_instruction(const Instruction& instruction);
  Task<Result<>> commit_deferred();
  Result<> declare_args(const Instruction& instruction);
  Task<Result<>> run_command(const Instruction& instruction);
  void add_implicit_environment(ContainerConfig& config) const;
  Task<Result<int>> run_container(const std::string& created_by, const std::string& key,
                                  ContainerConfig config, HostConfig host,
                                  std::vector<std::string> secret_env);
  Task<Result<>> prepare_mounts(const Instruction& instruction, RunMounts& mounts);
  Task<Result<>> prepare_bind(const RunMount& mount, RunMounts& mounts);
  Task<Result<>> prepare_cache(const RunMount& mount, RunMounts& mounts);
  Task<Result<>> prepare_ssh_agent(const RunMount& mount, RunMounts& mounts);
  Task<Result<>> prepare_secret(const RunMount& mount, RunMounts& mounts);
  Task<void> release_mounts(RunMounts& mounts);
  Task<Result<>> run_copy(const Instruction& instruction);
  // `image` is the ID of the --from image, which is mounted only if it must be read. `identity` identifies
  // the source's content, or is empty if the content may change.
  Task<Result<>> copy_sources(const Instruction& instruction, CopyRequest& options, std::string image,
                              std::string identity);
  Task<Result<CopyDigest>> compute_copy_digest(CopyRequest& options, const std::string& image,
                                               const std::string& identity);
  Task<Result<>> mount_source(CopyRequest& options, const std::string& image);
  Task<Result<std::string>> resolve_source_image(const std::string& from);  // returns the image ID for --from
  Result<CopyRequest> parse_copy_options(const Instruction& instruction);
  Task<Result<>> download(const Instruction& instruction, const std::string& url, CopyRequest& options);
  Task<Result<>> create_workdir();
  // Looks for a cached result of the step. On a hit, that image becomes the current one.
  Task<Result<bool>> try_cache(const std::string& created_by, const std::string& key);
  Task<bool> try_local_cache(const std::string& key);
  bool is_cache_source(const std::string& id) const;
  Task<Result<bool>> try_imported_cache(const std::string& created_by, const std::string& key);
  Task<Result<>> commit(std::string created_by, std::string key, LayerWriter write_layer);
  void set_image(const std::string& id);
  std::optional<std::string> lookup_variable(const std::string& name) const;
  Variables variables() const {
    return [this](const std::string& name) { return lookup_variable(name); };
  }
  void pin(const std::string& id);                              // until the build closes
  std::string nop_history_text(const std::string& text) const;  // for steps that run no command
  ProgressCallback pull_progress() {
    return [this](ProgressLine line) { reporter_.on_progress(stage_index_, line); };
  }
  const Stage& stage() const { return build_.file_.stages[stage_index_]; }
  const StagePlan& plan() const { return build_.plan_.stages[stage_index_]; }
  bool uses_cache() const {
    return !build_.request_.no_cache && !build_.request_.no_cache_stages.contains(stage().name);
  }
  WallTime now() const {
    return build_.epoch_ ? WallTime(std::chrono::seconds(*build_.epoch_)) : deps_.loop.wall_now();
  }

  Build& build_;
  BuildDeps& deps_;
  BuildReporter& reporter_;
  size_t stage_index_;
  std::string image_id_;  // "" for an empty scratch stage
  std::string base_id_;
  int config_image_count_ = 0;                  // images created for steps without a layer
  std::vector<HistoryEntry> deferred_history_;  // steps without a layer, not yet committed
  ImagePlatform platform_ = host_platform();
  ImageDraft draft_;
  std::map<std::string, std::optional<std::string>> args_;  // the ARGs in scope
  std::set<std::string> args_overriding_env_;
  std::vector<std::unique_ptr<Images::Pin>> pins_;
  int exit_code_ = 0;
  std::string command_;
};

}  // namespace panal
