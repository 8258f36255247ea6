#include "compose/stack/mounts.h"

#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

// Converts an entry such as "/directory:size=1m,mode=700". Options other than size, mode, exec, noexec, ro
// and rw are dropped without a warning.
Result<JsonObject> convert_short_tmpfs(const std::string& text) {
  const size_t colon = text.find(':');
  const auto invalid = [&](const std::string& option, const std::string& expected) {
    return fail(Code::kInvalid, "invalid option \"" + option + "\" for tmpfs " + text.substr(0, colon) +
                                    ": expected " + expected);
  };
  JsonObject out{{"Type", "tmpfs"}, {"Target", text.substr(0, colon)}}, options;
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
    } else if (option == "exec" || option == "noexec") {
      // The API takes a list of options, each of which is a list of a name and an optional value.
      options["Options"] = JsonArray(1, JsonArray(1, Json(option)));
    } else if (option == "ro" || option == "rw") {
      out["ReadOnly"] = option == "ro";
    }
  }
  if (!options.empty()) out["TmpfsOptions"] = std::move(options);
  return out;
}

// Returns the VolumeOptions of a mount. `type_options` is the mount's `volume` field, or null, and `volume`
// is the top-level definition. Nodes create the volume from these options, unless it is external.
JsonObject volume_options(const YamlNode* type_options, const YamlNode& volume, const std::string& stack) {
  JsonObject out;
  if (type_options && is_enabled(*type_options, "nocopy")) out["NoCopy"] = true;
  if (type_options && type_options->find("subpath")) out["Subpath"] = type_options->text_of("subpath");
  if (is_enabled(volume, "external")) return out;
  JsonObject labels = to_string_map(volume.find("labels"));
  labels[kStackLabel] = stack;
  out["Labels"] = std::move(labels);
  if (volume.find("driver") || volume.find("driver_opts"))
    out["DriverConfig"] = JsonObject{{"Name", volume.text_of("driver")},
                                     {"Options", to_string_map(volume.find("driver_opts"))}};
  return out;
}

// Converts one entry of a service's `volumes`, in the long syntax, to a mount of the Engine API.
Result<JsonObject> convert_mount(const Project& project, const std::string& stack, const YamlNode& mount) {
  const std::string type = mount.text_of("type");
  if (type == "npipe" || type == "cluster")
    return fail(Code::kUnsupported, "swarm services do not support mounts of type " + type);
  JsonObject out{
      {"Type", type}, {"Target", mount.text_of("target")}, {"ReadOnly", is_enabled(mount, "read_only")}};
  if (mount.find("consistency")) out["Consistency"] = mount.text_of("consistency");
  if (type == "bind" || type == "image") out["Source"] = mount.text_of("source");
  // The options for a type are in the field of the same name, such as `bind` or `tmpfs`.
  const YamlNode* type_options = mount.find(type);
  if (type == "bind" && type_options && type_options->find("propagation"))
    out["BindOptions"] = JsonObject{{"Propagation", type_options->text_of("propagation")}};
  if (type == "image" && type_options)
    out["ImageOptions"] = JsonObject{{"Subpath", type_options->text_of("subpath")}};
  if (type == "tmpfs" && type_options) {
    // `docker stack deploy` ignores the mode.
    const int64_t mode = project.dialect == Dialect::kStack ? 0 : integer_field(*type_options, "mode");
    out["TmpfsOptions"] = JsonObject{{"SizeBytes", integer_field(*type_options, "size")}, {"Mode", mode}};
  }
  // Only a named volume has a top-level definition, which provides its name and options.
  if (type != "volume" || !mount.find("source")) return out;
  if (const YamlNode* volume = find_sorted(project.section("volumes"), mount.text_of("source"))) {
    out["Source"] = volume->text_of("name");
    out["VolumeOptions"] = volume_options(type_options, *volume, stack);
  }
  return out;
}

}  // namespace

Result<JsonArray> stack_mounts(const Project& project, const std::string& stack, const YamlNode& service) {
  JsonArray out;
  if (const YamlNode* mounts = service.find("volumes")) {
    for (const YamlNode& mount : mounts->items) {
      TRY(JsonObject converted, convert_mount(project, stack, mount));
      out.push_back(std::move(converted));
    }
  }
  // `docker stack deploy` ignores `tmpfs` and `shm_size`.
  if (project.dialect == Dialect::kStack) return out;
  if (const YamlNode* directories = service.find("tmpfs")) {
    for (const YamlNode& directory : directories->items) {
      TRY(JsonObject converted, convert_short_tmpfs(directory.text));
      out.push_back(std::move(converted));
    }
  }
  if (service.find("shm_size")) {
    TRY(JsonObject converted, convert_short_tmpfs("/dev/shm:size=" + service.text_of("shm_size")));
    out.push_back(std::move(converted));
  }
  return out;
}

}  // namespace panal::compose
