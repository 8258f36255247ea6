#include "agent/http_ingress/proxy_config.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

// Holds the WorkerConfig for the next daemon. It is empty while the worker is being changed, and missing
// before the first reload.
static constexpr const char* kLoadedFile = "loaded";
static constexpr size_t kMaxLoadedFileBytes = 256 << 20;
static constexpr const char* kCheckDirectory = "check";
// Each map change is a command of its own. More than these take longer than a reload, which costs about as
// much as one more command for every few certificates.
static constexpr size_t kMaxMapChanges = 128, kCertificatesPerMapChange = 4;
// The worker gets this many changes before other work may interrupt them, so that they always progress.
static constexpr size_t kMinChangesPerUpdate = 16;

static std::string path_in_proxy(const std::string& name) { return kProxyConfigMount + ("/" + name); }

void ProxyConfig::reset() {
  HostFiles& files = proxy_.files();
  const std::string dir = proxy_.config_dir() + "/";
  const auto loaded = files.read_file(dir + kLoadedFile, kMaxLoadedFileBytes);
  is_listening_ = loaded.has_value();
  worker_ = WorkerConfig::decode(loaded.value_or("")).value_or(WorkerConfig{});
  is_reload_requested_ = false;
  map_changes_.reset();
  loaded_certificates_.clear();
  for (const std::string& name : files.list_dir_or_empty(dir))
    if (name.ends_with(".pem")) loaded_certificates_[name] = files.read_file(dir + name).value_or("");

  desired_.reset();
  rejected_routes_.clear();
  rejected_certificates_.clear();
}

void ProxyConfig::set_desired(Desired desired) {
  if (desired_ == desired) return;
  desired_ = std::move(desired);
  // An exclusion ends once the rejected route or certificate has changed or is no longer desired.
  std::erase_if(rejected_routes_, [this](const auto& entry) {
    return std::ranges::count(desired_->routes, entry.second.value) == 0;
  });
  std::erase_if(rejected_certificates_, [this](const auto& entry) {
    return std::ranges::count(desired_->certificates, entry.second.value) == 0;
  });
  apply_exclusions();
}

// Derives the routes and certificates for HAProxy from `desired_` and from what HAProxy has rejected. An
// excluded route responds with 503. If it were left out, another route could receive its requests.
void ProxyConfig::apply_exclusions() {
  routes_ = desired_->routes;
  for (HttpRoute& route : routes_)
    if (const auto rejected = rejected_routes_.find(route.id); rejected != rejected_routes_.end())
      route.error = rejected->second.error;

  certificates_.clear();
  pem_files_.clear();
  for (ServedCertificate certificate : desired_->certificates) {
    const std::string name = certificate_file_name(certificate.host);
    if (const auto rejected = rejected_certificates_.find(certificate.host);
        rejected != rejected_certificates_.end()) {
      // The host keeps its previous certificate, if it has one.
      const auto previous = loaded_certificates_.find(name);
      if (previous == loaded_certificates_.end() || previous->second == certificate.pem) continue;
      certificate.pem = previous->second;
    }
    pem_files_[name] = certificate.pem;
    certificates_.push_back(std::move(certificate));
  }
  plan_map_changes();
}

// Computes the map changes that give the running worker `routes_`, and leaves `map_changes_` unset if that
// needs a reload.
void ProxyConfig::plan_map_changes() {
  // A new route needs no reload if it can take one of the worker's unused (spare) backends. The desired
  // configuration is therefore rendered with the backend names that the worker has.
  worker_.assign_spares(routes_);
  std::vector<HttpRoute> routes = routes_;
  for (HttpRoute& route : routes) route.id = worker_.backend_of(route.id);
  // Servers are left out, because they change through the socket and never require a reload.
  const WorkerConfig desired(render_haproxy(routes, {}, certificates_, options("")));
  map_changes_ = worker_.plan_changes(desired);
  if (map_changes_ && map_changes_->size() > kMaxMapChanges + pem_files_.size() / kCertificatesPerMapChange)
    map_changes_.reset();
}

// The backend of a removed route keeps its servers for as long as a map may lead to it. Only when the maps
// are current does the result list such a backend, with no servers.
ServersByBackend ProxyConfig::worker_servers(const ServersByBackend& by_route) const {
  ServersByBackend servers;
  for (const auto& [route_id, route_servers] : by_route)
    servers[worker_.backend_of(route_id)] = route_servers;
  if (has_current_routes())
    for (std::string& backend : worker_.backends()) servers.try_emplace(std::move(backend));
  return servers;
}

