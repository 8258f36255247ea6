#include "project/model/requests.h"

#include <algorithm>

#include "base/path.h"
#include "compose/plan/labels.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

std::string find_namespace_owner(const Json& container, const NamespaceKind& kind) {
  constexpr std::string_view kPrefix = "container:";
  const std::string mode = string_at(container, {"HostConfig", kind.key});
  return mode.starts_with(kPrefix) ? mode.substr(kPrefix.size()) : "";
}

std::string make_id_placeholder(const std::string& service) { return "{ID of " + service + "}"; }

std::string replace_text(std::string text, const std::string& from, const std::string& to) {
  for (size_t at = text.find(from); at != text.npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

std::string fill_in_owners(std::string text, const ResolvedService& service, const OwnerIds& ids) {
  for (const std::string& owner : service.owners)
    text =
        replace_text(std::move(text), make_id_placeholder(owner), ids.contains(owner) ? ids.at(owner) : "");
  return text;
}

std::vector<std::string> list_config_hashes(const ResolvedService& service, const OwnerIds& ids) {
  std::vector<std::string> hashes = service.hashes;
  for (std::string& hash : hashes)
    if (hash.starts_with('{')) hash = sha256_hex(fill_in_owners(hash, service, ids));
  return hashes;
}

Json parse_request(const std::string& text) {
  Result<Json> json = parse_json(text);
  return json && json->is_object() ? std::move(*json) : JsonObject();
}

JsonObject& edit_object(Json& json, JsonPath path) {
  Json* at = &json;
  for (const std::string_view key : path)
    at = &(at->is_object() ? at->get_object() : at->emplace_object())[key];
  return at->is_object() ? at->get_object() : at->emplace_object();
}

static std::string clean_source(const std::string& source) {
  return source.starts_with('/') ? clean_absolute_path(source) : source;
}

Mounts list_mounts(const Json& request) {
  Mounts mounts;
  for (const std::string& bind : strings_at(request, {"HostConfig", "Binds"}))
    if (const std::vector<std::string> parts = split(bind, ':'); parts.size() > 1)
      mounts[clean_absolute_path(parts[1])] = {
          clean_source(parts[0]), parts.size() == 2 || std::ranges::count(split(parts[2], ','), "ro") == 0};
  for (const Json& mount : array_at(request, {"HostConfig", "Mounts"}))
    if (const std::string type = string_at(mount, {"Type"}); type == "bind" || type == "volume")
      mounts[clean_absolute_path(string_at(mount, {"Target"}))] = {
          clean_source(string_at(mount, {"Source"})), !bool_at(mount, {"ReadOnly"}),
          clean_path(string_at(mount, {"VolumeOptions", "Subpath"}))};
  return mounts;
}

void change_mount_sources(Json& request,
                          const std::function<std::string(const std::string&, const std::string&)>& change) {
  JsonArray binds, mounts = array_at(request, {"HostConfig", "Mounts"});
  for (const std::string& bind : strings_at(request, {"HostConfig", "Binds"})) {
    std::vector<std::string> parts = split(bind, ':');
    if (parts.size() > 1) parts[0] = change(clean_absolute_path(parts[1]), parts[0]);
    binds.emplace_back(join(parts, ":"));
  }
  for (Json& mount : mounts)
    if (const std::string type = string_at(mount, {"Type"}); type == "bind" || type == "volume")
      edit_object(mount, {})["Source"] =
          change(clean_absolute_path(string_at(mount, {"Target"})), string_at(mount, {"Source"}));
  edit_object(request, {"HostConfig"})["Binds"] = std::move(binds);
  edit_object(request, {"HostConfig"})["Mounts"] = std::move(mounts);
}

static Mounts list_inherited_volumes(const Json& request, const Mounts& earlier) {
  std::set<std::string> taken;
  for (const auto& [target, mount] : list_mounts(request))
    if (!mount.source.empty()) taken.insert(target);
  for (const auto& [target, options] : object_at(request, {"HostConfig", "Tmpfs"})) taken.emplace(target);
  for (const Json& mount : array_at(request, {"HostConfig", "Mounts"}))
    if (string_at(mount, {"Type"}) != "volume")
      taken.insert(clean_absolute_path(string_at(mount, {"Target"})));
  Mounts inherited;
  for (const auto& [target, mount] : earlier)
    if (mount.is_anonymous() && !mount.source.empty() && !taken.contains(target)) inherited[target] = mount;
  return inherited;
}

void inherit_volumes(Json& request, const Mounts& earlier) {
  Mounts inherited = list_inherited_volumes(request, earlier);
  change_mount_sources(request, [&inherited](const std::string& target, const std::string& source) {
    const auto volume = inherited.extract(target);
    return volume ? volume.mapped().source : source;
  });
  for (const auto& [target, mount] : inherited)
    edit_object(request, {"HostConfig"})["Binds"].get_array().emplace_back(mount.source + ":" + target +
                                                                           ":rw");
}

std::vector<compose::InjectedFile> decode_injected_files(const ResolvedService& service) {
  std::vector<compose::InjectedFile> files = service.files;
  for (compose::InjectedFile& file : files) file.content = base64_decode(file.content).value_or("");
  return files;
}

// A name that does not end with the container's number is a `container_name`.
std::string name_container(const ResolvedService& service, int number) {
  const std::string& name = service.container_name;
  const std::string own =
      string_at(parse_request(service.request), {"Labels", compose::label::kContainerNumber});
  const bool is_numbered =
      name.ends_with(service.name + "-" + own) || name.ends_with(service.name + "_" + own);
  return is_numbered ? name.substr(0, name.size() - own.size()) + std::to_string(number) : name;
}

JsonObject make_request(const ResolvedService& service, int number, const OwnerIds& ids,
                        const Mounts& earlier) {
  Json request = parse_request(service.request);
  request.get_object()["HostConfig"] =
      parse_request(fill_in_owners(dump(object_at(request, {"HostConfig"})), service, ids));
  request.get_object()[kImageIdKey] = service.image_id;
  JsonObject& labels = edit_object(request, {"Labels"});
  labels[compose::label::kConfigHash] = list_config_hashes(service, ids).front();
  labels[compose::label::kContainerNumber] = std::to_string(number);
  for (auto& endpoint : edit_object(request, {"NetworkingConfig", "EndpointsConfig"})) {
    std::vector<std::string> aliases = strings_at(endpoint.value(), {"Aliases"});
    std::ranges::replace(aliases, service.container_name, name_container(service, number));
    edit_object(endpoint.value(), {})["Aliases"] = to_json(aliases);
  }

  inherit_volumes(request, earlier);
  return std::move(request.get_object());
}

compose::Project make_lifecycle(const std::string& name, const Release& release) {
  compose::Project project;
  project.name = name;
  project.model = YamlNode::map();
  YamlNode& services = project.model.at("services") = YamlNode::map();
  for (const ResolvedService& service : release.services)
    if (const auto parsed = parse_yaml_tree(service.lifecycle); parsed && !parsed->empty())
      services.at(service.name) = parsed->front();
  std::ranges::sort(services.entries, {}, &YamlEntry::key);
  return project;
}

}  // namespace panal::project
