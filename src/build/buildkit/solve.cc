#include "build/buildkit/solve.h"

#include <algorithm>

#include "base/json.h"
#include "base/text.h"

namespace panal {

std::string BuildKitSolve::option(const std::string& name) const {
  const auto it = options_.find(name);
  return it == options_.end() ? "" : it->second;
}

void BuildKitSolve::cancel() {
  if (std::exchange(cancelled_, true)) return;
  for (const auto& target : targets_) target.build->cancel();
  sources.cancel();
  if (session_ && request->session().empty()) session_->closed()->cancel();  // stops registry transfers
  changed.notify(deps_.loop);
}

// ---- Dockerfile

// The linter sees only local base images, because a warning does not justify a pull.
LintContext BuildKitSolve::lint_context(const Build& build) const {
  LintContext out;
  out.globals = [&build](const std::string& name) { return build.global_arg(name); };
  out.build_args = [this](const std::string& name) { return build_arg(name); };
  if (option("requestid").empty() || !option("target").empty()) out.plan = &build.plan();
  out.ignore = ignore_;
  for (const auto& stage : build.plan().stages) {
    const auto image = deps_.images.find(stage.base);
    if (!image) continue;
    const ContainerConfig& config = (*image)->config;
    out.images[stage.base] = {config.env, config.on_build, !config.shell.empty(),
                              platform_of(**image).text()};
  }
  return out;
}

std::optional<std::string> BuildKitSolve::build_arg(const std::string& name) const {
  const auto it = options_.find("build-arg:" + name);
  return it == options_.end() ? std::nullopt : std::optional(it->second);
}

// Returns the lint warnings. With `fail_on_warning`, they become an error if the Dockerfile or the client has
// set error=true.
Result<std::vector<LintWarning>> BuildKitSolve::lint(const Build& build, bool fail_on_warning) const {
  TRY(const LintOptions options,
      resolve_lint_options(dockerfile_, option("build-arg:BUILDKIT_DOCKERFILE_CHECK")));
  auto found = lint_dockerfile(build.file(), dockerfile_, options, lint_context(build));
  if (!fail_on_warning || !options.error || found.empty()) return found;
  std::set<std::string> rules;
  for (const auto& warning : found) rules.insert(warning.rule);
  return fail(Code::kInvalid, "lint violation found for rules: " +
                                  join(std::vector<std::string>(rules.begin(), rules.end()), ", "));
}

DockerfileText BuildKitSolve::dockerfile_source() const {
  return {file_name_, dockerfile_, last_lines(dockerfile_)};
}

Result<SubrequestResult> BuildKitSolve::run_subrequest(const std::string& subrequest,
                                                       const Build& build) const {
  const DockerfileText text = dockerfile_source();
  if (subrequest == "frontend.subrequests.describe") return describe_subrequests();
  if (subrequest == "frontend.targets") return targets_result(list_targets(build.file(), dockerfile_), text);
  if (subrequest == "frontend.lint") {
    TRY(const auto warnings, lint(build, false));
    return lint_result(warnings, text);
  }
  if (subrequest != "frontend.outline")
    return fail(Code::kUnsupported, "--call=" + subrequest.substr(0, 64) + " is not supported yet");
  const Variables globals = [&build](const std::string& name) { return build.global_arg(name); };
  const Variables build_args = [this](const std::string& name) { return build_arg(name); };
  TRY(const Outline outline, make_outline(build.file(), dockerfile_, build.plan(), globals, build_args));
  return outline_result(outline, text);
}

// Receives the Dockerfile from the client. Returns nullopt if it is part of a remote context.
Task<Result<std::optional<std::string>>> BuildKitSolve::receive_dockerfile() {
  const std::string key = option("dockerfilekey"), dir_name = key.empty() ? "dockerfile" : key;
  if (key.empty() && !option("context").empty()) co_return std::nullopt;
  const std::vector<std::string> names = {file_name_, file_name_ + ".dockerignore", lower(file_name_)};
  CO_TRY(const auto files, co_await receive_files("[internal] load build definition from " + file_name_,
                                                  "transferring dockerfile:", {dir_name, names, {}}));
  auto text = files.find(file_name_);
  if (text == files.end() && file_name_ == "Dockerfile") text = files.find("dockerfile");
  if (text == files.end())
    co_return fail(Code::kInvalid,
                   "failed to read dockerfile: open " + file_name_ + ": no such file or directory");
  if (const auto dockerfile_ignore = files.find(file_name_ + ".dockerignore");
      dockerfile_ignore != files.end())
    ignore_text_ = dockerfile_ignore->second;
  co_return text->second;
}

// ---- Build

static std::vector<std::string> image_tags(const std::vector<BuildOutput>& outputs) {
  std::vector<std::string> out;
  for (const auto& output : outputs)
    if (output.kind == BuildOutput::Kind::kImage && !output.by_digest)
      out.insert(out.end(), output.names.begin(), output.names.end());
  return out;
}

static bool keeps_image(const std::vector<BuildOutput>& outputs) {
  return std::ranges::any_of(outputs,
                             [](const auto& output) { return output.kind == BuildOutput::Kind::kImage; });
}

static Result<> check_platforms(const std::vector<BuildOutput>& outputs, bool multi_platform) {
  for (const auto& output : outputs) {
    if (!multi_platform && !output.index_annotations.empty())
      return fail(Code::kInvalid, "index annotations not supported for single platform export");
    if (multi_platform && output.kind == BuildOutput::Kind::kImage && !output.push)
      return fail(
          Code::kUnsupported,
          "the local image store cannot hold a multi-platform image: use --push or --output type=oci");
    if (multi_platform && output.platform_split == false)
      return fail(Code::kUnsupported,
                  "--output with platform-split=false is not supported for multi-platform builds");
  }
  return {};
}

// Parses the options, outputs and caches, and warns about what has no effect.
Result<std::vector<BuildRequest>> BuildKitSolve::read_request() {
  TRY(outputs_, parse_outputs(*request));
  TRY(cache_exports_, parse_cache_exports(*request));
  TRY(cache_imports_, parse_cache_imports(*request, option("cache-from")));
  for (const auto& output : outputs_)
    if (!output.source_date_epoch.empty()) defaults.args["SOURCE_DATE_EPOCH"] = output.source_date_epoch;
  const auto& granted = request->entitlements();
  if (std::find(granted.begin(), granted.end(), "network.host") != granted.end())
    defaults.allow_host_network = true;
  TRY(FrontendBuilds requests, parse_frontend_options(options_, defaults));
  multi_platform_ = requests.builds.size() > 1;
  TRYV(check_platforms(outputs_, multi_platform_));

  for (const auto& name : requests.ignored)
    warnings_.push_back("the build option " + name + " has no effect");
  for (const auto& output : outputs_)
    for (const auto& text : output.ignored) warnings_.push_back("--output with " + text + " has no effect");
  // For a remote context, buildx names a policy session even when it has found no policy.
  if (!request->source_policy_session().empty() && option("context").empty())
    warnings_.emplace_back("build policies are not enforced");
  return std::move(requests.builds);
}

Task<Result<>> BuildKitSolve::open_target(BuildRequest build_request) {
  const std::string url = option("context");
  const std::string platform = multi_platform_ ? build_request.platform->text() : "";
  Target& target = targets_.emplace_back();
  target.platform = build_request.platform.value_or(host_platform());
  target.steps = std::make_unique<BuildKitStepReporter>(progress, platform);
  target.build = deps_.builder.create_build(std::move(build_request));
  if (cancelled_) target.build->cancel();
  if (url.empty()) co_return co_await target.build->open(dockerfile_, *this);
  const std::string vertex = progress.start_vertex("[internal] load remote build context");
  auto opened = co_await target.build->open(is_upload(url) ? upload_source(url) : Source(), this);
  progress.finish_vertex(vertex, opened ? "" : progress.format_error(opened.error()));
  dockerfile_ = target.build->dockerfile_text();
  co_return opened;
}

Task<Result<>> BuildKitSolve::open(FrontendOptions options,
                                   std::map<std::string, std::shared_ptr<SolveOutcome>> inputs) {
  options_ = with_git_inputs_as_addresses(std::move(options));
  inputs_ = std::move(inputs);
  auto lock = co_await open_mutex_.lock(deps_.loop);
  CO_TRY(auto build_requests, read_request());
  CO_TRY(session_, co_await sessions_.find(request->session()));
  session_->closed()->on_cancel(this, [this] { cancel(); });
  if (cancelled_) co_return fail(Code::kCancelled, "context canceled");
  caches_ = std::make_unique<RemoteCaches>(
      RemoteCacheDeps{deps_.images, deps_.layers, deps_.pull, deps_.push, deps_.loop}, progress, session_,
      [this](std::string registry) { return get_credentials(registry); });
  file_name_ = build_requests[0].dockerfile;
  progress.format_error = [this](const Error& e) {
    int line = 0;
    return locate_error(e, line).message;
  };
  CO_TRY(const auto text, co_await receive_dockerfile());
  if (text) dockerfile_ = *text;
  const std::string url = option("context");
  if (multi_platform_ && is_upload(url))
    co_return fail(Code::kUnsupported,
                   "multi-platform builds with a context from standard input are not supported yet");
  const auto names = image_tags(outputs_);
  for (auto& build_request : build_requests) {
    build_request.keep_image = !multi_platform_ && keeps_image(outputs_);
    if (!multi_platform_) build_request.tags = names;
    if (!url.empty() && !is_upload(url)) build_request.remote = url;
    if (!url.empty() && text) build_request.dockerfile_text = *text;
    CO_TRYV(co_await open_target(std::move(build_request)));
  }
  const std::string subrequest = option("requestid");
  if (url.empty() && (subrequest.empty() || subrequest == "frontend.lint")) CO_TRYV(co_await read_ignore());
  const Build& build = *targets_[0].build;
  if (!subrequest.empty()) {
    CO_TRY(subrequest_result_, run_subrequest(subrequest, build));
    co_return Result<>{};
  }
  CO_TRY(const auto warnings, lint(build, true));
  if (!warnings.empty()) progress.warn(warnings, dockerfile_source());
  co_return Result<>{};
}

Task<Result<std::string>> BuildKitSolve::fetch_source(kit::Definition definition) {
  if (!session_) {
    CO_TRY(session_, co_await sessions_.find(request->session()));
  }
  co_return co_await sources.fetch(std::move(definition), *this);
}

std::map<std::string, std::string> BuildKitSolve::annotations_for(const std::string& platform) const {
  std::map<std::string, std::string> out;
  for (const auto& output : outputs_)
    for (const auto& [annotation_platform, annotations] : output.annotations)
      if (annotation_platform.empty() || annotation_platform == platform)
        for (const auto& [name, value] : annotations) out[name] = value;
  return out;
}

Task<Result<kit::SolveResponse>> BuildKitSolve::run() {
  for (const auto& text : warnings_) co_await targets_[0].steps->on_warning(text);
  for (current_target_ = 0; current_target_ < targets_.size(); ++current_target_) {
    Target& target = targets_[current_target_];
    CO_TRY(target.image_id, co_await target.build->run(*target.steps));
    outcome->pins.push_back(
        std::make_unique<Images::Pin>(deps_.images, std::vector<std::string>{target.image_id}));
  }
  current_target_ = 0;
  for (const auto& target : targets_) outcome->images.push_back({target.image_id, target.platform});
  outcome->finished = true;
  outcome->changed.notify(deps_.loop);
  const bool exports_files_only = std::ranges::all_of(outputs_, [](const BuildOutput& output) {
    return output.kind == BuildOutput::Kind::kDirectory || output.kind == BuildOutput::Kind::kTar;
  });
  for (const auto& target : targets_)
    if (!exports_files_only)
      CO_TRYV(co_await deps_.images.annotate(target.image_id, annotations_for(target.platform.text())));
  kit::SolveResponse out;
  for (size_t i = 0; i < outputs_.size(); ++i) CO_TRYV(co_await export_output(outputs_[i], i, out));
  std::vector<std::string> result, stages;
  for (const auto& target : targets_) {
    result.push_back(target.image_id);
    const auto stage_images = target.build->stage_images();
    stages.insert(stages.end(), stage_images.begin(), stage_images.end());
  }
  for (const auto& cache : cache_exports_)
    CO_TRYV(co_await caches_->export_cache(cache, result, stages, out));
  co_return out;
}

Task<void> BuildKitSolve::close() {
  auto lock = co_await open_mutex_.lock(deps_.loop);
  if (!outcome->finished) {
    outcome->finished = true;
    if (outcome->error.message.empty()) outcome->error = {Code::kCancelled, "the build was cancelled"};
    outcome->changed.notify(deps_.loop);
  }
  if (session_) session_->closed()->remove_callback(this);
  co_await sources.close();
  for (const auto& target : targets_) co_await target.build->close();
  for (auto& [name, received] : std::exchange(received_, {}))
    co_await contexts_.release(std::move(received.copy), std::move(received.entries));
}

// ---- Errors

// Splits "Dockerfile:7: COPY failed: ..." into line 7 and "COPY failed: ...", because the client prints the
// source lines itself.
Error BuildKitSolve::locate_error(const Error& error, int& line) const {
  Error out = error;
  const Build* build = current_target_ < targets_.size() ? targets_[current_target_].build.get() : nullptr;
  if (build && build->exit_code() != 0) {
    line = build->failed_line();
    out.message = "process \"" + build->failed_command() +
                  "\" did not complete successfully: exit code: " + std::to_string(build->exit_code());
    return out;
  }
  const std::string name = file_name_.substr(file_name_.rfind('/') + 1) + ":";
  const size_t pos = out.message.find(name);
  if (pos == std::string::npos) return out;
  const size_t digits = pos + name.size(), colon = out.message.find(':', digits);
  const auto line_number = parse_int(std::string_view(out.message).substr(digits, colon - digits));
  if (!line_number || colon == std::string::npos) return out;
  line = static_cast<int>(*line_number);
  const bool parse_error = out.message.starts_with("dockerfile parse error: ");
  const std::string rest = out.message.substr(std::min(colon + 2, out.message.size()));
  out.message = parse_error ? "dockerfile parse error on line " + std::to_string(line) + ": " + rest
                            : out.message.substr(0, pos) + rest;
  return out;
}

// An error travels in HTTP/2 trailers, where clients accept 64 KiB for each value. The message is
// percent-encoded, and the source is encoded with base64 twice.
static constexpr size_t kMaxMessageBytes = 8 << 10, kMaxSourceBytes = 24 << 10;

// Removes the middle of a long message. The message may quote a long script, and its end has the exit code.
static std::string truncate_message(const std::string& message) {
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
  int line_number = 0;
  for (const auto& line : split(text, '\n')) {
    if (++line_number > last + kContextLines) break;
    if (line_number >= first - kContextLines) out += line;
    out += '\n';
  }
  return out;
}

RpcStatus BuildKitSolve::to_rpc_status(const Error& error) const {
  int line = 0;
  const Error located = locate_error(error, line);
  RpcStatus out{2, to_utf8(truncate_message(located.message)),
                // The client would prefix the message with the name of any status other than 2 (unknown).
                ""};
  if (cancelled_ || error.code == Code::kCancelled) out = {1, "context canceled", ""};
  if (line == 0 || dockerfile_.empty()) return out;
  const int last_line = dockerfile_source().last_line_of(line);
  const std::string excerpt = source_around(dockerfile_, line, last_line);
  if (excerpt.size() > kMaxSourceBytes) return out;
  const JsonObject begin{{"line", line}}, last{{"line", last_line}};
  const Json location =
      JsonObject{{"info", JsonObject{{"filename", file_name_}, {"data", base64_encode(excerpt)}}},
                 {"ranges", JsonArray{JsonObject{{"start", begin}, {"end", last}}}}};
  kit::Failure details;
  details.set_code(out.status);
  details.set_message(out.message);
  kit::Any& any = *details.add_details();
  any.set_type_url("github.com/moby/buildkit/errdefs.Source+json");
  any.set_value(dump(location));
  out.details = details.SerializeAsString();
  return out;
}

}  // namespace panal
