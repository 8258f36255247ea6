#include "build/builder.h"

#include <algorithm>

#include "base/fd.h"
#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "build/squash.h"
#include "build/stage_builder.h"
#include "image/reference.h"

namespace panal {

// Unmounts everything in a build directory and removes it.
static Task<void> remove_build_dir(BuildDeps& deps, std::string dir) {
  for (const auto& entry : list_dir(dir)) {
    (void)deps.layers.unmount(dir + "/" + entry);
    (void)co_await deps.layers.unmount_rootfs(dir + "/" + entry);
  }
  const auto work = [dir] { return remove_tree(dir); };
  if (auto removed = co_await blocking(deps.loop, work, Lane::kLong); !removed)
    log::warn("msg=\"failed to remove a build directory\" dir={} error=\"{}\"", dir, removed.error().message);
}

Task<void> Builder::remove_stale_dirs() {
  const auto entries = list_dir(deps_.dir);
  for (const auto& name : entries)
    if (name != "cache" && name != "contexts" && name != "history")
      co_await remove_build_dir(deps_, deps_.dir + "/" + name);
}

const CopyDigest* CopyDigestCache::find(const std::string& key) const {
  const auto it = digests_.find(key);
  return it == digests_.end() ? nullptr : &it->second;
}

void CopyDigestCache::insert(std::string key, CopyDigest digest) {
  static constexpr size_t kMaxEntries = 1024;
  if (!digests_.insert_or_assign(key, std::move(digest)).second) return;
  order_.push_back(std::move(key));
  if (order_.size() <= kMaxEntries) return;
  digests_.erase(order_.front());
  order_.pop_front();
}

Build::Build(BuildDeps& deps, CacheMounts& cache_mounts, CopyDigestCache& copy_digests, BuildRequest request)
    : deps_(deps), cache_mounts_(cache_mounts), copy_digests_(copy_digests), request_(std::move(request)) {}

// Proxy arguments need no ARG instruction and are not recorded in the image.
bool is_proxy_arg(const std::string& name) {
  static const std::set<std::string> kNames = {"http_proxy", "https_proxy", "ftp_proxy", "no_proxy",
                                               "all_proxy"};
  return kNames.contains(lower(name));
}

Result<> Build::resolve_global_args() {
  const auto set_platform_args = [this](const std::string& prefix, const ImagePlatform& platform) {
    global_args_[prefix + "PLATFORM"] = platform.text();
    global_args_[prefix + "OS"] = platform.os;
    global_args_[prefix + "ARCH"] = platform.architecture;
    global_args_[prefix + "VARIANT"] = platform.variant;
  };
  set_platform_args("BUILD", host_platform());
  set_platform_args("TARGET", request_.platform.value_or(host_platform()));
  const std::string& last_stage_name = file_.stages.back().name;
  global_args_["TARGETSTAGE"] = !request_.target.empty()  ? request_.target
                                : last_stage_name.empty() ? "default"
                                                          : last_stage_name;
  for (const auto& name : platform_arg_names()) {
    std::string& value = global_args_[name];
    if (const auto provided = request_.args.find(name); provided != request_.args.end() && provided->second)
      value = *provided->second;
  }
  const auto lookup = [this](const std::string& name) { return global_arg(name); };
  for (const auto& instruction : file_.arguments)
    for (size_t i = 0; i < instruction.pairs.size(); ++i) {
      const auto& [name, value] = instruction.pairs[i];
      declared_args_.insert(name);
      if (const auto provided = request_.args.find(name);
          provided != request_.args.end() && provided->second) {
        global_args_[name] = *provided->second;
      } else if (instruction.has_value[i]) {
        TRY(global_args_[name], expand_word(value, file_.escape, lookup));
      }
    }
  if (const auto provided = request_.args.find("SOURCE_DATE_EPOCH");
      provided != request_.args.end() && provided->second && !provided->second->empty()) {
    const auto seconds = parse_int(*provided->second);
    if (!seconds || *seconds < 0)
      return fail(Code::kInvalid, "invalid SOURCE_DATE_EPOCH: " + provided->second->substr(0, 64));
    epoch_ = *seconds;
  }
  return {};
}

std::optional<std::string> Build::global_arg(const std::string& name) const {
  const auto it = global_args_.find(name);
  return it == global_args_.end() ? std::nullopt : std::optional(it->second);
}

std::string Build::build_arg(const std::string& name) const {
  const auto it = request_.args.find(name);
  return it == request_.args.end() ? "" : it->second.value_or("");
}

// The CLI adds a Dockerfile from standard input or from outside the context as ".dockerfile." plus 20 hex
// digits.
std::string Build::dockerfile_name() const {
  const std::string name = request_.dockerfile.substr(request_.dockerfile.rfind('/') + 1);
  constexpr std::string_view kGeneratedPrefix = ".dockerfile.";
  return name.starts_with(kGeneratedPrefix) && name.size() == kGeneratedPrefix.size() + 20 ? "Dockerfile"
                                                                                           : name;
}

Result<> Build::read_dockerfile() {
  auto text = request_.dockerfile_text ? Result<std::string>(*request_.dockerfile_text)
                                       : deps_.layers.read_in_root(context_.root, request_.dockerfile);
  if (!text && request_.dockerfile == "Dockerfile")
    text = deps_.layers.read_in_root(context_.root, "dockerfile");
  if (!text && client_)
    return fail(Code::kInvalid,
                "failed to read dockerfile: open " + request_.dockerfile + ": no such file or directory");
  if (!text) return fail(Code::kInvalid, "Cannot locate specified Dockerfile: " + request_.dockerfile);
  TRYV(parse_and_plan(*text));
  std::string ignore;
  for (const std::string& file : {request_.dockerfile + ".dockerignore", std::string(".dockerignore")})
    if (ignore.empty())
      if (auto lines = deps_.layers.read_in_root(context_.root, file)) {
        TRY(ignore, decode_text_file(*lines));
      }
  context_.ignore = split(ignore, '\n');
  return {};
}

Result<> Build::parse_and_plan(std::string_view text) {
  dockerfile_text_ = text;
  if (trim(text).empty())
    return fail(Code::kInvalid, "the Dockerfile (" + request_.dockerfile + ") cannot be empty");
  const std::string name = dockerfile_name();
  auto parsed = parse_dockerfile(text, name);
  if (!parsed) return fail(wrap("dockerfile parse error", parsed.error()));
  file_ = std::move(*parsed);
  TRYV(resolve_global_args());
  const auto lookup = [this](const std::string& variable) { return global_arg(variable); };
  TRY(plan_, plan_build(file_, request_.target, lookup, name,
                        client_ ? StageSelection::kNeeded : StageSelection::kAlsoUnnamed));
  if (!request_.labels.empty()) {  // --label adds one step to the target stage
    Instruction instruction;
    instruction.keyword = Keyword::kLabel;
    instruction.text = "LABEL";
    instruction.line = file_.stages[plan_.target].from.line;
    for (const auto& [key, value] : request_.labels) {
      const auto quote = [this](const std::string& text) {
        std::string out = "\"";
        for (const char c : text)
          out += (c == '"' || c == '$' || c == file_.escape ? std::string(1, file_.escape) : "") + c;
        return out + "\"";
      };
      instruction.pairs.emplace_back(quote(key), quote(value));
      instruction.text += " " + key + "=" + value;
    }
    file_.stages[plan_.target].steps.push_back(std::move(instruction));
    ++plan_.step_count;
    for (size_t i = plan_.target + 1; i < plan_.stages.size(); ++i) ++plan_.stages[i].first_step;
  }
  results_ = std::vector<StageResult>(file_.stages.size());
  return {};
}

Result<> Build::create_work_dir() {
  for (auto& tag : request_.tags) {
    TRY(const ImageRef ref, parse_tagged_reference(tag));
    if (!ref.digest.empty()) return fail(Code::kInvalid, "refusing to create a tag with a digest reference");
    tag = ref.familiar();
  }
  dir_ = deps_.dir + "/" + hex(deps_.entropy.bytes(8));
  context_.root = dir_ + "/context";
  TRYV(make_dirs(deps_.dir, 0700));
  return make_dirs(context_.root, 0755);
}

Task<Result<>> Build::open(Source body, BuildClient* client) {
  client_ = client;
  context_state_ = ContextState::kComplete;
  CO_TRYV(create_work_dir());
  CO_TRYV(co_await load_context(std::move(body)));
  co_return read_dockerfile();
}

Task<Result<>> Build::open(std::string dockerfile, BuildClient& client) {
  client_ = &client;
  CO_TRYV(create_work_dir());
  co_return parse_and_plan(dockerfile);
}

Task<Result<>> Build::ensure_context(bool entire_context) {
  if (!client_) co_return Result<>{};
  auto lock = co_await context_mutex_.lock(deps_.loop);
  auto paths = entire_context ? std::nullopt : context_paths(file_, plan_);
  const ContextState required_state = paths ? ContextState::kPartial : ContextState::kComplete;
  if (context_state_ >= required_state || (paths && paths->empty())) co_return Result<>{};
  CO_TRY(context_, co_await client_->load_context(std::move(paths)));
  context_state_ = required_state;
  co_return Result<>{};
}

Task<Result<std::optional<NamedContext>>> Build::find_named_context(std::string name) {
  if (!client_ || name.empty()) co_return std::nullopt;
  CO_TRY(auto out, co_await client_->find_named_context(std::move(name)));
  if (out && !out->url.empty()) {
    auto lock = co_await context_mutex_.lock(deps_.loop);
    if (!remote_contexts_.contains(out->url)) {
      CO_TRY(remote_contexts_[out->url], co_await fetch_context(out->url));
    }
    out->files = remote_contexts_[out->url];
  }
  if (out && out->image_name == "scratch") {
    out->image_name.clear();
    out->files.root = new_path("scratch");
    CO_TRYV(make_dirs(out->files.root, 0755));
  }
  if (out && !out->image_name.empty()) {
    CO_TRY(out->image_id,
           co_await ensure_image(out->image_name, request_.platform, [](const ProgressLine&) {}));
  }
  co_return out;
}

Task<Result<std::string>> Build::mount_result(std::string image_id) {
  CO_TRY(const std::string dir, co_await mount_image(std::move(image_id)));
  co_return dir + "/merged";
}

Task<Result<RootfsView>> Build::combine_roots(std::map<std::string, std::string> roots) {
  RootfsView out;
  if (const auto single_root = roots.find(""); single_root != roots.end()) {
    out.root = single_root->second;
    co_return out;
  }
  out.root = new_path("folders");
  for (const auto& [dir, root] : roots) {
    CO_TRYV(make_dirs(out.root + "/" + dir, 0755));
    out.mounts.push_back({root, "/" + dir, true});
  }
  co_return out;
}

Task<void> Build::close() {
  results_.clear();
  if (!dir_.empty()) co_await remove_build_dir(deps_, dir_);
}

std::vector<std::string> Build::unused_args() const {
  std::vector<std::string> out;
  for (const auto& [name, value] : request_.args)
    if (!declared_args_.contains(name) && !is_proxy_arg(name) && name != "SOURCE_DATE_EPOCH" &&
        !name.starts_with("BUILDKIT_"))
      out.push_back(name);
  return out;
}

Task<Result<std::string>> Build::mount_image(std::string id, LayerStore::IdMapping ids) {
  std::vector<int64_t> numbers;
  if (!id.empty()) {
    CO_TRY(const Image* image, deps_.images.find(id));
    numbers = deps_.images.layer_numbers(*image);
  }
  const std::string dir = new_path("root");
  CO_TRYV(make_dirs(dir, 0700));
  CO_TRYV(
      co_await deps_.layers.mount_rootfs(dir, std::move(numbers), LayerStore::Durability::kVolatile, ids));
  co_return dir;
}

Task<Result<std::string>> Build::ensure_image(std::string name, std::optional<ImagePlatform> platform,
                                              ProgressCallback report) {
  const auto matches_platform = [&](const Image& image) {
    return !platform || is_platform_compatible(platform_of(image), *platform);
  };
  const std::string key = name + " " + (platform ? platform->text() : "");
  while (pulling_.contains(key)) (void)co_await pull_finished_.wait(deps_.loop);
  if (const auto previous = pulled_.find(key); previous != pulled_.end())
    if (deps_.images.find(previous->second)) co_return previous->second;
  const auto local = deps_.images.find(name);
  if (local && matches_platform(**local) && !request_.pull) co_return (*local)->id;
  CO_TRY(ImageRef ref, parse_tagged_reference(name));
  PullOptions options;
  options.for_builds = local && !matches_platform(**local);  // keeps the tag on the image for this platform
  if (platform) {
    options.platform = *platform;
    options.platform_requested = true;
  }
  options.cancel = cancel_;
  for (const auto& [registry, auth] : request_.auths)
    if (registry == ref.domain || registry == "https://" + ref.domain ||
        registry.find("//" + ref.domain + "/") != std::string::npos ||
        (ref.domain == "docker.io" && registry.find("index.docker.io") != std::string::npos))
      options.auth = auth;
  pulling_.insert(key);
  if (client_)
    if (auto auth = co_await client_->get_credentials(ref.domain))
      if (!auth->username.empty() || !auth->identity_token.empty()) options.auth = *auth;
  std::optional<Error> registry_error;  // more useful than a failed peer lookup
  const auto from_registry = [&]() -> Task<Result<std::string>> {
    auto pulled = co_await deps_.pull.pull(ref, options, report);
    if (!pulled) registry_error = pulled.error();
    co_return pulled;
  };
  const bool use_peers = deps_.peers.has_peers() && !local && !request_.pull &&
                         (!platform || is_platform_compatible(host_platform(), *platform));
  auto id = use_peers ? co_await deps_.peers.ensure(name, from_registry, cancel_) : co_await from_registry();
  if (!id && registry_error) id = std::unexpected(*registry_error);
  pulling_.erase(key);
  pull_finished_.notify(deps_.loop);
  if (id) pulled_[key] = *id;
  co_return id;
}

Task<void> Build::run_stage(size_t stage_index, BuildReporter& reporter) {
  StageResult& result = results_[stage_index];
  for (const size_t dependency : plan_.stages[stage_index].dependencies)
    while (!results_[dependency].finished && !is_cancelled()) (void)co_await stage_finished_.wait(deps_.loop);
  if (!is_cancelled()) {
    StageBuilder stage(*this, reporter, stage_index);
    auto status = co_await stage.run();
    result.image_id = stage.image_id();
    result.pins = stage.release_pins();
    result.arguments = stage.arguments();
    result.base_id = stage.base_id();
    if (!status) {
      if (!failure_) {
        failure_ = status.error();
        exit_code_ = stage.exit_code();
        failed_command_ = stage.command();
      }
      reporter.on_stage_failed(stage_index, status.error());
      cancel_->cancel();  // stops the other stages
    }
  }
  result.finished = true;
  stage_finished_.notify(deps_.loop);
  reporter.on_stage_finished(stage_index, failure_ ? "" : result.image_id);
}

std::vector<std::string> Build::stage_images() const {
  std::vector<std::string> out;
  for (const auto& result : results_)
    if (!result.image_id.empty()) out.push_back(result.image_id);
  return out;
}

Task<Result<>> Build::ensure_stage(size_t stage_index) {
  if (!plan_.stages[stage_index].needed) {
    const auto lookup = [this](const std::string& variable) { return global_arg(variable); };
    CO_TRY(const BuildPlan extended,
           plan_build(file_, std::to_string(stage_index), lookup, dockerfile_name()));
    for (size_t i = 0; i <= stage_index; ++i) {
      if (!extended.stages[i].needed || plan_.stages[i].needed) continue;
      plan_.stages[i] = extended.stages[i];
      start_stage_(i);
    }
  }
  while (!results_[stage_index].finished && !is_cancelled()) (void)co_await stage_finished_.wait(deps_.loop);
  if (is_cancelled()) co_return fail(Code::kCancelled, "the build was cancelled");
  co_return Result<>{};
}

Task<Result<std::string>> Build::run(BuildReporter& reporter) {
  for (const auto& warning : file_.warnings) co_await reporter.on_warning(warning);
  reporter.plan(file_, plan_);
  for (const auto& name : request_.cache_from)
    if (const auto local = deps_.images.find(name)) cache_images_.push_back({**local, {}});
  if (client_) cache_images_ = co_await client_->import_caches();
  Scope scope;
  start_stage_ = [&](size_t i) { scope.spawn(run_stage(i, reporter)); };
  for (size_t i = 0; i < plan_.stages.size(); ++i) {
    if (plan_.stages[i].needed)
      scope.spawn(run_stage(i, reporter));
    else
      reporter.on_stage_finished(i);
  }
  const int callback_key = 0;
  cancel_->on_cancel(&callback_key, [this] { stage_finished_.notify(deps_.loop); });
  co_await scope.join();
  cancel_->remove_callback(&callback_key);
  if (failure_) co_return std::unexpected(*failure_);
  if (is_cancelled()) co_return fail(Code::kCancelled, "the build was cancelled");
  StageResult& target = results_[plan_.target];
  std::string id = target.image_id;
  if (id.empty()) co_return fail(Code::kInvalid, "No image was generated. Is your Dockerfile empty?");
  if (request_.squash) {
    CO_TRY(const std::string base, co_await mount_image(target.base_id));
    const WallTime created = epoch_ ? WallTime(std::chrono::seconds(*epoch_)) : deps_.loop.wall_now();
    const SquashJob job{id, target.base_id, base + "/merged", new_path("squash"), created};
    CO_TRY(id, co_await squash_image(deps_, job));
    target.pins.push_back(std::make_unique<Images::Pin>(deps_.images, std::vector<std::string>{id}));
  }
  if (request_.keep_image) CO_TRYV(co_await deps_.images.mark_build_result(id));
  for (const auto& tag : request_.tags) CO_TRYV(co_await deps_.images.tag(id, tag));
  co_return id;
}

}  // namespace panal
