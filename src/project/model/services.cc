#include "project/model/services.h"

#include <algorithm>

#include "base/path.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/selection.h"
#include "compose/print/config_hash.h"
#include "compose/print/print.h"
#include "project/model/requests.h"
#include "project/placement/parts.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

using compose::field_or_empty;
using compose::Project;

namespace {

int count_replicas(const YamlNode& service) {
  const YamlNode* count =
      service.find("scale") ? service.find("scale") : compose::find_path(service, {"deploy", "replicas"});
  return count ? static_cast<int>(std::max<int64_t>(compose::to_integer(*count), 0)) : 1;
}

class ServiceResolver {
 public:
  ServiceResolver(const Project& project, Release& release)
      : project_(compose::make_home_part(project)),
        in_swarm_(release.swarm_services.begin(), release.swarm_services.end()),
        release_(release) {
    for (const YamlEntry& service : project_.section("services").entries)
      for (int number = 1; number <= count_replicas(service.value) && !in_swarm_.contains(service.key);
           ++number)
        refs_[service.key].push_back({make_id_placeholder(service.key),
                                      compose::service_container_name(project_, service.key, number)});
    for (const compose::MergeRules rules : {compose::MergeRules::kCompose5, compose::MergeRules::kPanal06})
      other_merges_.push_back(project_.reload_services(rules).value_or(YamlNode::map()));
  }

  Result<> add(const std::string& name, const ServiceImages& images) {
    const YamlNode& written = *project_.find_service(name);
    if (in_swarm_.contains(name)) {
      add_swarm_data(written, release_.swarm_data[name]);
      return {};
    }
    const ServiceImage image = images.contains(name) ? images.at(name) : ServiceImage();
    TRYV(compose::check_container_references(written, name, refs_));
    const YamlNode definition = compose::resolve_container_references(written, refs_);
    compose::ContainerParams params;
    params.service = name;
    params.name = compose::service_container_name(project_, name, 1);
    params.image_id = image.id;
    params.manifest_digest = image.manifest_digest;
    params.mounted_images = image.mounted_images;
    TRY(const JsonObject request, compose::make_container_request(project_, definition, params, refs_));
    ResolvedService service{.name = name,
                            .image_id = image.id,
                            .platform = written.text_of("platform"),
                            .replicas = count_replicas(written),
                            .container_name = params.name,
                            .request = dump(request),
                            .hashes = list_hashes(name, definition),
                            .lifecycle = describe_lifecycle(written),
                            .owners = list_owners(request),
                            .overlays = compose::find_overlay_aliases(project_, in_swarm_, name)};
    TRY(service.files, compose::injected_files(project_, written));
    for (compose::InjectedFile& file : service.files) file.content = base64_encode(file.content);
    add_resources(written);
    release_.services.push_back(std::move(service));
    return {};
  }

 private:
  std::vector<std::string> list_hashes(const std::string& name, const YamlNode& definition) const {
    using enum compose::HashVariant;
    const auto merged_by = [&](const YamlNode& services) {
      const YamlNode* other = compose::find_sorted(services, name);
      return other ? compose::resolve_container_references(*other, refs_) : definition;
    };
    const YamlNode compose5 = merged_by(other_merges_[0]), earlier = merged_by(other_merges_[1]);
    std::vector<std::string> hashes;
    for (const auto& [node, variant] :
         {std::pair(&definition, kCompose5), std::pair(&definition, kCompose2),
          std::pair(&compose5, kCompose5), std::pair(&earlier, kCompose2), std::pair(&earlier, kPanal05)}) {
      const std::string text = compose::service_hash_input(*node, variant);
      const std::string hash = text.contains("{ID of ") ? text : sha256_hex(text);
      if (std::ranges::count(hashes, hash) == 0) hashes.push_back(hash);
    }
    return hashes;
  }

