#include "build/buildkit/solve.h"

#include <algorithm>

#include "base/json.h"
#include "base/text.h"

namespace panal {

std::string KitSolve::option(const std::string& name) const {
  const auto it = options_.find(name);
  return it == options_.end() ? "" : it->second;
}

void KitSolve::halt() {
  if (std::exchange(halted_, true)) return;
  for (const auto& target : targets_) target.build->halt();
  sources.cancel();
  if (session_ && request->session().empty()) session_->gone()->halt();  // stops transfers with registries
  changed.notify(p_.loop);
}

// ---- the Dockerfile

// Of base images the checks know those that are here: nothing is pulled for a warning.
LintFacts KitSolve::lint_facts(const Build& build) const {
  LintFacts out;
  out.globals = [&build](const std::string& name) { return build.global(name); };
  out.given = [this](const std::string& name) { return given_argument(name); };
  if (option("requestid").empty() || !option("target").empty()) out.plan = &build.plan();
  out.ignore = ignore_;
  for (const auto& stage : build.plan().stages) {
    const auto image = p_.images.find(stage.base);
    if (!image) continue;
    const ContainerConfig& config = (*image)->config;
    out.images[stage.base] = {config.env, config.on_build, !config.shell.empty(),
                              platform_of(**image).text()};
  }
  return out;
}

std::optional<std::string> KitSolve::given_argument(const std::string& name) const {
  const auto it = options_.find("build-arg:" + name);
  return it == options_.end() ? std::nullopt : std::optional(it->second);
}

// What its style has against it. `ends_build`: as the file or the client wants it.
Result<std::vector<LintWarning>> KitSolve::check(const Build& build, bool ends_build) const {
  TRY(const LintOptions options, lint_options(dockerfile_, option("build-arg:BUILDKIT_DOCKERFILE_CHECK")));
  auto found = lint_dockerfile(build.file(), dockerfile_, options, lint_facts(build));
  if (!ends_build || !options.error || found.empty()) return found;
  std::set<std::string> rules;
  for (const auto& w : found) rules.insert(w.rule);
  return fail(Code::kInvalid, "lint violation found for rules: " +
                                  join(std::vector<std::string>(rules.begin(), rules.end()), ", "));
}

KitSource KitSolve::source() const { return {file_name_, dockerfile_, last_lines(dockerfile_)}; }

// What the client asks instead of a build.
Result<KitAnswer> KitSolve::answer_to(const std::string& question, const Build& build) const {
  const KitSource text = source();
  if (question == "frontend.subrequests.describe") return answer_questions();
  if (question == "frontend.targets") return answer_targets(targets_of(build.file(), dockerfile_), text);
  if (question == "frontend.lint") {
    TRY(const auto warnings, check(build, false));
    return answer_checks(warnings, text);
  }
  if (question != "frontend.outline")
    return fail(Code::kUnsupported, "--call=" + question.substr(0, 64) + " is not supported yet");
  const Variables globals = [&build](const std::string& name) { return build.global(name); };
  const Variables given = [this](const std::string& name) { return given_argument(name); };
  TRY(const Outline outline, outline_of(build.file(), dockerfile_, build.plan(), globals, given));
  return answer_outline(outline, text);
}

/// The Dockerfile that the client has; none: it is in the context.
Task<Result<std::optional<std::string>>> KitSolve::given_dockerfile() {
  const std::string key = option("dockerfilekey"), folder = key.empty() ? "dockerfile" : key;
  if (key.empty() && !option("context").empty()) co_return std::nullopt;
  const std::vector<std::string> names = {file_name_, file_name_ + ".dockerignore", lower(file_name_)};
  CO_TRY(const auto files, co_await texts("[internal] load build definition from " + file_name_,
                                          "transferring dockerfile:", {folder, names, {}}));
  auto text = files.find(file_name_);
  if (text == files.end() && file_name_ == "Dockerfile") text = files.find("dockerfile");
  if (text == files.end())
    co_return fail(Code::kInvalid,
                   "failed to read dockerfile: open " + file_name_ + ": no such file or directory");
  if (const auto own = files.find(file_name_ + ".dockerignore"); own != files.end())
    ignore_text_ = own->second;
  co_return text->second;
}

// ---- the build

static std::vector<std::string> names_kept(const std::vector<KitOutput>& outputs) {
  std::vector<std::string> out;
  for (const auto& output : outputs)
    if (output.kind == KitOutput::Kind::kImage && !output.by_digest)
      out.insert(out.end(), output.names.begin(), output.names.end());
  return out;
}

static bool keeps_image(const std::vector<KitOutput>& outputs) {
  return std::ranges::any_of(outputs, [](const auto& o) { return o.kind == KitOutput::Kind::kImage; });
}

static Result<> check_platforms(const std::vector<KitOutput>& outputs, bool several) {
  for (const auto& output : outputs) {
    if (!several && !output.index_annotations.empty())
      return fail(Code::kInvalid, "index annotations not supported for single platform export");
    if (several && output.kind == KitOutput::Kind::kImage && !output.push)
      return fail(
          Code::kUnsupported,
          "the local image store cannot hold a multi-platform image: use --push or --output type=oci");
    if (several && output.platform_split == false)
      return fail(Code::kUnsupported,
                  "--output with platform-split=false is not supported for multi-platform builds");
  }
  return {};
}

// Parses the options, outputs and caches, and warns about what has no effect.
Result<std::vector<BuildRequest>> KitSolve::read_request() {
  TRY(outputs_, kit_outputs(*request));
  TRY(cache_exports_, kit_cache_exports(*request));
  TRY(cache_imports_, kit_cache_imports(*request, option("cache-from")));
  for (const auto& output : outputs_)
    if (!output.source_date_epoch.empty()) defaults.args["SOURCE_DATE_EPOCH"] = output.source_date_epoch;
  const auto& granted = request->entitlements();
  if (std::find(granted.begin(), granted.end(), "network.host") != granted.end())
    defaults.allow_host_network = true;
  TRY(KitRequests requests, kit_build_requests(options_, defaults));
  several_ = requests.builds.size() > 1;
  TRYV(check_platforms(outputs_, several_));

  for (const auto& name : requests.ignored)
    warnings_.push_back("the build option " + name + " has no effect");
  for (const auto& output : outputs_)
    for (const auto& text : output.ignored) warnings_.push_back("--output with " + text + " has no effect");
  // For a remote context buildx names a policy session even when it has found no policy.
  if (!request->source_policy_session().empty() && option("context").empty())
    warnings_.emplace_back("build policies are not enforced");
  return std::move(requests.builds);
}

Task<Result<>> KitSolve::open_target(BuildRequest wish) {
  const std::string address = option("context");
  const std::string platform = several_ ? wish.platform->text() : "";
  Target& target = targets_.emplace_back();
  target.platform = wish.platform.value_or(host_platform());
  target.steps = std::make_unique<KitSteps>(progress, platform);
  target.build = p_.builder.start(std::move(wish));
  if (halted_) target.build->halt();
  if (address.empty()) co_return co_await target.build->open(dockerfile_, *this);
  const std::string vertex = progress.open("[internal] load remote build context");
  auto opened = co_await target.build->open(is_upload(address) ? upload(address) : Source(), this);
  progress.done(vertex, opened ? "" : progress.words(opened.error()));
  dockerfile_ = target.build->text();
  co_return opened;
}

Task<Result<>> KitSolve::open(KitOptions options, std::map<std::string, std::shared_ptr<KitOutcome>> inputs) {
  options_ = with_git_inputs_as_addresses(std::move(options));
  inputs_ = std::move(inputs);
  auto held = co_await working_.lock(p_.loop);
  CO_TRY(auto wishes, read_request());
  CO_TRY(session_, co_await sessions_.find(request->session()));
  session_->gone()->on_halt(this, [this] { halt(); });
  if (halted_) co_return fail(Code::kCancelled, "context canceled");
  caches_ =
      std::make_unique<KitCaches>(KitCacheParts{p_.images, p_.layers, p_.pull, p_.push, p_.loop}, progress,
                                  session_, [this](std::string registry) { return credentials(registry); });
  file_name_ = wishes[0].dockerfile;
  progress.words = [this](const Error& e) {
    int line = 0;
    return placed(e, line).message;
  };
  CO_TRY(const auto text, co_await given_dockerfile());
  if (text) dockerfile_ = *text;
  const std::string address = option("context");
  if (several_ && is_upload(address))
    co_return fail(Code::kUnsupported,
                   "multi-platform builds with a context from standard input are not supported yet");
  const auto names = names_kept(outputs_);
  for (auto& wish : wishes) {
    wish.keep_image = !several_ && keeps_image(outputs_);
    if (!several_) wish.tags = names;
    if (!address.empty() && !is_upload(address)) wish.remote = address;
    if (!address.empty() && text) wish.dockerfile_text = *text;
    CO_TRYV(co_await open_target(std::move(wish)));
  }
  const std::string asked = option("requestid");
  if (address.empty() && (asked.empty() || asked == "frontend.lint")) CO_TRYV(co_await read_ignore());
  const Build& build = *targets_[0].build;
  if (!asked.empty()) {
    CO_TRY(answer_, answer_to(asked, build));
    co_return Result<>{};
  }
  CO_TRY(const auto warnings, check(build, true));
  if (!warnings.empty()) progress.warn(warnings, source());
  co_return Result<>{};
}

Task<Result<std::string>> KitSolve::fetch_source(kit::Definition definition) {
  if (!session_) {
    CO_TRY(session_, co_await sessions_.find(request->session()));
  }
  co_return co_await sources.fetch(std::move(definition), *this);
}

std::map<std::string, std::string> KitSolve::annotations_for(const std::string& platform) const {
  std::map<std::string, std::string> out;
  for (const auto& output : outputs_)
    for (const auto& [wanted, all] : output.annotations)
      if (wanted.empty() || wanted == platform)
        for (const auto& [name, value] : all) out[name] = value;
  return out;
}

Task<Result<kit::SolveResponse>> KitSolve::run() {
  for (const auto& text : warnings_) co_await targets_[0].steps->warning(text);
  for (at_ = 0; at_ < targets_.size(); ++at_) {
    Target& target = targets_[at_];
    CO_TRY(target.image_id, co_await target.build->run(*target.steps));
    outcome->pins.push_back(
        std::make_unique<Images::Pin>(p_.images, std::vector<std::string>{target.image_id}));
  }
  at_ = 0;
  for (const auto& target : targets_) outcome->images.push_back({target.image_id, target.platform});
  outcome->ended = true;
  outcome->changed.notify(p_.loop);
  const bool are_files = std::ranges::all_of(outputs_, [](const KitOutput& output) {
    return output.kind == KitOutput::Kind::kFolder || output.kind == KitOutput::Kind::kTar;
  });
  for (const auto& target : targets_)
    if (!are_files)
      CO_TRYV(co_await p_.images.annotate(target.image_id, annotations_for(target.platform.text())));
  kit::SolveResponse out;
  for (size_t i = 0; i < outputs_.size(); ++i) CO_TRYV(co_await hand_out(outputs_[i], i, out));
  std::vector<std::string> result, stages;
  for (const auto& target : targets_) {
    result.push_back(target.image_id);
    const auto made = target.build->stage_images();
    stages.insert(stages.end(), made.begin(), made.end());
  }
  for (const auto& wish : cache_exports_) CO_TRYV(co_await caches_->keep(wish, result, stages, out));
  co_return out;
}

Task<void> KitSolve::close() {
  auto held = co_await working_.lock(p_.loop);
  if (!outcome->ended) {
    outcome->ended = true;
    if (outcome->error.message.empty()) outcome->error = {Code::kCancelled, "the build was cancelled"};
    outcome->changed.notify(p_.loop);
  }
  if (session_) session_->gone()->forget(this);
  co_await sources.close();
  for (const auto& target : targets_) co_await target.build->close();
  for (auto& [name, r] : std::exchange(received_, {}))
    co_await folders_.give(std::move(r.folder), std::move(r.entries));
}

// ---- errors

// "Dockerfile:7: COPY failed: ..." -> line 7, "COPY failed: ...": the client shows the lines itself.
Error KitSolve::placed(const Error& error, int& line) const {
  Error out = error;
  const Build* build = at_ < targets_.size() ? targets_[at_].build.get() : nullptr;
  if (build && build->exit_code() != 0) {
    line = build->failed_line();
    out.message = "process \"" + build->failed_command() +
                  "\" did not complete successfully: exit code: " + std::to_string(build->exit_code());
    return out;
  }
  const std::string name = file_name_.substr(file_name_.rfind('/') + 1) + ":";
  const size_t at = out.message.find(name);
  if (at == std::string::npos) return out;
  const size_t digits = at + name.size(), colon = out.message.find(':', digits);
  const auto number = parse_int(std::string_view(out.message).substr(digits, colon - digits));
  if (!number || colon == std::string::npos) return out;
  line = static_cast<int>(*number);
  const bool parse_error = out.message.starts_with("dockerfile parse error: ");
  const std::string rest = out.message.substr(std::min(colon + 2, out.message.size()));
  out.message = parse_error ? "dockerfile parse error on line " + std::to_string(line) + ": " + rest
                            : out.message.substr(0, at) + rest;
  return out;
}

// An error travels in HTTP/2 trailers, where clients accept 64 KiB for each value. The message is
// percent-encoded, and the source is encoded with base64 twice.
static constexpr size_t kMaxMessageBytes = 8 << 10, kMaxSourceBytes = 24 << 10;

// The message may quote a long script; its end has the exit code.
static std::string shortened(const std::string& message) {
  constexpr size_t kKeep = kMaxMessageBytes / 2;
  if (message.size() <= kMaxMessageBytes) return message;
  return message.substr(0, kKeep) + " ... " + message.substr(message.size() - kKeep);
}

// Clients show only a few lines around the error. In a long file the others are emptied, which keeps the line
// numbers.
static std::string source_around(const std::string& text, int first, int last) {
  constexpr int kContextLines = 5;
  if (text.size() <= kMaxSourceBytes) return text;
  std::string out;
  int number = 0;
  for (const auto& line : split(text, '\n')) {
    if (++number > last + kContextLines) break;
    if (number >= first - kContextLines) out += line;
    out += '\n';
  }
  return out;
}

RpcEnd KitSolve::failure(const Error& error) const {
  int line = 0;
  const Error shown = placed(error, line);
  RpcEnd out{2, to_utf8(shortened(shown.message)),
             ""};  // with another status the client puts its name in front
  if (halted_ || error.code == Code::kCancelled) out = {1, "context canceled", ""};
  if (line == 0 || dockerfile_.empty()) return out;
  const int last_line = source().end_of(line);
  const std::string excerpt = source_around(dockerfile_, line, last_line);
  if (excerpt.size() > kMaxSourceBytes) return out;
  const JsonObject begin{{"line", line}}, last{{"line", last_line}};
  const Json place = JsonObject{{"info", JsonObject{{"filename", file_name_}, {"data", base64(excerpt)}}},
                                {"ranges", JsonArray{JsonObject{{"start", begin}, {"end", last}}}}};
  kit::Failure details;
  details.set_code(out.status);
  details.set_message(out.message);
  kit::Any& any = *details.add_details();
  any.set_type_url("github.com/moby/buildkit/errdefs.Source+json");
  any.set_value(dump(place));
  out.details = details.SerializeAsString();
  return out;
}

}  // namespace panal
