// POST /build with the classic builder, the build cache, and the prune of it.
#include <algorithm>
#include <array>

#include "api/api.h"
#include "api/body.h"
#include "api/images/buildkit_builds.h"
#include "base/text.h"
#include "build/builder.h"
#include "build/buildkit/server.h"
#include "build/cache/filter.h"
#include "build/classic_progress.h"
#include "image/registry.h"
#include "model/container_json.h"

namespace panal {

namespace {

template <class T>
Result<T> json_param(const HttpRequest& r, const std::string& name) {
  const std::string text = r.param(name);
  if (text.empty() || text == "null") return T{};
  auto parsed = from_text<T>(text);
  if (!parsed) return fail(Code::kInvalid, "error reading " + name + ": " + parsed.error().message);
  return *parsed;
}

Result<> take_number(const HttpRequest& r, const std::string& name, int64_t& out) {
  const std::string text = r.param(name);
  if (text.empty()) return {};
  const auto n = parse_int(text);
  if (!n) return fail(Code::kInvalid, "invalid value for " + name + ": " + text.substr(0, 64));
  out = *n;
  return {};
}

Result<std::map<std::string, RegistryAuth>> registry_config(const std::string& header) {
  std::map<std::string, RegistryAuth> out;
  if (header.empty()) return out;
  const auto text = unbase64(header);
  const auto json = text ? parse_json(*text) : fail(Code::kInvalid, "");
  if (json && json->is_null()) return out;  // Docker's own Go client, without a login
  if (!json || !json->is_object())
    return fail(Code::kInvalid, "invalid X-Registry-Config header: expected a base64-encoded JSON object");
  for (const auto& [registry, auth] : json->get_object()) {
    TRY(out[registry], auth_from_json(dump(auth)));
  }
  return out;
}

Result<std::map<std::string, std::optional<std::string>>> build_args(const HttpRequest& r) {
  std::map<std::string, std::optional<std::string>> out;
  const std::string text = r.param("buildargs");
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

Result<> take_limits(const HttpRequest& r, HostConfig& host) {
  for (auto [name, into] : {std::pair{"memory", &host.memory},
                            {"memswap", &host.memory_swap},
                            {"cpushares", &host.cpu_shares},
                            {"cpuperiod", &host.cpu_period},
                            {"cpuquota", &host.cpu_quota},
                            {"shmsize", &host.shm_size}})
    TRYV(take_number(r, name, *into));
  host.cpuset_cpus = r.param("cpusetcpus"), host.cpuset_mems = r.param("cpusetmems"),
  host.cgroup_parent = r.param("cgroupparent");
  TRY(host.ulimits, json_param<std::vector<Ulimit>>(r, "ulimits"));
  TRY(host.security_opt, json_param<std::vector<std::string>>(r, "securityopt"));
  for (auto [it, end] = r.query.equal_range("extrahosts"); it != end; ++it) {
    if (it->second.empty()) continue;
    if (!it->second.starts_with('['))
      host.extra_hosts.push_back(it->second);
    else {
      TRY(const auto list, from_text<std::vector<std::string>>(it->second));
      host.extra_hosts.insert(host.extra_hosts.end(), list.begin(), list.end());
    }
  }
  return {};
}

Result<BuildRequest> request_of(const HttpRequest& r) {
  BuildRequest out;
  const std::string version = r.param("version");
  if (!version.empty() && version != "1" && version != "2")
    return fail(Code::kInvalid, "invalid version \"" + version.substr(0, 64) + "\"");
  const std::string outputs = r.param("outputs");
  if (version != "2" && !outputs.empty() && outputs != "null" && outputs != "[]")
    return fail(Code::kUnsupported, "outputs is not supported by the classic builder: use version=2");
  out.squash = r.flag("squash");
  if (const std::string isolation = r.param("isolation"); !isolation.empty() && isolation != "default")
    return fail(Code::kInvalid, "isolation " + isolation + " is not supported on Linux");
  if (!r.param("dockerfile").empty()) out.dockerfile = r.param("dockerfile");
  out.remote = r.param("remote"), out.target = r.param("target");
  for (auto [it, end] = r.query.equal_range("t"); it != end; ++it)
    if (!it->second.empty()) out.tags.push_back(it->second);
  TRY(out.cache_from, json_param<std::vector<std::string>>(r, "cachefrom"));
  TRY(out.args, build_args(r));
  TRY(out.labels, (json_param<std::map<std::string, std::string>>(r, "labels")));
  out.no_cache = r.flag("nocache"), out.pull = r.flag("pull"), out.quiet = r.flag("q");
  out.keep_containers = !r.flag("rm", true) && !r.flag("forcerm");
  out.keep_failed_containers = !r.flag("forcerm");
  if (!r.param("platform").empty()) {
    TRY(out.platform, parse_platform(r.param("platform")));
  }
  if (!r.param("networkmode").empty()) out.network = r.param("networkmode");
  TRYV(take_limits(r, out.host));
  TRY(out.auths, registry_config(r.header("x-registry-config")));
  return out;
}

// Passes the transcript on until the build has ended; a client that is gone ends it.
Task<Result<>> tell(Api& api, Call& call, Build& build, bool quiet, bool squash) {
  ApiParts& p = api.parts();
  Transcript transcript(p.loop, build.stages(), quiet);
  Result<std::string> outcome;
  call.http.on_close([&build] { build.halt(); });
  CO_TRYV(co_await call.http.begin(200, "application/json"));
  const auto work = [&]() -> Task<void> { outcome = co_await build.run(transcript); };
  Scope scope;
  scope.spawn(work());
  Result<> written;
  for (std::string text; !(text = co_await transcript.next()).empty();) {
    if (written) written = co_await call.http.write(text);
    if (!written) build.halt(), transcript.abandon();
  }
  co_await scope.join();
  CO_TRYV(written);
  std::string end;
  if (!outcome) {
    JsonObject detail{{"message", to_utf8(outcome.error().message)}};
    if (build.exit_code()) detail["code"] = build.exit_code();
    end = dump(JsonObject{{"errorDetail", detail}, {"error", to_utf8(outcome.error().message)}}) + "\r\n";
  } else {
    const std::string& id = *outcome;
    if (squash) end += dump(JsonObject{{"id", "moby.image.id"}, {"aux", JsonObject{{"ID", id}}}}) + "\r\n";
    if (const auto unused = build.unused_args(); !unused.empty() && !quiet)
      end += Transcript::line("[Warning] One or more build-args [" + join(unused, " ") +
                              "] were not consumed\n");
    end += Transcript::line(quiet ? id + "\n" : "Successfully built " + id.substr(7, 12) + "\n");
    for (const auto& tag : quiet ? std::vector<std::string>{} : build.tags())
      end += Transcript::line("Successfully tagged " + tag + "\n");
  }
  CO_TRYV(co_await call.http.write(end));
  co_return co_await call.http.end();
}

Task<Result<>> build(Api& api, BuildKitBuilds& buildkit, Call& call) {
  CO_TRY(BuildRequest request, request_of(call.request()));
  if (call.request().param("version") == "2") co_return co_await buildkit.build(call, std::move(request));
  const bool quiet = request.quiet;
  const bool squash = request.squash;
  const auto build = api.parts().builder.start(std::move(request));
  auto done = co_await build->open([&call] { return call.http.read_body(); });
  if (done) done = co_await tell(api, call, *build, quiet, squash);
  co_await build->close();
  co_return done;
}

Task<Result<>> cancel(BuildKitBuilds& buildkit, Call& call) {
  const std::string id = call.request().param("id");
  if (id.empty()) co_return fail(Code::kInvalid, "build ID not provided");
  buildkit.cancel(id);
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

// Images have longer ids than the cache shows of them, and people may use those.
bool has_id(const CacheUsage& usage, const std::string& begin) {
  const std::string digits = begin.starts_with("sha256:") ? begin.substr(7) : begin;
  return usage.id.starts_with(usage.type == "regular" ? digits.substr(0, usage.id.size()) : digits);
}

constexpr std::array kCacheFilters = {"parent", "type", "description", "inuse", "shared", "private"};

Task<Result<>> prune(Api& api, Call& call) {
  ApiParts& p = api.parts();
  const HttpRequest& r = call.request();
  CO_TRY(const Filters f, Filters::parse(r, {"until", "id", "label", "label!", "parent", "type",
                                             "description", "inuse", "shared", "private"}));
  BuildCache::Prune wish;
  CO_TRYV(take_number(r, "keep-storage", wish.reserved_bytes));
  CO_TRYV(take_number(r, "reserved-space", wish.reserved_bytes));
  CO_TRYV(take_number(r, "max-used-space", wish.most_bytes));
  CO_TRYV(take_number(r, "min-free-space", wish.least_free_bytes));
  CO_TRY(const auto until, f.until(p.loop.wall_now()));
  wish.all = r.flag("all");
  const auto wanted = [&](const CacheUsage& usage) {
    const auto begins = [&](const std::string& id) { return has_id(usage, id); };
    const auto holds = [&](const std::string& name) {
      return std::ranges::all_of(
          f.get(name), [&](const std::string& value) { return cache_field_is(usage, name, value); });
    };
    return (!until || (usage.used && *usage.used < *until)) && f.prunes(usage.labels) &&
           (!f.has("id") || f.any("id", begins)) && std::ranges::all_of(kCacheFilters, holds);
  };
  if (!r.param("filters").empty() && r.param("filters") != "{}") wish.wanted = wanted;
  CO_TRY(const BuildCache::Pruned gone, co_await p.kit.cache().prune(std::move(wish)));
  JsonArray ids;
  for (const auto& [id, usage] : gone.entries) ids.push_back(Json(id));
  p.events.publish("builder", "prune", "", {{"reclaimed", std::to_string(gone.bytes)}});
  co_await call.http.reply(
      200, dump(JsonObject{{"CachesDeleted", ids.empty() ? Json(nullptr) : Json(std::move(ids))},
                           {"SpaceReclaimed", gone.bytes}}));
  co_return Result<>{};
}

}  // namespace

Task<Json> build_cache_usages(ApiParts& p) {
  JsonArray out;
  for (const auto& u : co_await p.kit.cache().usages()) {
    JsonObject entry{{"ID", u.id},
                     {"Type", u.type},
                     {"Description", u.description},
                     {"InUse", u.in_use},
                     {"Shared", u.shared},
                     {"Size", u.size_bytes},
                     {"CreatedAt", rfc3339(u.created == WallTime{} ? p.loop.wall_now() : u.created)},
                     {"LastUsedAt", u.used ? Json(rfc3339(*u.used)) : Json(nullptr)},
                     {"UsageCount", u.uses}};
    if (!u.parent.empty()) entry["Parents"] = JsonArray{u.parent};
    out.push_back(std::move(entry));
  }
  co_return out;
}

void add_build_routes(Api& api) {
  const auto buildkit = std::make_shared<BuildKitBuilds>(api.parts());
  api.route("POST", "/build", [&api, buildkit](Call& c) { return build(api, *buildkit, c); });
  api.route("POST", "/build/cancel", [buildkit](Call& c) { return cancel(*buildkit, c); });
  api.route("POST", "/build/prune", [&api](Call& c) { return prune(api, c); });
}

}  // namespace panal
