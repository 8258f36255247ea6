#include "cli/home/capture.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

#include "base/in_root.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/home/shared_namespaces.h"
#include "client/networks.h"
#include "compose/plan/labels.h"
#include "sys/tls/sha256_digest.h"

namespace panal::home {

using compose::CapturedContainer;
using compose::InjectedFile;
using compose::ProjectContainer;

static JsonObject capture_endpoint(const Json& endpoint, const std::string& short_id) {
  JsonObject out;
  for (const char* key : {"IPAMConfig", "Links", "DriverOpts", "GwPriority"})
    if (const Json* value = find_at(endpoint, {key})) out[key] = *value;
  std::vector<std::string> aliases = strings_at(endpoint, {"Aliases"});
  std::erase(aliases, short_id);
  out["Aliases"] = to_json(aliases);
  // A generated address may belong to another container by then.
  if (!string_at(endpoint, {"IPAMConfig", "IPv4Address"}).empty())
    out["MacAddress"] = string_at(endpoint, {"MacAddress"});
  return out;
}

// The new container must get the same anonymous volumes.
static JsonArray capture_mounts(const Json& inspected, const std::map<std::string, std::string>& anonymous) {
  JsonArray mounts;
  for (const Json& mount : array_at(inspected, {"HostConfig", "Mounts"}))
    if (!anonymous.contains(string_at(mount, {"Target"}))) mounts.push_back(mount);
  const std::vector<std::string> binds = strings_at(inspected, {"HostConfig", "Binds"});
  for (const auto& [target, volume] : anonymous)
    if (std::ranges::none_of(binds, [&volume](const std::string& bind) { return bind.starts_with(volume); }))
      mounts.push_back(JsonObject{{"Type", "volume"}, {"Source", volume}, {"Target", target}});
  return mounts;
}

// A container whose namespace or volumes another one shares may get another ID.
static std::string make_id_placeholder(const std::string& name) { return "{ID of " + name + "}"; }

static void replace_all(std::string& text, const std::string& from, const std::string& to) {
  for (size_t at = text.find(from); at != text.npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
}

static Result<std::string> capture_request(const compose::Context& ctx, const Json& inspected,
                                           const compose::ContainersByService& all) {
  const std::string id = string_at(inspected, {"Id"}), short_id = id.substr(0, compose::kReplacedIdLength);
  TRY(const auto anonymous, compose::list_anonymous_volumes(ctx, id));
  JsonObject body = object_at(inspected, {"Config"}), host = object_at(inspected, {"HostConfig"}), endpoints;
  const std::string mode = string_at(host, {"NetworkMode"});
  if (string_at(body, {"Hostname"}) == short_id || mode.starts_with("container:")) body.erase("Hostname");
  if (mode.starts_with("container:")) body.erase("ExposedPorts");
  body.erase("MacAddress");
  host["Mounts"] = capture_mounts(inspected, anonymous);
  for (const auto& [network, endpoint] : object_at(inspected, {"NetworkSettings", "Networks"}))
    endpoints[network] = capture_endpoint(endpoint, short_id);
  body["NetworkingConfig"] = JsonObject{{"EndpointsConfig", std::move(endpoints)}};
  body[compose::kImageIdKey] = string_at(inspected, {"Image"});

  std::string text = dump(host);
  for (const auto& [service, containers] : all)
    for (const ProjectContainer& other : containers)
      replace_all(text, other.id, make_id_placeholder(other.name));
  TRY(body["HostConfig"], parse_json(text));
  return dump(body);
}

static std::string capture_network(const Json& inspected) {
  JsonObject body;
  for (const char* key :
       {"Name", "Driver", "Internal", "Attachable", "EnableIPv4", "EnableIPv6", "IPAM", "Options", "Labels"})
    if (const Json* value = find_at(inspected, {key})) body[key] = *value;
  return dump(body);
}

// Compose copies inline configs and secrets into a container, and no label lists them. So these are the paths
// that any service or the last release has for such files.
static std::set<std::string> list_injected_paths(const compose::Project& project,
                                                 const compose::ReleaseContent& content) {
  std::set<std::string> paths;
  const auto add = [&paths](const compose::Project& source) {
    for (const YamlEntry& service : source.section("services").entries)
      for (const InjectedFile& file :
           compose::injected_files(source, service.value).value_or(std::vector<InjectedFile>()))
        paths.insert(file.path);
  };
  add(project);
  if (const auto recorded = compose::load_recorded_project(content.inputs)) add(*recorded);
  return paths;
}

static std::vector<InjectedFile> capture_files(const std::string& writable_layer,
                                               std::set<std::string> paths) {
  constexpr size_t kMaxBytes = 1 << 20;
  std::vector<InjectedFile> files;
  const Result<Fd> root = open_root(writable_layer);
  if (!root) return files;
  const auto name_descriptor = [](const Fd& fd) { return "/proc/self/fd/" + std::to_string(fd.get()); };
  if (const Result<Fd> secrets = open_in_root(root->get(), "/run/secrets", O_PATH))
    for (const std::string& name : list_dir_or_empty(name_descriptor(*secrets)))
      paths.insert("/run/secrets/" + name);
  for (const std::string& path : paths) {
    const Result<Fd> file = open_file_in_root(root->get(), path);
    struct stat status = {};
    // An empty file is a mount point.
    if (!file || ::fstat(file->get(), &status) != 0 || status.st_size == 0) continue;
    if (const Result<std::string> text = read_file(name_descriptor(*file), kMaxBytes))
      files.push_back({path, base64_encode(*text), status.st_mode & 07777, status.st_uid, status.st_gid});
  }
  return files;
}

static std::vector<InjectedFile> decode_files(const CapturedContainer& captured) {
  std::vector<InjectedFile> files = captured.files;
  for (InjectedFile& file : files) file.content = base64_decode(file.content).value_or("");
  return files;
}

Result<std::vector<HomeService>> capture_containers(const compose::Context& ctx,
                                                    const compose::Project& project,
                                                    const compose::ContainersByService& containers,
                                                    compose::ReleaseContent& content) {
  std::vector<HomeService> services;
  const std::set<std::string> injected = list_injected_paths(project, content);
  content.containers.emplace();
  for (const auto& [name, replicas] : containers) {
    HomeService& service = services.emplace_back(HomeService{.name = name, .replicas = 0});
    for (const ProjectContainer& container : replicas) {
      TRY(const Json inspected, ctx.client.containers().inspect_raw(container.id));
      TRY(std::string request, capture_request(ctx, inspected, containers));
      service.image = string_at(inspected, {"Config", "Image"});
      service.image_id = string_at(inspected, {"Image"});
      service.fingerprint = sha256_hex(service.fingerprint + container.hash + service.image_id);
      service.replicas += container.is_active() ? 1 : 0;
      service.has_writable_mount |= std::ranges::any_of(
          array_at(inspected, {"Mounts"}), [](const Json& mount) { return bool_at(mount, {"RW"}); });
      content.containers->push_back(
          {container.name, name, service.image_id, std::move(request), container.is_active(),
           capture_files(string_at(inspected, {"GraphDriver", "Data", "UpperDir"}), injected)});
    }
  }

  content.networks.clear();
  TRY(const auto networks, ctx.client.networks().list(compose::project_filter(project.name)));
  for (const client::NetworkSummary& network : networks) {
    if (network.scope == "swarm") continue;
    TRY(const Json inspected, ctx.client.networks().inspect_raw(network.id));
    content.networks[network.name] = capture_network(inspected);
  }
  return services;
}

// The containers on a replaced network then lack it, so they are replaced too.
static Result<> restore_network(const compose::Context& ctx, const compose::Project& project,
                                const std::string& name, const std::string& request) {
  TRY(const Json body, parse_json(request));
  const auto existing = ctx.client.networks().inspect(name);
  if (!existing && existing.error().code != Code::kNotFound) return fail(existing.error());
  if (existing) {
    if (compose::label_value(existing->labels, compose::label::kConfigHash) ==
        string_at(body, {"Labels", compose::label::kConfigHash}))
      return {};
    TRY(const auto containers, compose::list_project_containers(ctx, project.name));
    for (const ProjectContainer& container : containers) {
      if (std::ranges::count(container.networks, name) == 0) continue;
      TRYV(compose::stop_container(ctx, project, container, {}));
      TRYV(ctx.client.networks().disconnect(name, container.id, /*force=*/true));
    }
    TRYV(ctx.client.networks().remove(name));
  }
  TRYV(ctx.client.networks().create(body.get_object()));
  return {};
}

static bool is_same_container(const ProjectContainer& found, const CapturedContainer& captured,
                              const Json& body) {
  const auto has_network = [&found](const auto& endpoint) {
    return std::ranges::count(found.networks, std::string(endpoint.key())) > 0;
  };
  return found.service == captured.service && found.actual_image_id == captured.image_id &&
         found.hash == string_at(body, {"Labels", compose::label::kConfigHash}) &&
         std::to_string(found.number) == string_at(body, {"Labels", compose::label::kContainerNumber}) &&
         std::ranges::all_of(object_at(body, {"NetworkingConfig", "EndpointsConfig"}), has_network);
}

// A container that refers to another one can be created only after it.
static Result<> create_container(const compose::Context& ctx, const compose::Project& project,
                                 const compose::ReleaseContent& content, const CapturedContainer& captured) {
  std::string request = captured.request;
  for (const CapturedContainer& other : *content.containers) {
    if (!request.contains(make_id_placeholder(other.name))) continue;
    TRY(const client::ContainerDetails found, ctx.client.containers().inspect(other.name));
    replace_all(request, make_id_placeholder(other.name), found.id);
  }
  TRY(Json body, parse_json(request));
  if (const YamlNode* service = project.find_service(captured.service)) {
    JsonObject host = object_at(body, {"HostConfig"});
    name_namespace_owners(*service, host);
    body.get_object()["HostConfig"] = std::move(host);
  }
  TRYV(ctx.client.containers().create(body.get_object(), captured.name));
  return captured.files.empty() ? Result<>{}
                                : compose::inject_files(ctx, decode_files(captured), captured.name);
}

Result<> restore_containers(const compose::Context& ctx, const compose::Project& project,
                            const compose::ReleaseContent& content,
                            const std::vector<std::string>& services) {
  for (const auto& [name, request] : content.networks) TRYV(restore_network(ctx, project, name, request));
  TRY(std::vector<ProjectContainer> others, compose::list_project_containers(ctx, project.name));
  std::erase_if(others, [&services](const ProjectContainer& container) {
    return container.is_one_off || std::ranges::count(services, container.service) == 0;
  });

  std::set<std::string> unusable;
  for (const ProjectContainer& container : others) {
    TRY(const std::optional<LostNamespace> lost, find_lost_namespace(ctx, project, container));
    if (lost && lost->can_rejoin) unusable.insert(container.id);
  }

  std::vector<const CapturedContainer*> missing;
  std::map<std::string, std::string> renamed;  // by ID
  for (const CapturedContainer& captured : *content.containers) {
    if (std::ranges::count(services, captured.service) == 0) continue;
    TRY(const Json body, parse_json(captured.request));
    const auto kept = std::ranges::find_if(others, [&](const ProjectContainer& found) {
      return is_same_container(found, captured, body) && !unusable.contains(found.id) &&
             !compose::has_outdated_files(ctx, found, decode_files(captured));
    });
    if (kept == others.end()) {
      missing.push_back(&captured);
      continue;
    }
    if (kept->name != captured.name) renamed[kept->id] = captured.name;
    if (!captured.was_started) TRYV(compose::stop_container(ctx, project, *kept, {}));
    others.erase(kept);
  }
  TRYV(compose::stop_dependents_first(ctx, project, others, {}));
  TRYV(compose::remove_containers(ctx, others));
  for (const auto& [id, name] : renamed) TRYV(ctx.client.containers().rename(id, name));

  while (!missing.empty()) {
    Result<> failure;
    const size_t created = std::erase_if(missing, [&](const CapturedContainer* captured) {
      const Result<> result = create_container(ctx, project, content, *captured);
      if (!result) failure = result;
      return result.has_value();
    });
    if (created == 0) return fail(failure.error());
  }
  return {};
}

}  // namespace panal::home
