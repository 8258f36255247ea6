#include "cli/options/mount.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "cli/options/key_values.h"

namespace panal::cli {

namespace {

std::unexpected<Error> invalid_mount(const std::string& message) { return fail(Code::kInvalid, message); }

struct MountField {
  std::string key, value;
  bool has_value = false;
};

Result<bool> parse_bool_option(const MountField& option) {
  if (!option.has_value) return true;
  const auto value = parse_bool(option.value);
  if (!value) return invalid_mount("invalid value for " + option.key + ": " + option.value);
  return *value;
}

Result<> set_volume_option(const MountField& option, Mount& mount) {
  if (option.key == "volume-nocopy") {
    TRY(mount.no_copy, parse_bool_option(option));
  } else if (option.key == "volume-subpath") {
    mount.subpath = option.value;
  } else if (option.key == "volume-driver") {
    mount.driver_name = option.value;
  } else if (option.key == "volume-label" || option.key == "volume-opt") {
    const size_t equals = option.value.find('=');
    auto& map = option.key == "volume-label" ? mount.volume_labels : mount.driver_options;
    map[option.value.substr(0, equals)] = equals == option.value.npos ? "" : option.value.substr(equals + 1);
  } else {
    return invalid_mount("unexpected key '" + option.key + "' in mount");
  }
  return {};
}

Result<> set_bind_recursion(const std::string& value, Mount& mount) {
  mount.non_recursive |= value == "disabled";
  mount.ro_non_recursive |= value == "writable";
  mount.ro_force_recursive |= value == "readonly";
  if (value == "enabled" || value == "disabled" || value == "writable" || value == "readonly") return {};
  return invalid_mount("invalid value for bind-recursive: " + value +
                       " (must be \"enabled\", \"disabled\", \"writable\", or \"readonly\")");
}

// Applies tmpfs-size, or tmpfs-mode, whose value is octal.
Result<> set_tmpfs_option(const MountField& option, Mount& mount) {
  if (option.key == "tmpfs-size") {
    const auto size = parse_bytes(option.value);
    if (!size) return invalid_mount("invalid value for tmpfs-size: " + option.value);
    mount.tmpfs_size_bytes = *size;
    return {};
  }
  char* end = nullptr;
  const long mode = std::strtol(option.value.c_str(), &end, 8);
  if (option.value.empty() || *end != '\0' || !std::in_range<int>(mode))
    return invalid_mount("invalid value for tmpfs-mode: " + option.value);
  mount.tmpfs_mode = static_cast<int>(mode);
  return {};
}

Result<> apply_mount_option(const MountField& option, Mount& mount) {
  const std::string& key = option.key;
  constexpr std::string_view kBoolKeys[] = {"readonly", "ro", "volume-nocopy", "bind-nonrecursive",
                                            "bind-create-src"};
  if (!option.has_value && std::ranges::find(kBoolKeys, key) == std::end(kBoolKeys))
    return invalid_mount("invalid field '" + key + "' must be a key=value pair");
  if (key == "type") {
    mount.type = lower(option.value);
  } else if (key == "source" || key == "src") {
    mount.source = resolve_relative_source(option.value);
  } else if (key == "target" || key == "dst" || key == "destination") {
    mount.target = option.value;
  } else if (key == "readonly" || key == "ro") {
    TRY(mount.read_only, parse_bool_option(option));
  } else if (key == "consistency") {
    mount.consistency = lower(option.value);
  } else if (key == "image-subpath") {
    mount.image_subpath = option.value;
  } else if (key == "bind-propagation") {
    mount.propagation = lower(option.value);
  } else if (key == "bind-nonrecursive") {
    TRY(mount.non_recursive, parse_bool_option(option));
  } else if (key == "bind-create-src") {
    TRY(mount.create_mountpoint, parse_bool_option(option));
  } else if (key == "bind-recursive") {
    return set_bind_recursion(option.value, mount);
  } else if (key == "tmpfs-size" || key == "tmpfs-mode") {
    return set_tmpfs_option(option, mount);
  } else if (key.starts_with("volume-")) {
    return set_volume_option(option, mount);
  } else {
    return invalid_mount("unexpected key '" + key + "' in '" + key + "=" + option.value + "'");
  }
  return {};
}

// Rejects a missing target and options that contradict each other. `prefixes` has the first word of each key.
Result<> check_mount(const Mount& mount, const std::set<std::string>& prefixes) {
  if (mount.target.empty()) return invalid_mount("target is required");
  for (const std::string type : {"volume", "bind", "tmpfs", "image"})
    if (prefixes.contains(type) && mount.type != type)
      return invalid_mount("cannot mix '" + type + "-*' options with mount type '" + mount.type + "'");
  if ((mount.ro_force_recursive || mount.ro_non_recursive) && !mount.read_only)
    return invalid_mount(std::string("option 'bind-recursive=") +
                         (mount.ro_force_recursive ? "readonly" : "writable") +
                         "' requires 'readonly' to be specified in conjunction");
  if (mount.ro_force_recursive && mount.propagation != "rprivate")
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

Result<Mount> parse_mount(const std::string& text) {
  TRY(const auto fields, split_csv_fields(std::string(trim(text))));
  Mount mount;
  mount.type = "volume";
  std::set<std::string> prefixes;
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    MountField option{lower(field.substr(0, equals)), "", equals != field.npos};
    if (option.has_value) option.value = field.substr(equals + 1);
    TRYV(apply_mount_option(option, mount));
    prefixes.insert(option.key.substr(0, option.key.find('-')));
  }
  TRYV(check_mount(mount, prefixes));
  return mount;
}

}  // namespace panal::cli
