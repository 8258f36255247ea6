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

// A build's folder with what is mounted in it.
static Task<void> drop_folder(BuildParts& parts, std::string dir) {
  for (const auto& part : list_dir(dir))
    (void)parts.layers.unmount(dir + "/" + part),
        (void)co_await parts.layers.unmount_rootfs(dir + "/" + part);
  const auto work = [dir] { return remove_tree(dir); };
  if (auto gone = co_await blocking(parts.loop, work, Lane::kLong); !gone)
    log::warn("msg=\"failed to remove a build directory\" dir={} error=\"{}\"", dir, gone.error().message);
}

Task<void> Builder::collect() {
  const auto left = list_dir(parts_.dir);
  for (const auto& name : left)
    if (name != "cache" && name != "contexts" && name != "history")
      co_await drop_folder(parts_, parts_.dir + "/" + name);
}

const CopyDigest* CopyMemo::find(const std::string& key) const {
  const auto it = known_.find(key);
  return it == known_.end() ? nullptr : &it->second;
}

void CopyMemo::keep(std::string key, CopyDigest digest) {
  static constexpr size_t kMost = 1024;
  if (!known_.insert_or_assign(key, std::move(digest)).second) return;
  order_.push_back(std::move(key));
  if (order_.size() <= kMost) return;
  known_.erase(order_.front());
  order_.pop_front();
}

Build::Build(BuildParts& parts, CacheMounts& caches, CopyMemo& memo, BuildRequest request)
    : parts_(parts), caches_(caches), memo_(memo), request_(std::move(request)) {}

// Proxies are taken without an ARG and leave no trace in the image.
bool is_proxy_arg(const std::string& name) {
  static const std::set<std::string> kNames = {"http_proxy", "https_proxy", "ftp_proxy", "no_proxy",
                                               "all_proxy"};
  return kNames.contains(lower(name));
}

Result<> Build::take_globals() {
  const auto name_platform = [this](const std::string& prefix, const ImagePlatform& p) {
    globals_[prefix + "PLATFORM"] = p.text(), globals_[prefix + "OS"] = p.os,
                      globals_[prefix + "ARCH"] = p.architecture, globals_[prefix + "VARIANT"] = p.variant;
  };
  name_platform("BUILD", host_platform());
  name_platform("TARGET", request_.platform.value_or(host_platform()));
  const std::string& last = file_.stages.back().name;
  globals_["TARGETSTAGE"] = !request_.target.empty() ? request_.target : last.empty() ? "default" : last;
  for (const auto& name : platform_names()) {
    std::string& value = globals_[name];
    if (const auto given = request_.args.find(name); given != request_.args.end() && given->second)
      value = *given->second;
  }
  const auto look = [this](const std::string& name) { return global(name); };
  for (const auto& in : file_.arguments)
    for (size_t i = 0; i < in.pairs.size(); ++i) {
      const auto& [name, value] = in.pairs[i];
      declared_.insert(name);
      if (const auto given = request_.args.find(name); given != request_.args.end() && given->second) {
        globals_[name] = *given->second;
      } else if (in.has_value[i]) {
        TRY(globals_[name], expand_word(value, file_.escape, look));
      }
    }
  if (const auto given = request_.args.find("SOURCE_DATE_EPOCH");
      given != request_.args.end() && given->second && !given->second->empty()) {
    const auto seconds = parse_int(*given->second);
    if (!seconds || *seconds < 0)
      return fail(Code::kInvalid, "invalid SOURCE_DATE_EPOCH: " + given->second->substr(0, 64));
    epoch_ = *seconds;
  }
  return {};
}

std::optional<std::string> Build::global(const std::string& name) const {
  const auto it = globals_.find(name);
  return it == globals_.end() ? std::nullopt : std::optional(it->second);
}

std::string Build::argument(const std::string& name) const {
  const auto it = request_.args.find(name);
  return it == request_.args.end() ? "" : it->second.value_or("");
}

// One that the CLI took from standard input or from elsewhere it calls ".dockerfile." and 20 hex digits.
std::string Build::file_name() const {
  const std::string name = request_.dockerfile.substr(request_.dockerfile.rfind('/') + 1);
  constexpr std::string_view kGiven = ".dockerfile.";
  return name.starts_with(kGiven) && name.size() == kGiven.size() + 20 ? "Dockerfile" : name;
}