std::vector<RouteProblem> ProxyConfig::problems() const {
  std::vector<RouteProblem> problems;
  problems.reserve(rejected_routes_.size());
  for (const auto& [id, rejected] : rejected_routes_)
    problems.push_back({id, describe_route(rejected.value), "haproxy rejected the route: " + rejected.error});
  for (const auto& [host, rejected] : rejected_certificates_)
    for (const HttpRoute& route : routes_)
      if (std::ranges::count(route.matches, host, &RouteMatch::host) > 0)
        problems.push_back({route.id, host, "haproxy rejected the certificate: " + rejected.error});
  return problems;
}

// `dir` is a subdirectory of the configuration, or empty.
HaproxyOptions ProxyConfig::options(const std::string& dir) const {
  return {.directory = dir.empty() ? kProxyConfigMount : path_in_proxy(dir),
          .listens_on_ipv6 = proxy_.has_ipv6(),
          .trusted_ranges = desired_->trusted_ranges,
          .proxy_protocol_ranges = desired_->proxy_protocol_ranges,
          .writes_access_log = desired_->writes_access_log,
          .trusted_ranges_by_port = desired_->trusted_ranges_by_port,
          .clients_by_port = desired_->clients_by_port,
          .uses_default_certificate = desired_->uses_default_certificate,
          .hosts_with_tls_options = desired_->hosts_with_tls_options,
          .trusted_cas = desired_->trusted_cas};
}

// Writes `contents` and the certificates to `dir`, which is relative to the configuration directory. It also
// removes the files that the configuration no longer has, which may hold private keys.
Result<> ProxyConfig::write_files(const std::string& dir, std::map<std::string, std::string> contents,
                                  std::span<const ServedCertificate> certificates) {
  for (const ServedCertificate& certificate : certificates)
    contents[certificate_file_name(certificate.host)] = certificate.pem;
  for (const auto& [name, text] : contents) TRYV(proxy_.write_file(dir + "/" + name, text));

  const std::string path = proxy_.config_dir() + "/" + dir + "/";
  for (const std::string& name : proxy_.files().list_dir_or_empty(path))
    if (!contents.contains(name) && name != kLoadedFile) TRYV(proxy_.files().remove_tree(path + name));
  return {};
}

// ---- Changing the running worker

// The maps come first, so that a new host never has a certificate but no route.
Task<void> ProxyConfig::update_worker(std::function<bool()> has_other_work) {
  if (needs_reload() || is_current()) co_return;
  size_t count = 0;
  const MayChange may_change = [&] { return ++count <= kMinChangesPerUpdate || !has_other_work(); };
  auto applied = co_await apply_map_changes(may_change);
  if (applied && has_current_routes()) applied = co_await apply_certificates(may_change);
  if (applied) co_return;
  log::debug("failed to update the ingress proxy without a reload", {{"error", applied.error().message}});
  request_reload();
}

// Sends the planned map changes to the running worker. The files of the maps stay as they are, because only a
// reload reads them, and it writes them first.
Task<Result<>> ProxyConfig::apply_map_changes(const MayChange& may_change) {
  const std::vector<MapChange> changes = map_changes_.value_or(std::vector<MapChange>{});
  if (changes.empty()) co_return Result<>{};
  // If the daemon crashes during the changes, the empty file makes the next one reload HAProxy.
  CO_TRYV(proxy_.write_file(kLoadedFile, ""));
  auto change = changes.begin();
  for (; change != changes.end() && may_change(); ++change) {
    CO_TRYV(co_await haproxy_.change_map(path_in_proxy(change->map), *change));
    worker_.record(*change);
  }
  map_changes_.emplace(change, changes.end());
  if (change != changes.end()) co_return Result<>{};
  co_return proxy_.write_file(kLoadedFile, worker_.encode());
}

// Adds, replaces and deletes certificates in the running worker until it has `certificates_`. Each file
// changes after HAProxy has, so a daemon that crashes in between repeats the step.
Task<Result<>> ProxyConfig::apply_certificates(const MayChange& may_change) {
  const std::string list = path_in_proxy(kHaproxyCertificateList);
  for (const ServedCertificate& certificate : certificates_) {
    const std::string name = certificate_file_name(certificate.host);
    const auto loaded = loaded_certificates_.find(name);
    if (loaded != loaded_certificates_.end() && loaded->second == certificate.pem) continue;
    if (!may_change()) co_return Result<>{};
    if (loaded == loaded_certificates_.end()) {
      const std::string entry = certificate_list_entry(certificate.host, options(""));
      CO_TRYV(co_await haproxy_.add_certificate(list, entry, path_in_proxy(name), certificate.pem));
    } else {
      CO_TRYV(co_await haproxy_.replace_certificate(path_in_proxy(name), certificate.pem));
    }
    loaded_certificates_[name] = certificate.pem;
    CO_TRYV(proxy_.write_file(name, certificate.pem));
  }

  for (auto loaded = loaded_certificates_.begin(); loaded != loaded_certificates_.end();) {
    const std::string name = loaded->first;
    if (pem_files_.contains(name)) {
      ++loaded;
      continue;
    }
    if (!may_change()) break;
    CO_TRYV(co_await haproxy_.delete_certificate(list, path_in_proxy(name)));
    loaded = loaded_certificates_.erase(loaded);
    CO_TRYV(proxy_.files().remove_file(proxy_.config_dir() + "/" + name));
  }
  co_return Result<>{};
}

