#include "compose/stack/mounts.h"

#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

// "/directory:size=1m,mode=700"
Result<JsonObject> short_tmpfs(const std::string& text) {
  const size_t colon = text.find(':');
  const auto invalid = [&](const std::string& option, const std::string& expected) {
    return fail(Code::kInvalid, "invalid option \"" + option + "\" for tmpfs " + text.substr(0, colon) +
                                    ": expected " + expected);
  };
  JsonObject options;
  for (const std::string& option : split(colon == text.npos ? "" : text.substr(colon + 1), ',')) {
    if (option.starts_with("size=")) {
      const auto size = parse_bytes(option.substr(5));
      if (!size) return invalid(option, "a size such as 64m");
      options["SizeBytes"] = *size;
    } else if (option.starts_with("mode=")) {
      const std::string mode = option.substr(5);
      if (mode.empty() || mode.size() > 6 || mode.find_first_not_of("01234567") != mode.npos)
        return invalid(option, "an octal mode such as 1777");
      options["Mode"] = std::strtol(mode.c_str(), nullptr, 8);
    }
  }
  JsonObject out{{"Type", "tmpfs"}, {"Target", text.substr(0, colon)}};
  if (!options.empty()) out["TmpfsOptions"] = std::move(options);
  return out;
}

JsonObject volume_options(const YamlNode* own, const YamlNode& volume, const std::string& stack) {
  JsonObject out;
  if (own && is_on(*own, "nocopy")) out["NoCopy"] = true;
  if (own && own->find("subpath")) out["Subpath"] = own->text_of("subpath");
  if (is_on(volume, "external")) return out;
  JsonObject labels = pairs_of(volume.find("labels"));
  labels[kStackLabel] = stack;
  out["Labels"] = std::move(labels);
  if (volume.find("driver") || volume.find("driver_opts"))
    out["DriverConfig"] =
        JsonObject{{"Name", volume.text_of("driver")}, {"Options", pairs_of(volume.find("driver_opts"))}};
  return out;
}

Result<JsonObject> mount_of(const Project& project, const std::string& stack, const YamlNode& mount) {
  const std::string type = mount.text_of("type");
  if (type == "npipe" || type == "cluster")
    return fail(Code::kUnsupported, "swarm services do not support mounts of type " + type);
  JsonObject out{
      {"Type", type}, {"Target", mount.text_of("target")}, {"ReadOnly", is_on(mount, "read_only")}};
  if (mount.find("consistency")) out["Consistency"] = mount.text_of("consistency");
  if (type == "bind" || type == "image") out["Source"] = mount.text_of("source");
  const YamlNode* own = mount.find(type);
  if (type == "bind" && own && own->find("propagation"))
    out["BindOptions"] = JsonObject{{"Propagation", own->text_of("propagation")}};
  if (type == "image" && own) out["ImageOptions"] = JsonObject{{"Subpath", own->text_of("subpath")}};
  if (type == "tmpfs" && own) {
    const int64_t mode = project.dialect == Dialect::kStack ? 0 : number_at(*own, "mode");
    out["TmpfsOptions"] = JsonObject{{"SizeBytes", number_at(*own, "size")}, {"Mode", mode}};
  }
  if (type != "volume" || !mount.find("source")) return out;
  if (const YamlNode* volume = find_sorted(project.section("volumes"), mount.text_of("source"))) {
    out["Source"] = volume->text_of("name");
    out["VolumeOptions"] = volume_options(own, *volume, stack);
  }
  return out;
}

}  // namespace

Result<JsonArray> stack_mounts(const Project& project, const std::string& stack, const YamlNode& service) {
  JsonArray out;
  if (const YamlNode* all = service.find("volumes")) {
    for (const YamlNode& mount : all->items) {
      TRY(JsonObject made, mount_of(project, stack, mount));
      out.push_back(std::move(made));
    }
  }
  if (project.dialect == Dialect::kStack) return out;
  if (const YamlNode* directories = service.find("tmpfs")) {
    for (const YamlNode& directory : directories->items) {
      TRY(JsonObject made, short_tmpfs(directory.text));
      out.push_back(std::move(made));
    }
  }
  if (service.find("shm_size")) {
    TRY(JsonObject made, short_tmpfs("/dev/shm:size=" + service.text_of("shm_size")));
    out.push_back(std::move(made));
  }
  return out;
}

}  // namespace panal::compose
