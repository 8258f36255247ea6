// Handlers that create images or contact a registry: pull, import, commit, push, login and GET /distribution.
#include <fcntl.h>

#include <algorithm>

#include "api/access/gate.h"
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/image_resolution.h"
#include "api/images/manifests.h"
#include "api/images/platform_param.h"
#include "base/fd.h"
#include "base/host_port.h"
#include "base/text.h"
#include "engine/containers/image_defaults.h"
#include "engine/images/commit.h"
#include "engine/images/multi_platform_store.h"
#include "engine/images/registry/redirects.h"
#include "image/config.h"
#include "image/progress.h"
#include "image/reference.h"
#include "image/url.h"
#include "io/file_source.h"
#include "model/container_json.h"

namespace panal {

namespace {

constexpr int64_t kMaxImportBytes = 256LL << 30;

// Runs an operation and streams its progress to the client. A failure before the first line becomes an HTTP
// error status, and a later failure becomes the last line. The operation is cancelled when the client
// disconnects. For a slow client, only the newest byte count of each layer is queued.
class ProgressStream {
 public:
  ProgressStream(Loop& loop, Call& call, std::shared_ptr<CancelToken> cancel)
      : loop_(loop), call_(call), cancel_(std::move(cancel)) {}

  // After a failed write, the loop cancels `work` and discards its lines until it has returned.
  Task<Result<>> run(std::function<Task<Result<>>(ProgressCallback)> work) {
    // The body is not used, but on_close() requires that it has been read.
    CO_TRYV(co_await call_.http.body(kMaxJsonBody));
    call_.http.on_close([cancel = cancel_] { cancel->cancel(); });
    Scope scope;
    scope.spawn(produce(work));
    Result<> written;
    while (!done_ || !pending_.empty()) {
      if (pending_.empty()) {
        (void)co_await line_added_.wait(loop_);
        continue;
      }
      std::string text;
      for (const auto& line : std::exchange(pending_, {})) text += progress_json(line);
      if (written && !call_.http.has_started())
        written = co_await call_.http.begin_chunked(200, "application/json");
      if (written) written = co_await call_.http.write(text);
      if (!written) cancel_->cancel();
    }
    co_await scope.join();
    CO_TRYV(written);
    // Before the first line, an error can still become the HTTP status. After it, it must go into the stream.
    if (!call_.http.has_started()) co_return result_;
    if (!result_) CO_TRYV(co_await call_.http.write(progress_error_json(result_.error().message)));
    co_return co_await call_.http.end_chunked();
  }

 private:
  Task<void> produce(std::function<Task<Result<>>(ProgressCallback)> work) {
    result_ = co_await work([this](ProgressLine line) { enqueue(std::move(line)); });
    done_ = true;
    line_added_.notify(loop_);
  }
  // Queues a line. Consecutive byte counts for the same layer and status are merged into the latest one, so
  // that a slow client does not make the queue grow.
  void enqueue(ProgressLine line) {
    if (line.current > 0)
      for (auto it = pending_.rbegin(); it != pending_.rend(); ++it) {
        if (it->id != line.id) continue;
        if (it->current > 0 && it->status == line.status) return void(*it = std::move(line));
        break;
      }
    pending_.push_back(std::move(line));
    line_added_.notify(loop_);
  }

