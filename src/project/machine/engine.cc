#include "project/machine/engine.h"

#include <algorithm>

#include "base/path.h"
#include "compose/plan/labels.h"

namespace panal::project {

Container Container::decode(Json inspected) {
  namespace label = compose::label;
  Container out;
  out.inspected = std::move(inspected);
  const Json& json = out.inspected;
  const auto list_paths = [&out](const std::string& name) {
    std::vector<std::string> paths = split(out.label(name), ',');
    std::erase_if(paths, [](const std::string& path) { return !path.starts_with('/'); });
    return paths;
  };
  out.id = string_at(json, {"Id"});
  out.name = clean_path(string_at(json, {"Name"}));
  out.state = string_at(json, {"State", "Status"});
  out.image = string_at(json, {"Config", "Image"});
  out.image_id = string_at(json, {"Image"});  // An updater may have replaced the image, and kept the label.
  out.created = parse_rfc3339(string_at(json, {"Created"})).value_or(WallTime());
  out.started = std::max(parse_rfc3339(string_at(json, {"State", "StartedAt"})).value_or(WallTime()), {});
  out.project = out.label(label::kProject);
  out.service = out.label(label::kService);
  out.hash = out.label(label::kConfigHash);
  out.number = static_cast<int>(parse_int(out.label(label::kContainerNumber)).value_or(0));
  out.is_one_off = out.label(label::kOneOff) == "True";
  out.dependencies = compose::parse_depends_on_label(out.label(label::kDependsOn));
  out.mounted_images = out.label(label::kMountedImages);
  out.compose_files = list_paths(label::kConfigFiles);
  out.env_files = list_paths(label::kEnvFiles);
  if (const std::string path = out.label(label::kWorkingDir); path.starts_with('/'))
    out.directory = clean_absolute_path(path);
  for (const auto& [network, endpoint] : object_at(json, {"NetworkSettings", "Networks"}))
    out.networks.emplace_back(network);
  for (const Json& mount : array_at(json, {"Mounts"})) {
    const std::string type = string_at(mount, {"Type"});
    const std::string target = clean_absolute_path(string_at(mount, {"Destination"}));
    if (type != "bind" && type != "volume") continue;
    out.mounts[target] =
        type == "bind" ? clean_absolute_path(string_at(mount, {"Source"})) : string_at(mount, {"Name"});
    out.sources[target] = {out.mounts[target], bool_at(mount, {"RW"})};
  }
  for (const Json& mount : array_at(json, {"HostConfig", "Mounts"}))
    if (const auto found = out.sources.find(clean_absolute_path(string_at(mount, {"Target"})));
        found != out.sources.end())
      found->second.subpath = clean_path(string_at(mount, {"VolumeOptions", "Subpath"}));
  return out;
}

std::string Container::encode_last_run() const {
  JsonObject labels;
  for (const auto& [key, value] : object_at(inspected, {"Config", "Labels"}))
    if (key.starts_with(compose::label::kPrefix)) labels[key] = value;
  return dump(
      JsonObject{{"Created", rfc3339(created)},
                 {"Image", image_id},
                 {"Config", JsonObject{{"Image", image}, {"Labels", std::move(labels)}}},
                 {"HostConfig", JsonObject{{"Mounts", array_at(inspected, {"HostConfig", "Mounts"})}}},
                 {"Mounts", array_at(inspected, {"Mounts"})},
                 {"State", JsonObject{{"StartedAt", rfc3339(started)}}}});
}

// A container without a config hash has only inherited the other labels from its image.
Result<std::vector<Container>> Engine::list_containers(const std::string& project) const {
  TRY(std::vector<Container> containers, find("label", {compose::label::kProject + "=" + project}));
  std::erase_if(containers, [](const Container& found) { return found.hash.empty() || found.is_one_off; });
  std::ranges::sort(containers, {},
                    [](const Container& found) { return std::tie(found.number, found.name); });
  return containers;
}

Result<std::string> Engine::find_image_id(const std::string& reference) const {
  TRY(const Json image, reference.empty() ? Json() : inspect(Resource::kImage, reference));
  return string_at(image, {"Id"});
}

}  // namespace panal::project