Result<> Build::read_dockerfile() {
  auto text = request_.dockerfile_text ? Result<std::string>(*request_.dockerfile_text)
                                       : parts_.layers.read_in_root(context_.root, request_.dockerfile);
  if (!text && request_.dockerfile == "Dockerfile")
    text = parts_.layers.read_in_root(context_.root, "dockerfile");
  if (!text && client_)
    return fail(Code::kInvalid,
                "failed to read dockerfile: open " + request_.dockerfile + ": no such file or directory");
  if (!text) return fail(Code::kInvalid, "Cannot locate specified Dockerfile: " + request_.dockerfile);
  TRYV(understand(*text));
  std::string ignore;
  for (const std::string& file : {request_.dockerfile + ".dockerignore", std::string(".dockerignore")})
    if (ignore.empty())
      if (auto lines = parts_.layers.read_in_root(context_.root, file)) {
        TRY(ignore, plain_text(*lines));
      }
  context_.ignore = split(ignore, '\n');
  return {};
}

Result<> Build::understand(std::string_view text) {
  text_ = text;
  if (trim(text).empty())
    return fail(Code::kInvalid, "the Dockerfile (" + request_.dockerfile + ") cannot be empty");
  const std::string name = file_name();
  auto parsed = parse_dockerfile(text, name);
  if (!parsed) return fail(wrap("dockerfile parse error", parsed.error()));
  file_ = std::move(*parsed);
  TRYV(take_globals());
  const auto look = [this](const std::string& variable) { return global(variable); };
  TRY(plan_,
      plan_build(file_, request_.target, look, name, client_ ? Stages::kNeeded : Stages::kAlsoUnnamed));
  if (!request_.labels.empty()) {  // one more step of the target
    Instruction in;
    in.word = Word::kLabel, in.text = "LABEL", in.line = file_.stages[plan_.target].from.line;
    for (const auto& [key, value] : request_.labels) {
      const auto literal = [this](const std::string& text) {
        std::string out = "\"";
        for (const char c : text)
          out += (c == '"' || c == '$' || c == file_.escape ? std::string(1, file_.escape) : "") + c;
        return out + "\"";
      };
      in.pairs.emplace_back(literal(key), literal(value)), in.text += " " + key + "=" + value;
    }
    file_.stages[plan_.target].steps.push_back(std::move(in));
    ++plan_.steps;
    for (size_t i = plan_.target + 1; i < plan_.stages.size(); ++i) ++plan_.stages[i].first_step;
  }
  results_ = std::vector<StageResult>(file_.stages.size());
  return {};
}

Result<> Build::begin() {
  for (auto& tag : request_.tags) {
    TRY(const ImageRef ref, parse_tagged(tag));
    if (!ref.digest.empty()) return fail(Code::kInvalid, "refusing to create a tag with a digest reference");
    tag = ref.familiar();
  }
  dir_ = parts_.dir + "/" + hex(parts_.entropy.bytes(8));
  context_.root = dir_ + "/context";
  TRYV(make_dirs(parts_.dir, 0700));
  return make_dirs(context_.root, 0755);
}

Task<Result<>> Build::open(Source body, BuildClient* client) {
  client_ = client;
  taken_ = Taken::kAll;
  CO_TRYV(begin());
  CO_TRYV(co_await take_context(std::move(body)));
  co_return read_dockerfile();
}

Task<Result<>> Build::open(std::string dockerfile, BuildClient& client) {
  client_ = &client;
  CO_TRYV(begin());
  co_return understand(dockerfile);
}

Task<Result<>> Build::need_context(bool whole) {
  if (!client_) co_return Result<>{};
  auto held = co_await taking_.lock(parts_.loop);
  auto paths = whole ? std::nullopt : context_paths(file_, plan_);
  const Taken wanted = paths ? Taken::kPaths : Taken::kAll;
  if (taken_ >= wanted || (paths && paths->empty())) co_return Result<>{};
  CO_TRY(context_, co_await client_->context(std::move(paths)));
  taken_ = wanted;
  co_return Result<>{};
}