  Loop& loop_;
  Call& call_;
  std::shared_ptr<CancelToken> cancel_;
  std::vector<ProgressLine> pending_;
  Event line_added_;
  bool done_ = false;
  Result<> result_;
};

Task<Result<>> pull_image(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  const std::string tag = request.param("tag");
  CO_TRY(ImageRef ref, parse_reference(request.param("fromImage") +
                                       (tag.empty() ? "" : (tag.starts_with("sha256:") ? "@" : ":") + tag)));
  const bool all_tags = ref.tag.empty() && ref.digest.empty();
  call.object = ref.familiar();
  // Any user may fetch what a registry has under a tag, unless that would replace an image that was built
  // here.
  const auto local = deps.images.resolve(ref.familiar());
  if (all_tags || (!ref.tag.empty() && !ref.digest.empty()) || (local && local->repo_digests().empty()))
    CO_TRYV(check_image_name(deps, call.user, ref.familiar()));
  PullOptions options;
  CO_TRY(options.platform, parse_platform(request.param("platform")));
  options.platform_requested = !request.param("platform").empty();
  CO_TRY(options.auth, parse_registry_auth(request.header("x-registry-auth")));
  ProgressStream progress(deps.loop, call, options.cancel);
  const auto work = [&](ProgressCallback report) -> Task<Result<>> {
    if (all_tags) co_return co_await deps.image_pull.pull_all(ref, options, report);
    CO_TRYV(co_await deps.image_pull.pull(ref, options, report));
    co_return Result<>{};
  };
  co_return co_await progress.run(work);
}

// Returns the name that ?repo= and ?tag= give a new image, or "" for none.
std::string target_reference(const HttpRequest& request) {
  const std::string repository = request.param("repo"), tag = request.param("tag");
  return repository.empty() || tag.empty() ? repository : repository + ":" + tag;
}

// `from` is the URL of the archive, or "-" for the request body. It appears in the default message.
Result<ImageImportOptions> parse_import_options(const HttpRequest& request, const std::string& from) {
  ImageImportOptions options;
  options.reference = target_reference(request);
  options.changes = query_values(request, "changes");
  options.message = request.param("message").empty() ? "Imported from " + from : request.param("message");
  TRY(options.platform, parse_platform(request.param("platform")));
  if (options.platform.os != "linux")
    return fail(Code::kInvalid, "operating system is not supported: " + options.platform.os);
  return options;
}

// Maps the server's status to the same class of error for the client.
std::unexpected<Error> download_error(const std::string& url, int status) {
  static const std::map<int, Code> kCodes = {
      {400, Code::kInvalid}, {401, Code::kUnauthorized}, {403, Code::kForbidden}, {404, Code::kNotFound}};
  const auto known = kCodes.find(status);
  return fail(known == kCodes.end() ? Code::kInternal : known->second,
              "failed to GET " + url + " with status " + std::to_string(status));
}

// Returns the URL that `fromSrc` names. The scheme is optional, and spaces in the path need no escape.
Result<std::string> parse_import_url(const std::string& source) {
  const std::string lowered = lower(source);
  const bool has_scheme = lowered.starts_with("http://") || lowered.starts_with("https://");
  const std::string text = has_scheme ? source : "http://" + source;
  const auto url = redirect_target("", text);
  const auto endpoint = url ? endpoint_of(*url) : std::nullopt;
  constexpr std::string_view kHostCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-._";
  // An IPv6 address may be followed by a zone.
  if (endpoint && (endpoint->host.find_first_not_of(kHostCharacters) == std::string::npos ||
                   is_ip(endpoint->host.substr(0, endpoint->host.find('%')))))
    return *url;
  return fail(Code::kInvalid, "invalid URL \"" + to_utf8(redacted_url(text).substr(0, 200)) +
                                  "\": expected [http[s]://]HOST[:PORT]/PATH");
}

// Downloads an archive to a temporary directory, imports it as an image, and streams the progress. The last
// line is the image's ID.
Task<Result<>> import_from_url(ApiDeps& deps, Call& call, std::string source) {
  CO_TRY(const std::string url, parse_import_url(source));
  CO_TRY(const ImageImportOptions options, parse_import_options(call.request(), url));
  const auto cancel = std::make_shared<CancelToken>();
  ProgressStream progress(deps.loop, call, cancel);
  const auto work = [&](ProgressCallback report) -> Task<Result<>> {
    const std::string dir = deps.layers.new_ingest_dir(), path = dir + "/download";
    // The first line commits the response to status 200, so it waits until the server has accepted the
    // request.
    bool accepted = false;
    const auto announce = [&] {
      if (!std::exchange(accepted, true)) report({.status = "Downloading from " + url});
    };
    HttpClientRequest download{
        .url = url, .save_file = path, .limit_bytes = kMaxImportBytes, .cancel = cancel};
    download.progress = [&](int64_t bytes) {
      if (bytes == 0) return;
      announce();
      report({.status = "Importing", .current = bytes});
    };
    auto fetch = [&]() -> Task<Result<std::string>> {
      auto response = co_await follow_redirects(deps.http, download);
      if (!response) co_return fail(Code::kInternal, response.error().message);
      if (response->status != 200) co_return download_error(url, response->status);
      announce();
      const auto file = std::make_shared<Fd>(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
      if (!*file) co_return fail(sys_error(errno, "open", path));
      ImageCommitter committer(deps.loop, deps.images, deps.layers);
      co_return co_await committer.import(file_source(deps.loop, file), options);
    };
    auto id = co_await fetch();
    co_await deps.layers.remove_ingest_dir(dir);
    if (!id) co_return std::unexpected(id.error());
    report({.status = *id});
    co_return Result<>{};
  };
  co_return co_await progress.run(work);
}

Task<Result<>> import_image(ApiDeps& deps, Call& call) {
  if (const auto rights = rights_of(deps, call.user); rights.is_limited())
    co_return rights.deny_without_admin("the import of an image");
  const std::string from = call.request().param("fromSrc");
  // "-" means that the request body is the archive.
  if (from != "-") co_return co_await import_from_url(deps, call, from);
  CO_TRY(ImageImportOptions options, parse_import_options(call.request(), from));
  ImageCommitter committer(deps.loop, deps.images, deps.layers);
  CO_TRY(const std::string id, co_await committer.import(call.body_source(), std::move(options)));
  CO_TRYV(co_await call.http.begin_chunked(200, "application/json"));
  CO_TRYV(co_await call.http.write(progress_json({.status = id})));
  co_return co_await call.http.end_chunked();
}

Task<Result<>> commit_container(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  CO_TRY(const Json body, co_await read_json_body(call));
  CO_TRY(const LivePtr container, deps.containers.find(request.param("container")));
  ImageCommitOptions options;
  options.reference = target_reference(request);
  options.author = request.param("author");
  options.comment = request.param("comment");
  options.parent = container->record.image_id;
  options.chain_ids = container->record.layers;
  for (const std::string& change : query_values(request, "changes"))
    for (const auto& line : split(change, '\n'))
      if (!trim(line).empty()) options.changes.push_back(line);
  CO_TRY(options.config, from_json<ContainerConfig>(body));
  // The request inherits unset fields from the container, as a new container does from its image.
  Image container_image;
  container_image.config = container->record.config;
  CO_TRYV(merge_image_config(options.config, container_image));
  options.created_by = join(container->record.config.cmd.value_or(std::vector<std::string>{}), " ");
  const auto pause =
      request.flag("pause", /*fallback=*/true) ? ContainerFiles::Pause::kYes : ContainerFiles::Pause::kNo;
  const auto write_layer = [&deps, container, pause](Sink sink) {
    return deps.containers.files().export_layer(container, pause, std::move(sink));
  };
  const std::string reference = options.reference, comment = options.comment;
  ImageCommitter committer(deps.loop, deps.images, deps.layers);
  CO_TRY(const std::string id, co_await committer.commit(std::move(options), write_layer));
  deps.events.publish("container", "commit", container->record.id,
                      {{"comment", comment},
                       {"imageID", id},
                       {"imageRef", reference},
                       {"image", container->record.image_ref},
                       {"name", container->record.name}});
  co_return co_await call.reply_json(201, JsonObject{{"Id", id}});
}

// Handles POST /images/create, which is an import with ?fromSrc= and otherwise a pull.
Task<Result<>> create_image(ApiDeps& deps, Call& call) {
  return call.request().param("fromSrc").empty() ? pull_image(deps, call) : import_image(deps, call);
}

Task<Result<>> push_image(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  const std::string tag = request.param("tag");
  CO_TRY(const ImageRef ref, parse_reference(call.arg() + (tag.empty() ? "" : ":" + tag)));
  // API 1.46 added the parameter.
  CO_TRY(const auto platform, read_platform_param(request, 46));
  // A missing platform is reported before the progress stream begins.
  if (platform) {
    CO_TRY(const NamedImage image, deps.images.resolve(ref.familiar()));
    if (!deps.images.catalog().select_platform(image, *platform))
      co_return missing_platform_error(ref.familiar(), image, *platform);
  }
  CO_TRY(const RegistryAuth auth, parse_registry_auth(request.header("x-registry-auth")));
  const auto cancel = std::make_shared<CancelToken>();
  ProgressStream progress(deps.loop, call, cancel);
  const auto work = [&](ProgressCallback report) {
    return deps.image_push.push(ref, platform, auth, cancel, report);
  };
  co_return co_await progress.run(work);
}

Task<Result<>> login_to_registry(ApiDeps& deps, Call& call) {
  CO_TRY(const std::string body, co_await call.http.body(kMaxJsonBody));
  CO_TRY(const RegistryAuth auth, auth_from_json(body));
  const auto cancel = call.cancel_on_disconnect();
  CO_TRY(const RegistryLogin login, co_await deps.registry.login(auth, cancel));
  co_return co_await call.reply_json(
      200, JsonObject{{"Status", login.status}, {"IdentityToken", login.identity_token}});
}

Json descriptor_json_with_platforms(const DistributionInfo& descriptor) {
  JsonArray platforms;
  for (const auto& platform : descriptor.platforms) platforms.push_back(platform_json(platform));
  return JsonObject{{"Descriptor", JsonObject{{"mediaType", descriptor.media_type},
                                              {"digest", descriptor.digest},
                                              {"size", descriptor.size_bytes}}},
                    {"Platforms", platforms}};
}

// Handles GET /distribution/{name}/json. The docker CLI calls it to get the digest that it pins in a service
// spec.
Task<Result<>> inspect_distribution(ApiDeps& deps, Call& call) {
  CO_TRY(const ImageRef ref, parse_tagged_reference(call.arg()));
  CO_TRY(const RegistryAuth auth, parse_registry_auth(call.request().header("x-registry-auth")));
  // The body is not used, but on_close() requires that it has been read.
  CO_TRYV(co_await call.http.body(kMaxJsonBody));
  const auto cancel = call.cancel_on_disconnect();
  const auto descriptor = co_await describe_image(deps, ref, auth, cancel);
  if (!cancel->is_cancelled())
    deps.recent_lookups.put(ref.familiar(),
                            descriptor ? Result<std::string>(descriptor->digest) : fail(descriptor.error()),
                            deps.loop.now());
  if (!descriptor) co_return fail(descriptor.error());
  co_return co_await call.reply_json(200, descriptor_json_with_platforms(*descriptor));
}

}  // namespace

void add_image_transfer_routes(Api& api) {
  // The leader uses this callback to resolve the images of services that follow a tag.
  api.deps().swarm.hooks().resolve_digest = [&api](std::string image, std::string auth,
                                                   std::shared_ptr<CancelToken> cancel) {
    return resolve_tracked_digest(api.deps(), std::move(image), std::move(auth), std::move(cancel));
  };
  api.route("POST", "/images/create", Access::kDeploy, create_image);
  api.route("POST", "/commit", Access::kAdmin, commit_container);
  api.route("POST", "/images/{*}/push", {Access::kDeploy, Subject::kImage}, push_image);
  api.route("POST", "/auth", Access::kDeploy, login_to_registry);
  api.route("GET", "/distribution/{*}/json", Access::kDeploy, inspect_distribution);
}

}  // namespace panal
