#include "build/stage_builder.h"

#include <algorithm>

#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "image/progress.h"

namespace panal {

static constexpr const char* kDefaultPathEnv =
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Every image stores the whole history and environment, so an image for each ARG or ENV would make time and
// memory quadratic. After this many in a stage, consecutive steps without a layer share one image.
static constexpr int kMaxConfigImages = 32;

std::string history_list(const std::vector<std::string>& values) {
  std::string out = "[";
  for (const auto& word : values) out += (out.size() == 1 ? "" : " ") + dump(Json(to_utf8(word)));
  return out + "]";
}

Result<std::string> history_text(const Instruction& instruction, const ImageDraft& draft, char escape,
                                 const Variables& variables) {
  std::string out(keyword_name(instruction.keyword));
  switch (instruction.keyword) {
    case Keyword::kEnv:
    case Keyword::kLabel:
      for (const auto& [name, value] : instruction.pairs) {
        TRY(const std::string key, expand_word(name, escape, variables));
        TRY(const std::string text, expand_word(value, escape, variables));
        out += " " + key + "=" + text;
      }
      return out;
    case Keyword::kCmd:
      return out + " " + history_list(draft.config.cmd.value_or(std::vector<std::string>{}));
    case Keyword::kEntrypoint:
      return out + " " + history_list(draft.config.entrypoint.value_or(std::vector<std::string>{}));
    case Keyword::kShell:
      return out + " " + history_list(draft.config.shell);
    case Keyword::kExpose: {
      std::set<std::string> sorted_ports;  // the order does not affect the cache key
      for (const auto& word : instruction.args) {
        TRY(const auto ports, expand_words(word, escape, variables));
        sorted_ports.insert(ports.begin(), ports.end());
      }
      for (const auto& port : sorted_ports) out += " " + port;
      return out;
    }
    case Keyword::kVolume: {
      std::vector<std::string> paths;
      for (const auto& word : instruction.args) {
        TRY(auto path,
            instruction.exec_form ? Result<std::string>(word) : expand_word(word, escape, variables));
        paths.push_back(std::move(path));
      }
      return out + " " + history_list(paths);
    }
    case Keyword::kUser:
      return out + " " + draft.config.user;
    case Keyword::kStopsignal:
      return out + " " + draft.config.stop_signal;
    case Keyword::kWorkdir:
      return out + " " + draft.config.working_dir;
    default:
      return instruction.text;
  }
}

std::optional<std::string> StageBuilder::lookup_variable(const std::string& name) const {
  if (args_overriding_env_.contains(name)) return args_.at(name);
  if (auto value = env_value(draft_.config.env, name)) return value;
  if (const auto it = args_.find(name); it != args_.end()) return it->second;
  if (is_proxy_arg(name))
    if (const auto it = build_.request_.args.find(name); it != build_.request_.args.end()) return it->second;
  return std::nullopt;
}

std::string StageBuilder::nop_history_text(const std::string& text) const {
  const auto& shell = draft_.config.shell;
  return (shell.empty() ? "/bin/sh -c" : join(shell, " ")) + " #(nop) " + text;
}

void StageBuilder::set_image(const std::string& id) {
  image_id_ = id;
  pin(id);
}

void StageBuilder::pin(const std::string& id) {
  pins_.push_back(std::make_unique<Images::Pin>(deps_.images, std::vector<std::string>{id}));
}

// Returns whether an image of --cache-from is `id` or was built from it.
bool StageBuilder::is_cache_source(const std::string& id) const {
  const auto& all = deps_.images.all();
  for (const auto& source : build_.cache_images_) {
    std::set<std::string> seen;
    for (auto ancestor = all.find(source.image.id);
         ancestor != all.end() && seen.insert(ancestor->first).second;
         ancestor = all.find(ancestor->second.parent))
      if (ancestor->first == id) return true;
  }
  return false;
}

// In the classic builder, --cache-from replaces the local cache. In BuildKit it adds to it.
Task<bool> StageBuilder::try_local_cache(const std::string& key) {
  const std::string id = co_await deps_.images.find_cached_step(image_id_, key);
  if (id.empty() || !deps_.images.find(id)) co_return false;
  if (!build_.client_ && !build_.request_.cache_from.empty() && !is_cache_source(id)) co_return false;
  set_image(id);
  co_return true;
}

Task<Result<bool>> StageBuilder::try_cache(const std::string& created_by, const std::string& key) {
  if (!uses_cache()) co_return false;
  bool hit = co_await try_local_cache(key);
  if (!hit) {
    CO_TRY(hit, co_await try_imported_cache(created_by, key));
  }
  if (!hit) co_return false;
  co_await reporter_.on_cache_hit(stage_index_);
  co_return true;
}

// Looks for a --cache-from image whose history starts with the current one and continues with this step, and
// reuses its layer.
Task<Result<bool>> StageBuilder::try_imported_cache(const std::string& created_by, const std::string& key) {
  if (build_.cache_images_.empty()) co_return false;
  Image current;  // empty for scratch
  if (!image_id_.empty()) {
    CO_TRY(const Image* current_image, deps_.images.find(image_id_));
    current = *current_image;
  }
  const auto is_same_step = [](const HistoryEntry& a, const HistoryEntry& b) {
    return a.created_by == b.created_by && a.empty_layer == b.empty_layer;
  };
  for (auto& cache_image : build_.cache_images_) {
    const Image& candidate = cache_image.image;
    const size_t steps = current.history.size(), layers = current.chain_ids.size();
    if (candidate.history.size() <= steps || candidate.chain_ids.size() < layers ||
        !std::equal(current.chain_ids.begin(), current.chain_ids.end(), candidate.chain_ids.begin()) ||
        !std::equal(current.history.begin(), current.history.end(), candidate.history.begin(),
                    is_same_step) ||
        candidate.history[steps].created_by != created_by)
      continue;
    const bool adds_layer = !candidate.history[steps].empty_layer;
    if (adds_layer && candidate.chain_ids.size() == layers) continue;
    if (const auto fetch_layers = cache_image.fetch_layers;
        adds_layer && fetch_layers) {  // copied, because another stage may reset it
      if (const auto fetched = co_await fetch_layers(); !fetched) {
        log::warn("msg=\"failed to import build cache\" image={} error=\"{}\"", candidate.id,
                  fetched.error().message);
        continue;
      }
      cache_image.fetch_layers = nullptr;
    }
    Images::CommitOptions options;
    options.parent = image_id_;
    options.chain_ids = current.chain_ids;
    options.config = draft_.config;
    options.author = draft_.author;
    options.created_by = created_by;
    options.build_key = key;
    options.platform = platform_;
    options.layer_in_chain = adds_layer;
    options.created = parse_rfc3339(candidate.history[steps].created);
    if (adds_layer) options.chain_ids.push_back(candidate.chain_ids[layers]);
    const LayerWriter write_nothing = [](Sink) -> Task<Result<>> { co_return Result<>{}; };
    CO_TRY(const std::string id, co_await deps_.images.commit(std::move(options), write_nothing));
    set_image(id);
    co_return true;
  }
  co_return false;
}

Task<Result<>> StageBuilder::commit(std::string created_by, std::string key, LayerWriter write_layer) {
  Images::CommitOptions options;
  if (!image_id_.empty()) {
    CO_TRY(const Image* parent, deps_.images.find(image_id_));
    options.chain_ids = parent->chain_ids;
  }
  options.parent = image_id_;
  options.config = draft_.config;
  options.author = draft_.author;
  options.created_by = std::move(created_by);
  options.build_key = std::move(key);
  options.platform = platform_;
  options.created = now();
  options.preceding_history = std::exchange(deferred_history_, {});
  if (!write_layer) write_layer = [](Sink) -> Task<Result<>> { co_return Result<>{}; };
  CO_TRY(const std::string id, co_await deps_.images.commit(std::move(options), std::move(write_layer)));
  set_image(id);
  co_return Result<>{};
}

Task<Result<>> StageBuilder::commit_deferred() {
  if (deferred_history_.empty()) co_return Result<>{};
  const auto hasher = deps_.layers.hasher();
  for (const auto& entry : deferred_history_) hasher->update(entry.created_by + '\0');
  const std::string key = hasher->finish();
  if (uses_cache() && co_await try_local_cache(key)) {
    deferred_history_.clear();
    co_return Result<>{};
  }
  const std::string last = std::move(deferred_history_.back().created_by);
  deferred_history_.pop_back();
  co_return co_await commit(last, key, nullptr);
}

// Handles FROM NAME where --build-context NAME is a directory: its files become the whole root file system.
Task<Result<>> StageBuilder::use_directory_as_base(const std::string& name) {
  set_env(draft_.config.env, kDefaultPathEnv, false);
  const SourceLine line{stage().from.line, "COPY --from=" + name + " / /", {}};
  CO_TRY(const Instruction copy, parse_instruction(line, build_.file_.escape, build_.dockerfile_name()));
  co_return co_await execute_instruction(copy);
}

Task<Result<>> StageBuilder::resolve_base() {
  const StagePlan& stage_plan = plan();
  std::optional<ImagePlatform> platform = build_.request_.platform;
  if (!stage_plan.platform.empty()) {
    CO_TRY(platform, parse_platform(stage_plan.platform));
  }
  if (platform) platform_ = *platform;
  draft_.verbatim_workdir = build_.client_ != nullptr;
  CO_TRY(const auto named_context, co_await build_.find_named_context(stage_plan.base));
  if (named_context) {
    if (named_context->image_id.empty()) co_return co_await use_directory_as_base(stage_plan.base);
    set_image(named_context->image_id);
  } else if (stage_plan.base_stage) {
    image_id_ = build_.results_[*stage_plan.base_stage].image_id;
    if (build_.client_) {
      args_ = build_.results_[*stage_plan.base_stage].arguments.values;
      args_overriding_env_ = build_.results_[*stage_plan.base_stage].arguments.overriding_env;
    }
  } else if (stage_plan.base != "scratch") {
    CO_TRY(const std::string id, co_await build_.ensure_image(stage_plan.base, platform, pull_progress()));
    set_image(id);
  }
  if (!image_id_.empty()) {
    CO_TRY(const Image* image, deps_.images.find(image_id_));
    draft_.config = image->config;
    draft_.author = image->author;
    platform_ = platform_of(*image);
  }
  set_env(draft_.config.env, kDefaultPathEnv, false);
  co_return Result<>{};
}

// Executes the ONBUILD triggers of the base image.
Task<Result<>> StageBuilder::run_triggers() {
  const auto lines = std::exchange(draft_.config.on_build, {});
  if (lines.empty()) co_return Result<>{};
  co_await reporter_.on_triggers(stage_index_, lines.size());
  for (const auto& text : lines) {
    CO_TRY(const auto source, read_dockerfile(text, "ONBUILD"));
    for (const auto& line : source.lines) {
      CO_TRY(const Instruction instruction, parse_instruction(line, build_.file_.escape, "ONBUILD"));
      if (instruction.keyword == Keyword::kCopy || instruction.keyword == Keyword::kAdd ||
          !instruction.flags.empty())
        CO_TRYV(co_await build_.ensure_context(true));
      CO_TRYV(co_await execute_and_report(instruction));
    }
  }
  co_return Result<>{};
}

Task<Result<>> StageBuilder::run() {
  int number = plan().first_step;
  co_await reporter_.on_step_started(stage_index_, number, stage().from, variables());
  const auto with_location = [this](const Instruction& instruction, Error error) {
    return wrap(build_.dockerfile_name() + ":" + std::to_string(instruction.line), std::move(error));
  };
  const auto record_failed_line = [this](const Instruction& instruction) {
    if (!build_.failure_) build_.failed_line_ = instruction.line;
  };
  if (auto result = co_await resolve_base(); !result) {
    record_failed_line(stage().from);
    co_return std::unexpected(with_location(stage().from, result.error()));
  }
  base_id_ = image_id_;
  co_await reporter_.on_step_finished(stage_index_, image_id_);
  if (auto result = co_await run_triggers(); !result) co_return result;
  for (const auto& instruction : stage().steps) {
    if (build_.is_cancelled()) co_return fail(Code::kCancelled, "the build was cancelled");
    co_await reporter_.on_step_started(stage_index_, ++number, instruction, variables());
    auto result = co_await execute_and_report(instruction);
    if (!result) record_failed_line(instruction);
    if (!result && exit_code_ == 0 && result.error().code != Code::kCancelled)
      co_return std::unexpected(with_location(instruction, result.error()));
    CO_TRYV(result);
  }
  co_return co_await commit_deferred();
}

Result<> StageBuilder::declare_args(const Instruction& instruction) {
  for (size_t i = 0; i < instruction.pairs.size(); ++i) {
    const auto& [name, value] = instruction.pairs[i];
    build_.declared_args_.insert(name);
    const auto provided = build_.request_.args.find(name);
    if (provided != build_.request_.args.end() && provided->second) {
      args_[name] = *provided->second;
    } else if (instruction.has_value[i]) {
      TRY(args_[name], expand_word(value, build_.file_.escape, variables()));
    } else if (!args_.contains(name) || !args_[name]) {
      args_[name] = build_.global_arg(name);
    }
    if (build_.client_ && args_[name]) args_overriding_env_.insert(name);
  }
  return {};
}

Task<Result<>> StageBuilder::execute_and_report(const Instruction& instruction) {
  auto result = co_await execute_instruction(instruction);
  if (result) co_await reporter_.on_step_finished(stage_index_, image_id_);
  co_return result;
}

// Applies an instruction to the arguments or the configuration, and returns its text for the history.
Result<std::string> StageBuilder::apply_config_instruction(const Instruction& instruction) {
  const char escape = build_.file_.escape;
  const Variables lookup = variables();
  if (instruction.keyword == Keyword::kArg) {
    TRYV(declare_args(instruction));
    return instruction.text;
  }
  if (instruction.keyword != Keyword::kEnv) {
    TRYV(apply_instruction(draft_, instruction, escape, lookup));
    return history_text(instruction, draft_, escape, lookup);
  }

  // The names and values of ENV see the variables as they were before it.
  TRY(std::string text, history_text(instruction, draft_, escape, lookup));
  std::vector<std::string> names;
  for (const auto& [name, value] : instruction.pairs)
    names.push_back(expand_word(name, escape, lookup).value_or(name));
  TRYV(apply_instruction(draft_, instruction, escape, lookup));
  for (const auto& name : names) args_overriding_env_.erase(name);
  return text;
}

Task<Result<>> StageBuilder::execute_instruction(const Instruction& instruction) {
  const bool is_copy = instruction.keyword == Keyword::kCopy || instruction.keyword == Keyword::kAdd;
  if (is_copy || instruction.keyword == Keyword::kRun || instruction.keyword == Keyword::kWorkdir)
    CO_TRYV(co_await commit_deferred());
  if (instruction.keyword == Keyword::kRun) co_return co_await run_command(instruction);
  if (is_copy) co_return co_await run_copy(instruction);
  CO_TRY(const std::string text, apply_config_instruction(instruction));
  if (instruction.keyword == Keyword::kWorkdir) co_return co_await create_workdir();

  const std::string created_by = nop_history_text(" " + text);
  if (config_image_count_ == kMaxConfigImages) {
    deferred_history_.push_back({rfc3339(now()), created_by, draft_.author, "", true});
    co_return Result<>{};
  }
  ++config_image_count_;
  const std::string key = deps_.layers.sha256(created_by);
  CO_TRY(const bool hit, co_await try_cache(created_by, key));
  if (hit) co_return Result<>{};
  co_return co_await commit(created_by, key, nullptr);
}

}  // namespace panal