Task<Result<std::optional<NamedContext>>> Build::named(std::string name) {
  if (!client_ || name.empty()) co_return std::nullopt;
  CO_TRY(auto out, co_await client_->named(std::move(name)));
  if (out && !out->address.empty()) {
    auto held = co_await taking_.lock(parts_.loop);
    if (!fetched_.contains(out->address)) {
      CO_TRY(fetched_[out->address], co_await fetch_context(out->address));
    }
    out->folder = fetched_[out->address];
  }
  if (out && out->image_name == "scratch") {
    out->image_name.clear();
    out->folder.root = new_path("scratch");
    CO_TRYV(make_dirs(out->folder.root, 0755));
  }
  if (out && !out->image_name.empty()) {
    CO_TRY(out->image_id,
           co_await image_named(out->image_name, request_.platform, [](const ProgressLine&) {}));
  }
  co_return out;
}

Task<Result<std::string>> Build::result_root(std::string image_id) {
  CO_TRY(const std::string dir, co_await mount_image(std::move(image_id)));
  co_return dir + "/merged";
}

Task<Result<Tree>> Build::tree_of(std::map<std::string, std::string> roots) {
  Tree out;
  if (const auto whole = roots.find(""); whole != roots.end()) {
    out.root = whole->second;
    co_return out;
  }
  out.root = new_path("folders");
  for (const auto& [folder, root] : roots) {
    CO_TRYV(make_dirs(out.root + "/" + folder, 0755));
    out.mounts.push_back({root, "/" + folder, true});
  }
  co_return out;
}

Task<void> Build::close() {
  results_.clear();
  if (!dir_.empty()) co_await drop_folder(parts_, dir_);
}

std::vector<std::string> Build::unused_args() const {
  std::vector<std::string> out;
  for (const auto& [name, value] : request_.args)
    if (!declared_.contains(name) && !is_proxy_arg(name) && name != "SOURCE_DATE_EPOCH" &&
        !name.starts_with("BUILDKIT_"))
      out.push_back(name);
  return out;
}

Task<Result<std::string>> Build::mount_image(std::string id, Layers::Ids ids) {
  std::vector<int64_t> numbers;
  if (!id.empty()) {
    CO_TRY(const Image* image, parts_.images.find(id));
    numbers = parts_.images.layer_numbers(*image);
  }
  const std::string dir = new_path("root");
  CO_TRYV(make_dirs(dir, 0700));
  CO_TRYV(co_await parts_.layers.mount_rootfs(dir, std::move(numbers), Layers::Lasts::kUntilCrash, ids));
  co_return dir;
}

Task<Result<std::string>> Build::image_named(std::string name, std::optional<ImagePlatform> platform,
                                             Report report) {
  const auto fits = [&](const Image& image) {
    return !platform || platform_fits(platform_of(image), *platform);
  };
  const std::string key = name + " " + (platform ? platform->text() : "");
  while (pulling_.contains(key)) (void)co_await pull_ended_.wait(parts_.loop);
  if (const auto brought = pulled_.find(key); brought != pulled_.end())
    if (parts_.images.find(brought->second)) co_return brought->second;
  const auto here = parts_.images.find(name);
  if (here && fits(**here) && !request_.pull) co_return (*here)->id;
  CO_TRY(ImageRef ref, parse_tagged(name));
  PullOptions options;
  options.for_builds = here && !fits(**here);  // the name stays with the image that runs here
  if (platform) options.platform = *platform, options.platform_asked = true;
  options.halt = halt_;
  for (const auto& [registry, auth] : request_.auths)
    if (registry == ref.domain || registry == "https://" + ref.domain ||
        registry.find("//" + ref.domain + "/") != std::string::npos ||
        (ref.domain == "docker.io" && registry.find("index.docker.io") != std::string::npos))
      options.auth = auth;
  pulling_.insert(key);
  if (client_)
    if (auto auth = co_await client_->credentials(ref.domain))
      if (!auth->username.empty() || !auth->identity_token.empty()) options.auth = *auth;
  std::optional<Error> refusal;  // of the registry, which says more than that no node has it
  const auto from_registry = [&]() -> Task<Result<std::string>> {
    auto pulled = co_await parts_.pull.pull(ref, options, report);
    if (!pulled) refusal = pulled.error();
    co_return pulled;
  };
  const bool asks_peers = parts_.peers.has_peers() && !here && !request_.pull &&
                          (!platform || platform_fits(host_platform(), *platform));
  auto id = asks_peers ? co_await parts_.peers.ensure(name, from_registry, halt_) : co_await from_registry();
  if (!id && refusal) id = std::unexpected(*refusal);
  pulling_.erase(key);
  pull_ended_.notify(parts_.loop);
  if (id) pulled_[key] = *id;
  co_return id;
}

