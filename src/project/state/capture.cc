#include "project/state/capture.h"

#include <algorithm>

#include "compose/plan/labels.h"
#include "project/model/requests.h"

namespace panal::project {

namespace {

constexpr size_t kShortIdLength = 12, kMaxInjectedBytes = 1 << 20, kMaxInjectedSecrets = 1000;

JsonObject pick(const Json& json, std::initializer_list<const char*> keys) {
  JsonObject out;
  for (const char* key : keys)
    if (const Json* value = find_at(json, {key})) out[key] = *value;
  return out;
}

JsonObject capture_endpoint(const Json& endpoint, const std::string& short_id) {
  JsonObject out = pick(endpoint, {"IPAMConfig", "Links", "DriverOpts", "GwPriority"});
  std::vector<std::string> aliases = strings_at(endpoint, {"Aliases"});
  std::erase(aliases, short_id);
  out["Aliases"] = to_json(aliases);
  // A generated address may belong to another container by then.
  if (!string_at(endpoint, {"IPAMConfig", "IPv4Address"}).empty())
    out["MacAddress"] = string_at(endpoint, {"MacAddress"});
  return out;
}

class Capture {
 public:
  Capture(const Machine& machine, const HomeState& home, const Release& known, const Release& other)
      : machine_(machine), home_(home), releases_{&known, &other} {
    for (const auto& [service, containers] : home.containers) ids_[service] = containers.front().id;
  }

  Result<ResolvedService> capture(const std::vector<Container>& containers) const {
    const Container& container = *std::ranges::max_element(containers, {}, &Container::started);
    const ResolvedService* known = releases_[0]->find(container.service);
    if (!known) known = releases_[1]->find(container.service);
    ResolvedService service{.name = container.service,
                            .image_id = container.image_id,
                            .platform = known ? known->platform : "",
                            .replicas = count_replicas(containers),
                            .container_name = container.name,
                            .hashes = {container.hash},
                            .files = capture_files(container),
                            .lifecycle = known ? known->lifecycle : ""};
    // The hash covers the IDs of the owners, which may change.
    if (known && std::ranges::count(list_config_hashes(*known, ids_), container.hash) > 0)
      service.hashes = known->hashes;
    if (known) service.owners = known->owners;

    Json request = object_at(container.inspected, {"Config"});
    JsonObject& body = request.get_object();
    const std::string short_id = container.id.substr(0, kShortIdLength);
    const bool shares_network = !find_namespace_owner(container.inspected, kNamespaceKinds[0]).empty();
    if (string_at(request, {"Hostname"}) == short_id || shares_network) body.erase("Hostname");
    if (shares_network) body.erase("ExposedPorts");
    body.erase("MacAddress");
    // The labels of a former directory would move the project back there.
    if (container.directory != home_.directory) {
      JsonObject& labels = edit_object(request, {"Labels"});
      labels[compose::label::kWorkingDir] = home_.directory;
      labels[compose::label::kConfigFiles] = join(home_.compose_files, ",");
      labels[compose::label::kEnvFiles] = join(home_.env_files, ",");
    }
    for (const auto& [network, endpoint] : object_at(container.inspected, {"NetworkSettings", "Networks"}))
      edit_object(request, {"NetworkingConfig", "EndpointsConfig"})[network] =
          capture_endpoint(endpoint, short_id);
    TRY(body["HostConfig"], capture_host_config(container, known, service));
    // The only container of a service gets the same anonymous volumes, whatever has replaced it meanwhile.
    if (service.replicas == 1) inherit_volumes(request, container.sources);
    service.request = dump(request);
    return service;
  }

 private:
  // An interrupted replacement leaves two containers with one number.
  static int count_replicas(const std::vector<Container>& containers) {
    std::set<int> numbers;
    for (const Container& container : containers) numbers.insert(container.number);
    return static_cast<int>(numbers.size());
  }

