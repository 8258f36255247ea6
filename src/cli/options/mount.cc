#include "cli/options/mount.h"

#include <algorithm>
#include <filesystem>

#include "cli/options/key_values.h"
#include "client/client.h"

namespace panal::cli {

namespace {

std::unexpected<Error> invalid_mount(const std::string& message) { return fail(Code::kInvalid, message); }

struct MountField {
  std::string key, value;
  bool has_value = false;
};

// Returns the nested object `name`, such as "VolumeOptions", and creates it if it is missing.
JsonObject& option_group(JsonObject& mount, std::string_view name) {
  if (!mount.contains(name)) mount[name] = JsonObject{};
  return mount[name].get_object();
}

Result<bool> parse_bool_option(const MountField& option) {
  if (!option.has_value) return true;
  const auto value = parse_bool(option.value);
  if (!value) return invalid_mount("invalid value for " + option.key + ": " + option.value);
  return *value;
}

// Applies one volume-* option. The last branch handles volume-label and volume-opt, which take KEY=VALUE.
Result<> set_volume_option(const MountField& option, JsonObject& mount) {
  JsonObject& options = option_group(mount, "VolumeOptions");
  if (option.key == "volume-nocopy") {
    TRY(options["NoCopy"], parse_bool_option(option));
  } else if (option.key == "volume-subpath") {
    options["Subpath"] = option.value;
  } else if (option.key == "volume-driver") {
    option_group(options, "DriverConfig")["Name"] = option.value;
  } else {
    const size_t equals = option.value.find('=');
    JsonObject& map = option.key == "volume-label"
                          ? option_group(options, "Labels")
                          : option_group(option_group(options, "DriverConfig"), "Options");
    map[option.value.substr(0, equals)] = equals == option.value.npos ? "" : option.value.substr(equals + 1);
  }
  return {};
}

// Applies one bind-* option. The branches that test only the value handle bind-recursive.
Result<> set_bind_option(const MountField& option, JsonObject& mount) {
  JsonObject& options = option_group(mount, "BindOptions");
  if (option.key == "bind-propagation") {
    options["Propagation"] = lower(option.value);
  } else if (option.key == "bind-nonrecursive") {
    TRY(options["NonRecursive"], parse_bool_option(option));
  } else if (option.key == "bind-create-src") {
    TRY(options["CreateMountpoint"], parse_bool_option(option));
  } else if (option.value == "disabled") {
    options["NonRecursive"] = true;
  } else if (option.value == "writable") {
    options["ReadOnlyNonRecursive"] = true;
  } else if (option.value == "readonly") {
    options["ReadOnlyForceRecursive"] = true;
  } else if (option.value != "enabled") {
    return invalid_mount("invalid value for bind-recursive: " + option.value +
                         " (must be \"enabled\", \"disabled\", \"writable\", or \"readonly\")");
  }
  return {};
}

// Applies tmpfs-size, or tmpfs-mode, whose value is octal.
Result<> set_tmpfs_option(const MountField& option, JsonObject& mount) {
  JsonObject& options = option_group(mount, "TmpfsOptions");
  if (option.key == "tmpfs-size") {
    const auto size = parse_bytes(option.value);
    if (!size) return invalid_mount("invalid value for tmpfs-size: " + option.value);
    options["SizeBytes"] = *size;
    return {};
  }
  char* end = nullptr;
  const long mode = std::strtol(option.value.c_str(), &end, 8);
  if (option.value.empty() || *end != '\0')
    return invalid_mount("invalid value for tmpfs-mode: " + option.value);
  options["Mode"] = static_cast<int64_t>(mode);
  return {};
}

Result<> apply_mount_option(const MountField& option, JsonObject& mount) {
  const std::string& key = option.key;
  constexpr std::string_view kBoolKeys[] = {"readonly", "ro", "volume-nocopy", "bind-nonrecursive",
                                            "bind-create-src"};
  if (!option.has_value && std::ranges::find(kBoolKeys, key) == std::end(kBoolKeys))
    return invalid_mount("invalid field '" + key + "' must be a key=value pair");
  if (key == "type") {
    mount["Type"] = lower(option.value);
  } else if (key == "source" || key == "src") {
    mount["Source"] = resolve_relative_source(option.value);
  } else if (key == "target" || key == "dst" || key == "destination") {
    mount["Target"] = option.value;
  } else if (key == "readonly" || key == "ro") {
    TRY(mount["ReadOnly"], parse_bool_option(option));
  } else if (key == "consistency") {
    mount["Consistency"] = lower(option.value);
  } else if (key == "image-subpath") {
    option_group(mount, "ImageOptions")["Subpath"] = option.value;
  } else if (key == "bind-propagation" || key == "bind-nonrecursive" || key == "bind-recursive" ||
             key == "bind-create-src") {
    return set_bind_option(option, mount);
  } else if (key == "tmpfs-size" || key == "tmpfs-mode") {
    return set_tmpfs_option(option, mount);
  } else if (key.starts_with("volume-")) {
    constexpr std::string_view kVolumeKeys[] = {"volume-nocopy", "volume-subpath", "volume-driver",
                                                "volume-label", "volume-opt"};
    if (std::ranges::find(kVolumeKeys, key) == std::end(kVolumeKeys))
      return invalid_mount("unexpected key '" + key + "' in mount");
    return set_volume_option(option, mount);
  } else {
    return invalid_mount("unexpected key '" + key + "' in '" + key +
                         (option.has_value ? "=" + option.value : "") + "'");
  }
  return {};
}

// Sets the default type, and rejects a missing target and options that contradict each other.
Result<> normalize_mount(JsonObject& mount) {
  if (!mount.contains("Type")) mount["Type"] = "volume";
  const std::string type = str(mount["Type"]);
  if (!mount.contains("Target") || str(mount["Target"]).empty()) return invalid_mount("target is required");
  for (const auto& [options, required_type, keys] : {std::tuple{"VolumeOptions", "volume", "volume-*"},
                                                     {"BindOptions", "bind", "bind-*"},
                                                     {"TmpfsOptions", "tmpfs", "tmpfs-*"},
                                                     {"ImageOptions", "image", "image-*"}})
    if (mount.contains(options) && type != required_type)
      return invalid_mount("cannot mix '" + std::string(keys) + "' options with mount type '" + type + "'");
  const Json value = mount;
  const bool read_only = string_at(value, {"ReadOnly"}) == "true";
  const bool forces_recursive = string_at(value, {"BindOptions", "ReadOnlyForceRecursive"}) == "true";
  const bool keeps_submounts_writable = string_at(value, {"BindOptions", "ReadOnlyNonRecursive"}) == "true";
  if ((forces_recursive || keeps_submounts_writable) && !read_only)
    return invalid_mount(std::string("option 'bind-recursive=") +
                         (forces_recursive ? "readonly" : "writable") +
                         "' requires 'readonly' to be specified in conjunction");
  if (forces_recursive && string_at(value, {"BindOptions", "Propagation"}) != "rprivate")
    return invalid_mount(
        "option 'bind-recursive=readonly' requires 'bind-propagation=rprivate' to be specified in "
        "conjunction");
  return {};
}

}  // namespace

std::string resolve_relative_source(const std::string& source) {
  if (!source.starts_with('.')) return source;
  std::error_code error;
  std::string path = std::filesystem::absolute(source, error).lexically_normal();
  if (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return error ? source : path;
}

Result<Json> parse_mount(const std::string& text) {
  TRY(const auto fields, split_csv_fields(std::string(trim(text))));
  JsonObject mount;
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    MountField option{lower(field.substr(0, equals)), "", equals != field.npos};
    if (option.has_value) option.value = field.substr(equals + 1);
    TRYV(apply_mount_option(option, mount));
  }
  TRYV(normalize_mount(mount));
  return Json(mount);
}

}  // namespace panal::cli