// ---- Reloading

// HAProxy validates the files before it retires the old worker. Running "haproxy -c" first would double the
// time, so that runs only to find the cause of a rejection.
Task<Result<>> ProxyConfig::reload(RouteServers servers) {
  // If the HAProxy binary has been replaced, a reload runs the new one. One that cannot start, for example in
  // the middle of an upgrade, would end the container, so it is first tried on an empty configuration.
  if (proxy_.is_outdated())
    if (const auto checked = co_await check({}, {}); !checked)
      co_return fail(checked.error().code, "the upgraded haproxy does not start: " + checked.error().message);

  CO_TRY(const ProxyProcesses processes, co_await haproxy_.processes());
  HaproxyOptions reload_options = options("");
  reload_options.max_worker_reloads = max_worker_reloads(processes);
  // The new worker also gets spare backends, which later routes can take without a reload.
  std::vector<HttpRoute> routes = routes_;
  std::ranges::move(spare_routes(routes_), std::back_inserter(routes));

  if (is_listening_) CO_TRYV(proxy_.write_file(kLoadedFile, ""));
  // The request stays set unless the reload succeeds, because the files no longer match the worker.
  request_reload();
  CO_TRYV(write_files("", render_haproxy(routes, servers, certificates_, reload_options), certificates_));
  const auto reloaded = co_await haproxy_.reload();
  if (!reloaded && reloaded.error().is(kProxyConfigRejected)) CO_TRYV(co_await exclude_offenders());
  if (!reloaded) co_return reloaded;

  is_listening_ = true;
  is_reload_requested_ = false;
  worker_ = WorkerConfig(render_haproxy(routes, {}, certificates_, options("")));
  map_changes_.emplace();
  loaded_certificates_ = pem_files_;
  // Without this file, the next daemon only reloads once more.
  (void)proxy_.write_file(kLoadedFile, worker_.encode());
  co_return Result<>{};
}

// Finds the routes and certificates that made HAProxy reject a reload, and excludes them from the next one.
// Fails if there is nothing new to exclude.
Task<Result<>> ProxyConfig::exclude_offenders() {
  const auto count_exclusions = [this] { return rejected_routes_.size() + rejected_certificates_.size(); };
  const size_t before = count_exclusions();
  // If even a configuration without routes and certificates fails, none of them is the cause.
  if (const auto checked = co_await check({}, {}); !checked)
    co_return fail(Code::kInternal, "haproxy rejected the configuration: " + checked.error().message);
  CO_TRYV(co_await find_offenders(routes_, {}));
  CO_TRYV(co_await find_offenders({}, certificates_));
  if (count_exclusions() == before)
    co_return fail(Code::kInternal,
                   fmt::format("haproxy failed to reload: see \"docker logs {}\" on this node",
                               proxy_.live()->record.name));
  apply_exclusions();
  co_return Result<>{};
}

// Records each route or certificate that HAProxy rejects on its own. It bisects whichever of the two lists is
// not empty.
Task<Result<>> ProxyConfig::find_offenders(std::span<const HttpRoute> routes,
                                           std::span<const ServedCertificate> certificates) {
  if (routes.empty() && certificates.empty()) co_return Result<>{};
  const auto checked = co_await check(routes, certificates);
  if (checked || !checked.error().is(kProxyConfigRejected)) co_return checked;

  if (routes.size() == 1) {
    rejected_routes_.insert({routes[0].id, {routes[0], checked.error().message}});
  } else if (certificates.size() == 1) {
    rejected_certificates_.insert({certificates[0].host, {certificates[0], checked.error().message}});
  } else {
    CO_TRYV(co_await find_offenders(routes.first(routes.size() / 2),
                                    certificates.first(certificates.size() / 2)));
    CO_TRYV(co_await find_offenders(routes.subspan(routes.size() / 2),
                                    certificates.subspan(certificates.size() / 2)));
  }
  co_return Result<>{};
}

// Validates a scratch configuration that has only these routes and certificates, with "haproxy -c".
Task<Result<>> ProxyConfig::check(std::span<const HttpRoute> routes,
                                  std::span<const ServedCertificate> certificates) {
  CO_TRYV(proxy_.make_dir(kCheckDirectory));
  CO_TRYV(write_files(kCheckDirectory, render_haproxy(routes, {}, certificates, options(kCheckDirectory)),
                      certificates));
  co_return co_await proxy_.check_config(fmt::format("{}/{}", kCheckDirectory, kHaproxyConfigFile));
}

}  // namespace panal
