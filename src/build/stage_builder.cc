#include "build/stage_builder.h"

#include <algorithm>

#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "image/progress.h"

namespace panal {

static constexpr const char* kPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Every image stores the whole history and environment, so an image for each ARG or ENV would make time and
// memory quadratic. After this many in a stage, consecutive steps without a layer share one image.
static constexpr int kMaxConfigImages = 32;

std::string history_list(const std::vector<std::string>& words) {
  std::string out = "[";
  for (const auto& word : words) out += (out.size() == 1 ? "" : " ") + dump(Json(to_utf8(word)));
  return out + "]";
}

Result<std::string> history_text(const Instruction& in, const ImageDraft& draft, char escape,
                                 const Variables& variables) {
  std::string out(word_name(in.word));
  switch (in.word) {
    case Word::kEnv:
    case Word::kLabel:
      for (const auto& [name, value] : in.pairs) {
        TRY(const std::string key, expand_word(name, escape, variables));
        TRY(const std::string text, expand_word(value, escape, variables));
        out += " " + key + "=" + text;
      }
      return out;
    case Word::kCmd:
      return out + " " + history_list(draft.config.cmd.value_or(std::vector<std::string>{}));
    case Word::kEntrypoint:
      return out + " " + history_list(draft.config.entrypoint.value_or(std::vector<std::string>{}));
    case Word::kShell:
      return out + " " + history_list(draft.config.shell);
    case Word::kExpose: {
      std::set<std::string> all;  // their order is no difference
      for (const auto& word : in.args) {
        TRY(const auto ports, expand_words(word, escape, variables));
        all.insert(ports.begin(), ports.end());
      }
      for (const auto& port : all) out += " " + port;
      return out;
    }
    case Word::kVolume: {
      std::vector<std::string> paths;
      for (const auto& word : in.args) {
        TRY(auto path, in.exec_form ? Result<std::string>(word) : expand_word(word, escape, variables));
        paths.push_back(std::move(path));
      }
      return out + " " + history_list(paths);
    }
    case Word::kUser:
      return out + " " + draft.config.user;
    case Word::kStopsignal:
      return out + " " + draft.config.stop_signal;
    case Word::kWorkdir:
      return out + " " + draft.config.working_dir;
    default:
      return in.text;
  }
}

std::optional<std::string> StageRun::variable(const std::string& name) const {
  if (late_args_.contains(name)) return args_.at(name);
  if (auto value = env_value(draft_.config.env, name)) return value;
  if (const auto it = args_.find(name); it != args_.end()) return it->second;
  if (is_proxy_arg(name))
    if (const auto it = build_.request_.args.find(name); it != build_.request_.args.end()) return it->second;
  return std::nullopt;
}

std::string StageRun::nop(const std::string& text) const {
  const auto& shell = draft_.config.shell;
  return (shell.empty() ? "/bin/sh -c" : join(shell, " ")) + " #(nop) " + text;
}

void StageRun::take_image(const std::string& id) {
  image_id_ = id;
  pin(id);
}

void StageRun::pin(const std::string& id) {
  pins_.push_back(std::make_unique<Images::Pin>(parts_.images, std::vector<std::string>{id}));
}

// Whether an image of --cache-from is `id` or was built from it.
bool StageRun::is_cache_source(const std::string& id) const {
  const auto& all = parts_.images.all();
  for (const auto& source : build_.cache_images_) {
    std::set<std::string> seen;
    for (auto at = all.find(source.image.id); at != all.end() && seen.insert(at->first).second;
         at = all.find(at->second.parent))
      if (at->first == id) return true;
  }
  return false;
}

// In the classic builder, --cache-from replaces the local cache. In BuildKit it adds to it.
Task<bool> StageRun::cached_locally(const std::string& key) {
  const std::string id = co_await parts_.images.built(image_id_, key);
  if (id.empty() || !parts_.images.find(id)) co_return false;
  if (!build_.client_ && !build_.request_.cache_from.empty() && !is_cache_source(id)) co_return false;
  take_image(id);
  co_return true;
}

Task<Result<bool>> StageRun::cached(const std::string& created_by, const std::string& key) {
  if (!uses_cache()) co_return false;
  bool hit = co_await cached_locally(key);
  if (!hit) {
    CO_TRY(hit, co_await cached_elsewhere(created_by, key));
  }
  if (!hit) co_return false;
  co_await report_.cached(at_);
  co_return true;
}

// --cache-from: an image whose history begins like ours and goes on with this step gives its layer.
Task<Result<bool>> StageRun::cached_elsewhere(const std::string& created_by, const std::string& key) {
  if (build_.cache_images_.empty()) co_return false;
  Image own;  // of nothing
  if (!image_id_.empty()) {
    CO_TRY(const Image* now, parts_.images.find(image_id_));
    own = *now;
  }
  const auto same = [](const HistoryEntry& a, const HistoryEntry& b) {
    return a.created_by == b.created_by && a.empty_layer == b.empty_layer;
  };
  for (auto& known : build_.cache_images_) {
    const Image& other = known.image;
    const size_t steps = own.history.size(), layers = own.chain_ids.size();
    if (other.history.size() <= steps || other.chain_ids.size() < layers ||
        !std::equal(own.chain_ids.begin(), own.chain_ids.end(), other.chain_ids.begin()) ||
        !std::equal(own.history.begin(), own.history.end(), other.history.begin(), same) ||
        other.history[steps].created_by != created_by)
      continue;
    const bool layer = !other.history[steps].empty_layer;
    if (layer && other.chain_ids.size() == layers) continue;
    if (const auto bring = known.bring; layer && bring) {  // another stage may be bringing it, too
      if (const auto brought = co_await bring(); !brought) {
        log::warn("msg=\"failed to import build cache\" image={} error=\"{}\"", other.id,
                  brought.error().message);
        continue;
      }
      known.bring = nullptr;
    }
    Images::Commit wish;
    wish.parent = image_id_, wish.chain_ids = own.chain_ids, wish.config = draft_.config,
    wish.author = draft_.author, wish.created_by = created_by, wish.build_key = key;
    wish.platform = platform_, wish.layer_given = layer,
    wish.created = parse_rfc3339(other.history[steps].created);
    if (layer) wish.chain_ids.push_back(other.chain_ids[layers]);
    const Pack nothing = [](Sink) -> Task<Result<>> { co_return Result<>{}; };
    CO_TRY(const std::string id, co_await parts_.images.commit(std::move(wish), nothing));
    take_image(id);
    co_return true;
  }
  co_return false;
}

Task<Result<>> StageRun::commit(std::string created_by, std::string key, Pack pack) {
  Images::Commit wish;
  if (!image_id_.empty()) {
    CO_TRY(const Image* parent, parts_.images.find(image_id_));
    wish.chain_ids = parent->chain_ids;
  }
  wish.parent = image_id_, wish.config = draft_.config, wish.author = draft_.author,
  wish.created_by = std::move(created_by), wish.build_key = std::move(key);
  wish.platform = platform_, wish.created = now();
  wish.earlier = std::exchange(deferred_, {});
  if (!pack) pack = [](Sink) -> Task<Result<>> { co_return Result<>{}; };
  CO_TRY(const std::string id, co_await parts_.images.commit(std::move(wish), std::move(pack)));
  take_image(id);
  co_return Result<>{};
}

Task<Result<>> StageRun::commit_deferred() {
  if (deferred_.empty()) co_return Result<>{};
  const auto hasher = parts_.layers.hasher();
  for (const auto& entry : deferred_) hasher->add(entry.created_by + '\0');
  const std::string key = hasher->end();
  if (uses_cache() && co_await cached_locally(key)) {
    deferred_.clear();
    co_return Result<>{};
  }
  const std::string last = std::move(deferred_.back().created_by);
  deferred_.pop_back();
  co_return co_await commit(last, key, nullptr);
}

// --build-context NAME=FOLDER, and FROM NAME: what the folder holds is all there is.
Task<Result<>> StageRun::from_folder(const std::string& name) {
  set_env(draft_.config.env, kPath, false);
  const SourceLine line{stage().from.line, "COPY --from=" + name + " / /", {}};
  CO_TRY(const Instruction copy, parse_instruction(line, build_.file_.escape, build_.file_name()));
  co_return co_await step(copy);
}

Task<Result<>> StageRun::from() {
  const StagePlan& p = plan();
  std::optional<ImagePlatform> wanted = build_.request_.platform;
  if (!p.platform.empty()) {
    CO_TRY(wanted, parse_platform(p.platform));
  }
  if (wanted) platform_ = *wanted;
  draft_.verbatim_workdir = build_.client_ != nullptr;
  CO_TRY(const auto given, co_await build_.named(p.base));
  if (given) {
    if (given->image_id.empty()) co_return co_await from_folder(p.base);
    take_image(given->image_id);
  } else if (p.base_stage) {
    image_id_ = build_.results_[*p.base_stage].image_id;
    if (build_.client_) {
      args_ = build_.results_[*p.base_stage].arguments.values;
      late_args_ = build_.results_[*p.base_stage].arguments.late;
    }
  } else if (p.base != "scratch") {
    CO_TRY(const std::string id, co_await build_.image_named(p.base, wanted, pull_report()));
    take_image(id);
  }
  if (!image_id_.empty()) {
    CO_TRY(const Image* image, parts_.images.find(image_id_));
    draft_.config = image->config, draft_.author = image->author;
    platform_ = platform_of(*image);
  }
  set_env(draft_.config.env, kPath, false);
  co_return Result<>{};
}

// ONBUILD of the base: what its image left for those who build on it.
Task<Result<>> StageRun::triggers() {
  const auto lines = std::exchange(draft_.config.on_build, {});
  if (lines.empty()) co_return Result<>{};
  co_await report_.triggers(at_, lines.size());
  for (const auto& text : lines) {
    CO_TRY(const auto source, read_dockerfile(text, "ONBUILD"));
    for (const auto& line : source.lines) {
      CO_TRY(const Instruction in, parse_instruction(line, build_.file_.escape, "ONBUILD"));
      if (in.word == Word::kCopy || in.word == Word::kAdd || !in.flags.empty())
        CO_TRYV(co_await build_.need_context(true));
      CO_TRYV(co_await dispatch(in));
    }
  }
  co_return Result<>{};
}

Task<Result<>> StageRun::run() {
  int number = plan().first_step;
  co_await report_.begin(at_, number, stage().from, variables());
  const auto place = [this](const Instruction& in, Error error) {
    return wrap(build_.file_name() + ":" + std::to_string(in.line), std::move(error));
  };
  const auto note_line = [this](const Instruction& in) {
    if (!build_.failure_) build_.failed_line_ = in.line;
  };
  if (auto done = co_await from(); !done) {
    note_line(stage().from);
    co_return std::unexpected(place(stage().from, done.error()));
  }
  base_id_ = image_id_;
  co_await report_.end(at_, image_id_);
  if (auto done = co_await triggers(); !done) co_return done;
  for (const auto& in : stage().steps) {
    if (build_.halted()) co_return fail(Code::kCancelled, "the build was cancelled");
    co_await report_.begin(at_, ++number, in, variables());
    auto done = co_await dispatch(in);
    if (!done) note_line(in);
    if (!done && exit_code_ == 0 && done.error().code != Code::kCancelled)
      co_return std::unexpected(place(in, done.error()));
    CO_TRYV(done);
  }
  co_return co_await commit_deferred();
}

Result<> StageRun::take_arguments(const Instruction& in) {
  for (size_t i = 0; i < in.pairs.size(); ++i) {
    const auto& [name, value] = in.pairs[i];
    build_.declared_.insert(name);
    const auto given = build_.request_.args.find(name);
    if (given != build_.request_.args.end() && given->second) {
      args_[name] = *given->second;
    } else if (in.has_value[i]) {
      TRY(args_[name], expand_word(value, build_.file_.escape, variables()));
    } else if (!args_.contains(name) || !args_[name]) {
      args_[name] = build_.global(name);
    }
    if (build_.client_ && args_[name]) late_args_.insert(name);
  }
  return {};
}

Task<Result<>> StageRun::dispatch(const Instruction& in) {
  auto done = co_await step(in);
  if (done) co_await report_.end(at_, image_id_);
  co_return done;
}

// Applies an instruction to the arguments or the configuration, and returns its text for the history.
Result<std::string> StageRun::configure(const Instruction& in) {
  const char escape = build_.file_.escape;
  const Variables look = variables();
  if (in.word == Word::kArg) {
    TRYV(take_arguments(in));
    return in.text;
  }
  if (in.word != Word::kEnv) {
    TRYV(apply_instruction(draft_, in, escape, look));
    return history_text(in, draft_, escape, look);
  }

  // The names and values of ENV see the variables as they were before it.
  TRY(std::string text, history_text(in, draft_, escape, look));
  std::vector<std::string> names;
  for (const auto& [name, value] : in.pairs) names.push_back(expand_word(name, escape, look).value_or(name));
  TRYV(apply_instruction(draft_, in, escape, look));
  for (const auto& name : names) late_args_.erase(name);
  return text;
}

Task<Result<>> StageRun::step(const Instruction& in) {
  const bool copies = in.word == Word::kCopy || in.word == Word::kAdd;
  if (copies || in.word == Word::kRun || in.word == Word::kWorkdir) CO_TRYV(co_await commit_deferred());
  if (in.word == Word::kRun) co_return co_await run_command(in);
  if (copies) co_return co_await copy(in);
  CO_TRY(const std::string text, configure(in));
  if (in.word == Word::kWorkdir) co_return co_await work_dir();

  const std::string created_by = nop(" " + text);
  if (config_images_ == kMaxConfigImages) {
    deferred_.push_back({rfc3339(now()), created_by, draft_.author, "", true});
    co_return Result<>{};
  }
  ++config_images_;
  const std::string key = parts_.layers.sha256(created_by);
  CO_TRY(const bool hit, co_await cached(created_by, key));
  if (hit) co_return Result<>{};
  co_return co_await commit(created_by, key, nullptr);
}

}  // namespace panal