  // Any owner may get another ID.
  Result<Json> capture_host_config(const Container& container, const ResolvedService* known,
                                   ResolvedService& service) const {
    std::string text = dump(object_at(container.inspected, {"HostConfig"}));
    for (const auto& [name, id] : ids_)
      if (text.contains(id)) {
        text = replace_text(text, id, make_id_placeholder(name));
        if (std::ranges::count(service.owners, name) == 0) service.owners.push_back(name);
      }
    for (const NamespaceKind& kind : kNamespaceKinds) {
      const std::string id = find_namespace_owner(container.inspected, kind);
      if (id.empty() || !text.contains(id)) continue;
      TRY(const Json owner, machine_.engine.inspect(Resource::kContainer, id));
      const std::string name = owner.is_null() && known
                                   ? find_namespace_owner(parse_request(known->request), kind)
                                   : Container::decode(owner).name;
      if (!name.empty()) text = replace_text(text, "container:" + id, "container:" + name);
    }
    return parse_request(text);
  }

  // Compose copies inline configs and secrets into a container, and no label lists them.
  std::vector<compose::InjectedFile> capture_files(const Container& container) const {
    const Disk& disk = machine_.disk;
    const std::string layer = container.writable_layer();
    std::set<std::string> paths;
    for (const Release* release : releases_)
      for (const ResolvedService& service : release->services)
        for (const compose::InjectedFile& file : service.files) paths.insert(file.path);
    for (const std::string& name :
         disk.list(layer + "/run/secrets", kMaxInjectedSecrets).value_or(std::vector<std::string>()))
      paths.insert("/run/secrets/" + name);

    std::vector<compose::InjectedFile> files;
    for (const std::string& path : paths) {
      const FileStatus status = disk.status_in(layer, path);
      if (status.size == 0 || container.sources.contains(path)) continue;  // An empty file is a mount point.
      if (const Result<std::string> text = disk.read_in(layer, path, kMaxInjectedBytes))
        files.push_back({path, base64_encode(*text), status.mode, status.uid, status.gid});
    }
    return files;
  }

  const Machine& machine_;
  const HomeState& home_;
  const std::array<const Release*, 2> releases_;
  OwnerIds ids_;
};

}  // namespace

Result<Release> capture_release(const Machine& machine, const HomeState& home,
                                const std::set<std::string>& names, const Release& base,
                                const Release& next) {
  const Release known = relocate(base, home.directory, home.list_mounted_paths());
  const Capture capture(machine, home, known, next);
  Release release = known;
  release.is_resolved = release.is_captured = true;
  release.services.clear();
  release.networks.clear();
  release.other_network_hashes.clear();
  for (const auto& [name, containers] : home.containers) {
    if (!names.contains(name)) continue;
    TRY(release.services.emplace_back(), capture.capture(containers));
    for (const std::string& attached : containers.front().networks) {
      TRY(const Json network, machine.engine.inspect(Resource::kNetwork, attached));
      if (string_at(network, {"Labels", compose::label::kProject}) == containers.front().project &&
          string_at(network, {"Scope"}) != "swarm")
        release.networks[attached] =
            dump(pick(network, {"Name", "Driver", "Internal", "Attachable", "EnableIPv4", "EnableIPv6",
                                "IPAM", "Options", "Labels"}));
    }
  }
  order_by_owners(release.services);
  // The containers of a directory that was renamed have its data under the new name.
  return is_directory_gone(machine.disk, home) ? relocate(std::move(release), next.directory, {}) : release;
}

Manifest observe_files(const Disk& disk, const std::vector<std::string>& paths) {
  Manifest files;
  for (const std::string& path : paths) {
    const FileStatus status = disk.status(path);
    if (const std::string version = status.is_directory() ? "" : disk.read_version(path);
        version != kOpaqueVersion)
      files[path] = {.version = version,
                     .is_observed = true,
                     .is_private = status.is_private(),
                     .link = disk.read_link(path)};
  }
  return files;
}

Result<std::string> store_files(const Machine& machine, const Store& store, const Manifest& files) {
  for (const auto& [path, file] : files)
    if (!file.version.empty() && !store.has_content(digest_of(file.version)))
      TRYV(store.add_content(digest_of(file.version), machine.disk.content_of(path)));
  return store.add_manifest(files);
}

}  // namespace panal::project