Task<void> Build::run_stage(size_t at, BuildReport& report) {
  StageResult& result = results_[at];
  for (const size_t other : plan_.stages[at].needs)
    while (!results_[other].ended && !halted()) (void)co_await stage_ended_.wait(parts_.loop);
  if (!halted()) {
    StageRun stage(*this, report, at);
    auto done = co_await stage.run();
    result.image_id = stage.image_id(), result.pins = stage.take_pins();
    result.arguments = stage.arguments();
    result.base_id = stage.base_id();
    if (!done) {
      if (!failure_) {
        failure_ = done.error();
        exit_code_ = stage.exit_code();
        failed_command_ = stage.command();
      }
      report.failed(at, done.error());
      halt_->halt();  // the other stages are of no use any more
    }
  }
  result.ended = true;
  stage_ended_.notify(parts_.loop);
  report.end_stage(at, failure_ ? "" : result.image_id);
}

std::vector<std::string> Build::stage_images() const {
  std::vector<std::string> out;
  for (const auto& result : results_)
    if (!result.image_id.empty()) out.push_back(result.image_id);
  return out;
}

Task<Result<>> Build::need_stage(size_t at) {
  if (!plan_.stages[at].wanted) {
    const auto look = [this](const std::string& variable) { return global(variable); };
    CO_TRY(const BuildPlan more, plan_build(file_, std::to_string(at), look, file_name()));
    for (size_t i = 0; i <= at; ++i) {
      if (!more.stages[i].wanted || plan_.stages[i].wanted) continue;
      plan_.stages[i] = more.stages[i];
      start_stage_(i);
    }
  }
  while (!results_[at].ended && !halted()) (void)co_await stage_ended_.wait(parts_.loop);
  if (halted()) co_return fail(Code::kCancelled, "the build was cancelled");
  co_return Result<>{};
}

Task<Result<std::string>> Build::run(BuildReport& report) {
  for (const auto& warning : file_.warnings) co_await report.warning(warning);
  report.plan(file_, plan_);
  for (const auto& name : request_.cache_from)
    if (const auto here = parts_.images.find(name)) cache_images_.push_back({**here, {}});
  if (client_) cache_images_ = co_await client_->caches();
  Scope scope;
  start_stage_ = [&](size_t i) { scope.spawn(run_stage(i, report)); };
  for (size_t i = 0; i < plan_.stages.size(); ++i) {
    if (plan_.stages[i].wanted)
      scope.spawn(run_stage(i, report));
    else
      report.end_stage(i);
  }
  const int woken = 0;
  halt_->on_halt(&woken, [this] { stage_ended_.notify(parts_.loop); });
  co_await scope.join();
  halt_->forget(&woken);
  if (failure_) co_return std::unexpected(*failure_);
  if (halted()) co_return fail(Code::kCancelled, "the build was cancelled");
  StageResult& target = results_[plan_.target];
  std::string id = target.image_id;
  if (id.empty()) co_return fail(Code::kInvalid, "No image was generated. Is your Dockerfile empty?");
  if (request_.squash) {
    CO_TRY(const std::string base, co_await mount_image(target.base_id));
    const WallTime created = epoch_ ? WallTime(std::chrono::seconds(*epoch_)) : parts_.loop.wall_now();
    const SquashJob job{id, target.base_id, base + "/merged", new_path("squash"), created};
    CO_TRY(id, co_await squash_image(parts_, job));
    target.pins.push_back(std::make_unique<Images::Pin>(parts_.images, std::vector<std::string>{id}));
  }
  if (request_.keep_image) CO_TRYV(co_await parts_.images.keep(id));
  for (const auto& tag : request_.tags) CO_TRYV(co_await parts_.images.tag(id, tag));
  co_return id;
}

}  // namespace panal