  // A service may also name the container of another one.
  std::vector<std::string> list_owners(const Json& request) const {
    std::vector<std::string> shared = strings_at(request, {"HostConfig", "VolumesFrom"}), owners;
    for (const NamespaceKind& kind : kNamespaceKinds) shared.push_back(find_namespace_owner(request, kind));
    for (const auto& [service, containers] : refs_)
      if (std::ranges::any_of(shared, [&containers](const std::string& text) {
            return text.starts_with(containers.front().id) || text == containers.front().name;
          }))
        owners.push_back(service);
    return owners;
  }

  static std::string describe_lifecycle(const YamlNode& service) {
    YamlNode kept = YamlNode::map();
    for (const std::string_view field : {"depends_on", "post_start", "pre_stop"})
      if (const YamlNode* value = service.find(field)) kept.at(field) = *value;
    if (count_replicas(service) == 0) kept.at("scale") = YamlNode::number("0");
    return kept.entries.empty() ? "" : dump(parse_request(compose::to_indented_json(kept)));
  }

  void add_resources(const YamlNode& service) {
    for (const YamlEntry& attachment : field_or_empty(service, "networks").entries) {
      const YamlNode* network = compose::find_sorted(project_.section("networks"), attachment.key);
      if (!network || compose::is_enabled(*network, "external")) continue;
      const std::string name = network->text_of("name");
      release_.networks[name] = dump(compose::make_network_request(project_, attachment.key, sha256_hex));
      for (const auto variant : {compose::HashVariant::kCompose2, compose::HashVariant::kCompose5})
        if (const std::string hash = sha256_hex(compose::network_hash_input(*network, variant));
            !release_.networks[name].contains(hash))
          release_.other_network_hashes[name] = hash;
    }
    for (const std::string& key : compose::volume_keys_of(service))
      if (const YamlNode* volume = compose::find_sorted(project_.section("volumes"), key);
          volume && !compose::is_enabled(*volume, "external"))
        release_.volumes[volume->text_of("name")] =
            dump(compose::make_volume_request(project_, key, sha256_hex));
  }

  void add_swarm_data(const YamlNode& service, SwarmData& data) const {
    for (const YamlNode& mount : field_or_empty(service, "volumes").items) {
      const std::string type = mount.text_of("type"), source = mount.text_of("source");
      if (type != "bind" && type != "volume") continue;
      data.mounts[clean_absolute_path(mount.text_of("target"))] = {
          type == "bind" ? clean_absolute_path(source)
                         : field_or_empty(project_.section("volumes"), source).text_of("name"),
          !compose::is_enabled(mount, "read_only"),
          clean_path(field_or_empty(mount, "volume").text_of("subpath"))};
    }
    for (const std::string& constraint :
         compose::texts_of(compose::find_path(service, {"deploy", "placement", "constraints"})))
      data.constraints.push_back(lower(replace_text(constraint, " ", "")));
  }

