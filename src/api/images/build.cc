// Handlers for POST /build, /build/cancel and /build/prune, and for BuildKit's connections. A build with
// version=2 goes to BuildKitBuilds; every other one runs on the classic builder.
#include <algorithm>
#include <array>

#include "api/access/build_policy.h"
#include "api/api.h"
#include "api/body.h"
#include "api/images/buildkit_builds.h"
#include "base/text.h"
#include "builder/build.h"
#include "builder/buildkit/server.h"
#include "builder/cache/filter.h"
#include "builder/classic_progress.h"
#include "image/registry_auth.h"
#include "model/container_json.h"
#include "node/image_gc/image_census.h"

namespace panal {

namespace {

template <class T>
Result<T> read_json_param(const HttpRequest& request, const std::string& name) {
  const std::string text = request.param(name);
  if (text.empty() || text == "null") return T{};
  auto parsed = decode_json<T>(text);
  if (!parsed) return fail(Code::kInvalid, "error reading " + name + ": " + parsed.error().message);
  return *parsed;
}

// Parses an integer query parameter into `out`, which is unchanged if the parameter is absent.
Result<> read_int_param(const HttpRequest& request, const std::string& name, int64_t& out) {
  const std::string text = request.param(name);
  if (text.empty()) return {};
  const auto value = parse_int(text);
  if (!value) return fail(Code::kInvalid, "invalid value for " + name + ": " + text.substr(0, 64));
  out = *value;
  return {};
}

// Parses X-Registry-Config, which has the client's credentials by registry, as JSON in base64.
Result<std::map<std::string, RegistryAuth>> parse_registry_config(const std::string& header) {
  std::map<std::string, RegistryAuth> out;
  if (header.empty()) return out;
  const auto text = base64_decode(header);
  const auto json = text ? parse_json(*text) : fail(Code::kInvalid, "");
  if (json && json->is_null()) return out;  // Docker's Go client without a login
  if (!json || !json->is_object())
    return fail(Code::kInvalid, "invalid X-Registry-Config header: expected a base64-encoded JSON object");
  for (const auto& [registry, auth] : json->get_object()) {
    TRY(out[registry], auth_from_json(dump(auth)));
  }
  return out;
}

// Parses the parameter "buildargs", a JSON object. An argument whose value is null maps to nullopt.
Result<std::map<std::string, std::optional<std::string>>> parse_build_args(const HttpRequest& request) {
  std::map<std::string, std::optional<std::string>> out;
  const std::string text = request.param("buildargs");
  if (text.empty() || text == "null") return out;
  const auto json = parse_json(text);
  if (!json || !json->is_object()) return fail(Code::kInvalid, "error reading build args: not a JSON object");
  for (const auto& [name, value] : json->get_object()) {
    if (!value.is_null() && !value.is_string())
      return fail(Code::kInvalid,
                  "error reading build args: the value of " + std::string(name) + " is not a string");
    out[name] = value.is_null() ? std::nullopt : std::optional(str(value));
  }
  return out;
}

// Reads the parameters for the containers of RUN steps: resource limits, security options and extra hosts.
Result<> read_run_options(const HttpRequest& request, HostConfig& host) {
  for (auto [name, field] : {std::pair{"memory", &host.memory},
                             {"memswap", &host.memory_swap},
                             {"cpushares", &host.cpu_shares},
                             {"cpuperiod", &host.cpu_period},
                             {"cpuquota", &host.cpu_quota},
                             {"shmsize", &host.shm_size}})
    TRYV(read_int_param(request, name, *field));
  host.cpuset_cpus = request.param("cpusetcpus");
  host.cpuset_mems = request.param("cpusetmems");
  host.cgroup_parent = request.param("cgroupparent");
  TRY(host.ulimits, read_json_param<std::vector<Ulimit>>(request, "ulimits"));
  TRY(host.security_opt, read_json_param<std::vector<std::string>>(request, "securityopt"));
  for (const std::string& value : query_values(request, "extrahosts")) {
    if (value.empty()) continue;
    // Each value is either one "HOST:IP" entry or a JSON array of them.
    if (!value.starts_with('['))
      host.extra_hosts.push_back(value);
    else {
      TRY(const auto list, decode_json<std::vector<std::string>>(value));
      host.extra_hosts.insert(host.extra_hosts.end(), list.begin(), list.end());
    }
  }
  return {};
}

Result<BuildRequest> parse_build_request(const HttpRequest& request) {
  BuildRequest build_request;
  const std::string version = request.param("version");
  if (!version.empty() && version != "1" && version != "2")
    return fail(Code::kInvalid, "invalid version \"" + version.substr(0, 64) + "\"");
  const std::string outputs = request.param("outputs");
  if (version != "2" && !outputs.empty() && outputs != "null" && outputs != "[]")
    return fail(Code::kUnsupported, "outputs is not supported by the classic builder: use version=2");
  build_request.squash = request.flag("squash");
  if (const std::string isolation = request.param("isolation"); !isolation.empty() && isolation != "default")
    return fail(Code::kInvalid, "isolation " + isolation + " is not supported on Linux");
  if (!request.param("dockerfile").empty()) build_request.dockerfile = request.param("dockerfile");
  build_request.remote = request.param("remote");
  build_request.target = request.param("target");
  build_request.tags = query_values(request, "t");
  std::erase(build_request.tags, "");
  TRY(build_request.cache_from, read_json_param<std::vector<std::string>>(request, "cachefrom"));
  TRY(build_request.args, parse_build_args(request));
  TRY(build_request.labels, (read_json_param<std::map<std::string, std::string>>(request, "labels")));
  build_request.no_cache = request.flag("nocache");
  build_request.pull = request.flag("pull");
  build_request.quiet = request.flag("q");
  // "rm" removes the containers of successful steps. "forcerm" also removes that of a failed step.
  build_request.keep_containers = !request.flag("rm", /*fallback=*/true) && !request.flag("forcerm");
  build_request.keep_failed_containers = !request.flag("forcerm");
  if (!request.param("platform").empty()) {
    TRY(build_request.platform, parse_platform(request.param("platform")));
  }
  if (!request.param("networkmode").empty()) build_request.network = request.param("networkmode");
  TRYV(read_run_options(request, build_request.host));
  TRY(build_request.auths, parse_registry_config(request.header("x-registry-config")));
  return build_request;
}

// Runs the build and streams its progress to the client. The build is cancelled when the client disconnects.
Task<Result<>> stream_classic_build(ApiDeps& deps, Call& call, Build& build, bool quiet, bool squash) {
  ClassicProgress progress(deps.loop, build.file().stages.size(), quiet);
  Result<std::string> image_id;
  call.http.on_close([&build] { build.cancel(); });
  CO_TRYV(co_await call.http.begin_chunked(200, "application/json"));
  const auto work = [&]() -> Task<void> { image_id = co_await build.run(progress); };
  Scope scope;
  scope.spawn(work());
  Result<> written;
  // An empty text means that the build has ended. After a failed write, the loop still runs until then.
  for (std::string text; !(text = co_await progress.next()).empty();) {
    if (written) written = co_await call.http.write(text);
    if (!written) {
      build.cancel();
      progress.abandon();
    }
  }
  co_await scope.join();
  CO_TRYV(written);
  std::string summary;
  if (!image_id) {
    JsonObject detail{{"message", to_utf8(image_id.error().message)}};
    if (build.failure() && build.failure()->exit_code != 0) detail["code"] = build.failure()->exit_code;
    summary =
        dump(JsonObject{{"errorDetail", detail}, {"error", to_utf8(image_id.error().message)}}) + "\r\n";
  } else {
    const std::string& id = *image_id;
    // The progress has reported the ID of the last step, so the client still needs that of the squashed
    // image.
    if (squash)
      summary += dump(JsonObject{{"id", "moby.image.id"}, {"aux", JsonObject{{"ID", id}}}}) + "\r\n";
    if (const auto unused = build.arguments().unused(); !unused.empty() && !quiet)
      summary += ClassicProgress::stream_line("[Warning] One or more build-args [" + join(unused, " ") +
                                              "] were not consumed\n");
    // The short ID is the 12 digits after "sha256:".
    summary +=
        ClassicProgress::stream_line(quiet ? id + "\n" : "Successfully built " + id.substr(7, 12) + "\n");
    for (const auto& tag : quiet ? std::vector<std::string>{} : build.tags())
      summary += ClassicProgress::stream_line("Successfully tagged " + tag + "\n");
  }
  CO_TRYV(co_await call.http.write(summary));
  co_return co_await call.http.end_chunked();
}

// Handles POST /build: runs the whole build, with BuildKit for version=2 and otherwise with the classic
// builder.
Task<Result<>> handle_build(ApiDeps& deps, Call& call, BuildKitBuilds& buildkit) {
  CO_TRY(BuildRequest build_request, parse_build_request(call.request()));
  build_request.policy = build_policy_of(deps, call);
  call.is_audited = !build_request.policy;  // The policy records the build.
  call.object = join(build_request.tags, ",");
  // The user could neither see nor remove them.
  if (build_request.policy) build_request.keep_containers = build_request.keep_failed_containers = false;
  if (call.request().param("version") == "2")
    co_return co_await buildkit.build(call, std::move(build_request));
  const bool quiet = build_request.quiet;
  const bool squash = build_request.squash;
  const auto build = deps.builder.create_build(std::move(build_request));
  auto result = co_await build->open_with_context(call.body_source());
  if (result) result = co_await stream_classic_build(deps, call, *build, quiet, squash);
  co_await build->close();
  co_return result;
}

Task<Result<>> cancel_build(BuildKitBuilds& buildkit, Call& call) {
  const std::string id = call.request().param("id");
  if (id.empty()) co_return fail(Code::kInvalid, "build ID not provided");
  buildkit.cancel(call, id);
  co_return co_await call.reply(200);
}

// Applies one value of the "id" filter. The cache shows only a prefix of an image ID, but users may also
// filter by the full ID.
bool matches_id_prefix(const CacheUsage& usage, const std::string& prefix) {
  const std::string digits = prefix.starts_with("sha256:") ? prefix.substr(7) : prefix;
  // A "regular" entry is the image of a build step. The other types are directories.
  return usage.id.starts_with(usage.type == "regular" ? digits.substr(0, usage.id.size()) : digits);
}

constexpr std::array kCacheFilters = {"parent", "type", "description", "inuse", "shared", "private"};

Task<Result<>> prune_build_cache(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  CO_TRY(const Filters filters, Filters::parse(request, {"until", "id", "label", "label!", "parent", "type",
                                                         "description", "inuse", "shared", "private"}));
  BuildCache::PruneOptions options;
  // "keep-storage" is the older name of "reserved-space", which overrides it.
  CO_TRYV(read_int_param(request, "keep-storage", options.reserved_bytes));
  CO_TRYV(read_int_param(request, "reserved-space", options.reserved_bytes));
  CO_TRYV(read_int_param(request, "max-used-space", options.max_used_bytes));
  CO_TRYV(read_int_param(request, "min-free-space", options.min_free_bytes));
  CO_TRY(const auto until, filters.until(deps.loop.wall_now()));
  options.all = request.flag("all");
  const auto matches_filters = [&](const CacheUsage& usage) {
    const auto matches_id = [&](const std::string& id) { return matches_id_prefix(usage, id); };
    const auto matches_field = [&](const std::string& name) {
      return std::ranges::all_of(filters.get(name), [&](const std::string& value) {
        return cache_field_equals(usage, name, value);
      });
    };
    return (!until || (usage.last_used && *usage.last_used < *until)) &&
           filters.matches_prune_labels(usage.labels) && filters.matches_any("id", matches_id) &&
           std::ranges::all_of(kCacheFilters, matches_field);
  };
  if (!request.param("filters").empty() && request.param("filters") != "{}") options.filter = matches_filters;
  CO_TRY(const BuildCache::PruneResult pruned, co_await deps.buildkit.cache().prune(std::move(options)));
  JsonArray ids;
  for (const auto& [id, usage] : pruned.entries) ids.push_back(Json(id));
  deps.events.publish("builder", "prune", "", {{"reclaimed", std::to_string(pruned.bytes)}});
  co_return co_await call.reply_json(
      200, JsonObject{{"CachesDeleted", null_if_empty(ids)}, {"SpaceReclaimed", pruned.bytes}});
}

// POST /grpc and POST /session upgrade the connection to HTTP/2, and pass it to BuildKitServer.
Task<Result<Stream*>> upgrade_to_http2(Call& call) {
  if (call.request().header("upgrade") != "h2c")
    co_return fail(Code::kInvalid, "invalid request: the \"Upgrade: h2c\" header is missing");
  // dockerode sends an empty chunked body, which is not part of the HTTP/2 connection.
  CO_TRYV(co_await call.http.body(kMaxJsonBody));
  co_return co_await call.http.upgrade("h2c");
}

Task<Result<>> serve_buildkit_grpc(ApiDeps& deps, Call& call) {
  CO_TRY(Stream* const stream, co_await upgrade_to_http2(call));
  const BuildKitServer::Policy policy = build_policy_of(deps, call);
  call.is_audited = !policy;
  co_await deps.buildkit.serve(*stream, policy);
  co_return Result<>{};
}

Task<Result<>> attach_buildkit_session(ApiDeps& deps, Call& call) {
  const std::string id = call.request().header("x-docker-expose-session-uuid");
  if (id.empty()) co_return fail(Code::kInvalid, "invalid build session: the session ID is missing");
  CO_TRY(Stream* const stream, co_await upgrade_to_http2(call));
  co_await deps.buildkit.attach_session(*stream, id,
                                        call.request().header("x-docker-expose-session-sharedkey"));
  co_return Result<>{};
}

}  // namespace

void add_build_routes(Api& api) {
  api.deps().buildkit.cache().find_service_images = [&deps = api.deps()] {
    return find_service_images(deps.swarm, deps.images, deps.layers);
  };
  const auto buildkit = std::make_shared<BuildKitBuilds>(api.deps());
  api.route("POST", "/build", Access::kDeploy,
            [buildkit](ApiDeps& deps, Call& call) { return handle_build(deps, call, *buildkit); });
  api.route("POST", "/build/cancel", Access::kDeploy,
            [buildkit](ApiDeps&, Call& call) { return cancel_build(*buildkit, call); });
  api.route("POST", "/build/prune", Access::kAdmin, prune_build_cache);
  api.route("POST", "/grpc", Access::kDeploy, serve_buildkit_grpc);
  api.route("POST", "/session", Access::kDeploy, attach_buildkit_session);
}

}  // namespace panal
