#include "compose/deploy/release.h"

#include <algorithm>

#include "base/path.h"
#include "compose/plan/convert.h"
#include "compose/print/config_hash.h"
#include "compose/print/print.h"

namespace panal::compose {

Result<ReleaseContent> relocate(const ReleaseContent& content, std::string from, std::string to) {
  if (from.empty() || to.empty() || from == to) return content;
  // The whole repository has moved if the project has kept its place in it.
  for (std::string* root : {&from, &to}) {
    if (*root != content.directory || !is_within(*root, content.root)) continue;
    const std::string below = root->substr(content.root.size());
    if (!from.ends_with(below) || !to.ends_with(below) || from == below || to == below) continue;
    from.resize(from.size() - below.size());
    to.resize(to.size() - below.size());
    break;
  }
  // A path begins a JSON string, which may be in the request of a captured container.
  std::string text = encode_json(content), old_start = dump(Json(from)), new_start = dump(Json(to));
  old_start.pop_back();
  new_start.pop_back();
  for (size_t at = text.find(old_start); at != text.npos; at = text.find(old_start, at + 1))
    if (std::string_view("/:\"\\").contains(text[at + old_start.size()]))
      text.replace(at, old_start.size(), new_start);
  return decode_json<ReleaseContent>(text);
}

static void add_referenced_files(const Project& project, const YamlNode& owner, std::string_view section,
                                 std::vector<std::string>& paths) {
  for (const YamlNode& reference : field_or_empty(owner, section).items)
    if (const YamlNode* file = find_path(project.section(section), {reference.text_of("source"), "file"}))
      paths.push_back(clean_absolute_path(file->text));
}

std::vector<std::string> list_bind_sources(const Project& project, const YamlNode& service) {
  std::vector<std::string> paths;
  for (const YamlNode& mount : field_or_empty(service, "volumes").items) {
    const std::string source = mount.text_of("source");
    const YamlNode* device = find_path(project.section("volumes"), {source, "driver_opts", "device"});
    const std::string path = mount.text_of("type") == "bind" ? source : device ? device->text : "";
    if (path.starts_with('/')) paths.push_back(clean_absolute_path(path));
  }
  return paths;
}

std::vector<std::string> list_mounted_paths(const Project& project, const YamlNode& service) {
  std::vector<std::string> paths = list_bind_sources(project, service);
  for (const std::string_view section : {"secrets", "configs"})
    add_referenced_files(project, service, section, paths);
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

// The config hash covers only the keys of what a service refers to.
static std::string describe_references(const Project& project, const YamlNode& service) {
  std::string text;
  for (const YamlEntry& network : field_or_empty(service, "networks").entries)
    text += to_yaml(field_or_empty(project.section("networks"), network.key));
  for (const std::string_view section : {"volumes", "secrets", "configs"})
    for (const YamlNode& reference : field_or_empty(service, section).items)
      if (const YamlNode* definition = find_sorted(project.section(section), reference.text_of("source")))
        text += to_yaml(*definition) +
                project.environment_value(section, reference.text_of("source")).value_or("");
  return text;
}

HomeService describe_home_service(const Project& project, const std::string& name,
                                  const std::string& image_id, const std::string& extra,
                                  const Digest& digest) {
  const YamlNode& service = *project.find_service(name);
  HomeService out{.name = name, .image = service_image(project, name), .image_id = image_id};
  if (const YamlNode* count =
          service.find("scale") ? service.find("scale") : find_path(service, {"deploy", "replicas"}))
    out.replicas = static_cast<uint64_t>(std::max<int64_t>(to_integer(*count), 0));
  if (const YamlNode* update = find_path(service, {"deploy", "update_config"});
      update && update->find("monitor"))
    out.monitor = nanoseconds_field(*update, "monitor");
  out.must_complete = project.awaited_services.contains(name);
  out.has_writable_mount =
      std::ranges::any_of(field_or_empty(service, "volumes").items, [](const YamlNode& mount) {
        return !is_enabled(mount, "read_only") && mount.text_of("type") != "tmpfs";
      });
  for (const YamlNode& port : field_or_empty(service, "ports").items)
    if (const auto number = parse_int(split(port.text_of("published"), '-').front()))
      out.published_ports.push_back(static_cast<uint16_t>(*number));
  out.fingerprint = digest(service_hash_input(service) + describe_references(project, service) + image_id +
                           std::to_string(out.replicas) + extra);
  return out;
}

static std::string describe_key_changes(const YamlNode& before, const YamlNode& after) {
  std::map<std::string, std::string> earlier, later;
  for (const YamlEntry& entry : before.entries) earlier[entry.key] = to_yaml(entry.value);
  for (const YamlEntry& entry : after.entries) later[entry.key] = to_yaml(entry.value);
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

std::vector<FieldChange> diff_compose_services(const YamlNode& before, const YamlNode& after) {
  std::set<std::string> fields;
  for (const YamlNode* service : {&before, &after})
    for (const YamlEntry& entry : service->entries) fields.insert(entry.key);
  std::vector<FieldChange> changes;
  for (const std::string& field : fields) {
    const YamlNode &earlier = field_or_empty(before, field), &later = field_or_empty(after, field);
    if (to_yaml(earlier) == to_yaml(later)) continue;
    if (field == "image" || field == "restart" || field == "container_name")
      changes.push_back({field, earlier.text, later.text});
    else
      changes.push_back({.field = field, .detail = describe_key_changes(earlier, later)});
  }
  return changes;
}

}  // namespace panal::compose