  const Project project_;
  const std::set<std::string> in_swarm_;
  Release& release_;
  compose::ContainerRefsByService refs_;
  std::vector<YamlNode> other_merges_;
};

void convert_captured_containers(Release& release) {
  for (const CapturedContainer& container : *release.containers) {
    if (!release.services.empty() && release.services.back().name == container.service) {
      ++release.services.back().replicas;
      continue;
    }
    ResolvedService& service = release.services.emplace_back(ResolvedService{
        .name = container.service,
        .image_id = container.image_id,
        .container_name = container.name,
        .request = container.request,
        .hashes = {string_at(parse_request(container.request), {"Labels", compose::label::kConfigHash})},
        .files = container.files});
    for (const CapturedContainer& other : *release.containers)
      if (const std::string placeholder = make_id_placeholder(other.name);
          service.request.contains(placeholder)) {
        service.request = replace_text(service.request, placeholder, make_id_placeholder(other.service));
        service.owners.push_back(other.service);
      }
  }
  order_by_owners(release.services);
  release.is_captured = true;
  release.containers.reset();
}

void add_referenced_files(const Project& project, const YamlNode& owner, std::string_view section,
                          std::vector<std::string>& paths) {
  for (const YamlNode& reference : field_or_empty(owner, section).items)
    if (const YamlNode* file =
            compose::find_path(project.section(section), {reference.text_of("source"), "file"}))
      paths.push_back(clean_absolute_path(file->text));
}

std::string find_bind_source(const Project& project, const YamlNode& mount) {
  const std::string source = mount.text_of("source");
  const YamlNode* device = compose::find_path(project.section("volumes"), {source, "driver_opts", "device"});
  const std::string path = mount.text_of("type") == "bind" ? source : device ? device->text : "";
  return path.starts_with('/') ? clean_absolute_path(path) : "";
}

// The config hash covers only the keys of what a service refers to.
std::string describe_references(const Project& project, const YamlNode& service) {
  std::string text;
  for (const YamlEntry& network : field_or_empty(service, "networks").entries)
    text += compose::to_yaml(field_or_empty(project.section("networks"), network.key));
  for (const std::string_view section : {"volumes", "secrets", "configs"})
    for (const YamlNode& reference : field_or_empty(service, section).items)
      if (const YamlNode* definition =
              compose::find_sorted(project.section(section), reference.text_of("source")))
        text += compose::to_yaml(*definition) +
                project.environment_value(section, reference.text_of("source")).value_or("");
  return text;
}

std::string describe_key_changes(const YamlNode& before, const YamlNode& after) {
  std::map<std::string, std::string> earlier, later;
  for (const YamlEntry& entry : before.entries) earlier[entry.key] = compose::to_yaml(entry.value);
  for (const YamlEntry& entry : after.entries) later[entry.key] = compose::to_yaml(entry.value);
  std::map<std::string, std::vector<std::string>> keys;  // by what has happened to them
  for (const auto& [key, text] : later)
    if (!earlier.contains(key) || earlier.at(key) != text)
      keys[earlier.contains(key) ? "changed" : "added"].push_back(key);
  for (const auto& [key, text] : earlier)
    if (!later.contains(key)) keys["removed"].push_back(key);
  std::vector<std::string> parts;
  parts.reserve(keys.size());
  for (const auto& [event, names] : keys) parts.push_back(event + " " + join(names, ", "));
  return join(parts, "; ");
}

// Returns the value as a file would have it, or an empty string if a field of its kind may hold a password.
std::string describe_value(const std::string& field, const YamlNode& value) {
  if (field == "command" || field == "entrypoint") return "";
  std::vector<std::string> items = {value.text};
  for (const YamlNode& item : value.items) {
    std::vector<std::string> parts = {item.text};
    for (const char* key : {"host_ip", "published", "source", "target"}) parts.push_back(item.text_of(key));
    if (compose::is_enabled(item, "read_only")) parts.emplace_back("ro");
    std::erase(parts, "");
    items.push_back(join(parts, ":") + (item.text_of("protocol") == "udp" ? "/udp" : ""));
  }
  std::erase(items, "");
  return join(items, ", ");
}

}  // namespace

void order_by_owners(std::vector<ResolvedService>& services) {
  for (auto next = services.begin(); next != services.end(); ++next) {
    const auto is_waiting = [&](const std::string& owner) {
      return std::ranges::find(next, services.end(), owner, &ResolvedService::name) != services.end();
    };
    const auto ready = std::find_if(next, services.end(), [&](const ResolvedService& service) {
      return std::ranges::none_of(service.owners, is_waiting);
    });
    if (ready != services.end()) std::rotate(next, ready, ready + 1);
  }
}

Result<> resolve_services(const Project& project, const ServiceImages& images, Release& release) {
  ServiceResolver resolver(project, release);
  for (const std::string& name : compose::dependency_order(project.section("services")))
    TRYV(resolver.add(name, images));
  order_by_owners(release.services);
  return {};
}

Result<Release> read_release(const HomeRelease& stored) {
  if (stored.content.empty()) return Release();
  TRY(Release release, decode_json<Release>(stored.content));
  if (release.containers) convert_captured_containers(release);
  if (release.is_resolved || release.is_captured) return release;
  TRY(const Project project, compose::load_recorded_project(release.inputs));
  ServiceImages images;
  for (const HomeService& service : stored.services) images[service.name].id = service.image_id;
  TRYV(resolve_services(project, images, release));
  return release;
}

std::vector<std::string> list_bind_sources(const Project& project, const YamlNode& service) {
  std::vector<std::string> paths;
  for (const YamlNode& mount : field_or_empty(service, "volumes").items)
    paths.push_back(find_bind_source(project, mount));
  std::erase(paths, "");
  return paths;
}

std::vector<std::string> list_mounted_paths(const Project& project, const YamlNode& service) {
  std::vector<std::string> paths = list_bind_sources(project, service);
  for (const std::string_view section : {"secrets", "configs"})
    add_referenced_files(project, service, section, paths);
  return paths;
}

std::set<std::string> list_writable_paths(const Project& project) {
  std::set<std::string> paths;
  for (const YamlEntry& service : project.section("services").entries)
    for (const YamlNode& mount : field_or_empty(service.value, "volumes").items)
      if (!compose::is_enabled(mount, "read_only")) paths.insert(find_bind_source(project, mount));
  paths.erase("");
  return paths;
}

std::vector<std::string> list_build_paths(const Project& project, const YamlNode& service) {
  const YamlNode& build = field_or_empty(service, "build");
  const std::string context = build.text_of("context"), file = build.text_of("dockerfile");
  std::vector<std::string> paths = {context};
  if (!file.empty()) paths.push_back(file.starts_with('/') ? file : context + "/" + file);
  for (const YamlEntry& other : field_or_empty(build, "additional_contexts").entries)
    paths.push_back(other.value.text);
  add_referenced_files(project, build, "secrets", paths);
  std::erase_if(paths, [](const std::string& path) { return !path.starts_with('/'); });
  for (std::string& path : paths) path = clean_absolute_path(path);
  return paths;
}

HomeService describe_home_service(const Project& project, const ResolvedService& resolved,
                                  const std::string& extra) {
  const YamlNode& service = *project.find_service(resolved.name);
  HomeService out{.name = resolved.name,
                  .image = compose::service_image(project, resolved.name),
                  .image_id = resolved.image_id,
                  .replicas = static_cast<uint64_t>(resolved.replicas),
                  .must_complete = project.awaited_services.contains(resolved.name)};
  if (const YamlNode* update = compose::find_path(service, {"deploy", "update_config"});
      update && update->find("monitor"))
    out.monitor = compose::nanoseconds_field(*update, "monitor");
  out.has_writable_mount =
      std::ranges::any_of(field_or_empty(service, "volumes").items, [](const YamlNode& mount) {
        return !compose::is_enabled(mount, "read_only") && mount.text_of("type") != "tmpfs";
      });
  for (const YamlNode& port : field_or_empty(service, "ports").items)
    if (const auto number = parse_int(split(port.text_of("published"), '-').front()))
      out.published_ports.push_back(static_cast<uint16_t>(*number));
  out.fingerprint =
      sha256_hex(compose::service_hash_input(service) + describe_references(project, service) + out.image_id +
                 std::to_string(out.replicas) + extra + encode_json(resolved.overlays));
  return out;
}

std::vector<compose::FieldChange> diff_compose_services(const YamlNode& before, const YamlNode& after) {
  std::set<std::string> fields;
  for (const YamlNode* service : {&before, &after})
    for (const YamlEntry& entry : service->entries) fields.insert(entry.key);
  std::vector<compose::FieldChange> changes;
  for (const std::string& field : fields) {
    const YamlNode &earlier = field_or_empty(before, field), &later = field_or_empty(after, field);
    if (compose::to_yaml(earlier) != compose::to_yaml(later))
      changes.push_back({field, describe_value(field, earlier), describe_value(field, later),
                         describe_key_changes(earlier, later)});
  }
  return changes;
}

Result<Release> read_release_or_inputs(const HomeRelease& stored) {
  const Result<Release> resolved = read_release(stored);
  return resolved ? resolved : decode_json<Release>(stored.content);
}

}  // namespace panal::project
