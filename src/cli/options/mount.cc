#include "cli/options/mount.h"

#include <algorithm>
#include <filesystem>

#include "client/client.h"

namespace panal::cli {

namespace {

std::unexpected<Error> bad(const std::string& why) { return fail(Code::kInvalid, why); }

struct Setting {
  std::string key, value;
  bool has_value = false;
};

JsonObject& group(JsonObject& mount, std::string_view name) {
  if (!mount.contains(name)) mount[name] = JsonObject{};
  return mount[name].get_object();
}

Result<bool> yes_or_no(const Setting& set) {
  if (!set.has_value) return true;
  const auto value = parse_bool(set.value);
  if (!value) return bad("invalid value for " + set.key + ": " + set.value);
  return *value;
}

Result<> set_volume(const Setting& set, JsonObject& mount) {
  JsonObject& options = group(mount, "VolumeOptions");
  if (set.key == "volume-nocopy") {
    TRY(options["NoCopy"], yes_or_no(set));
  } else if (set.key == "volume-subpath") {
    options["Subpath"] = set.value;
  } else if (set.key == "volume-driver") {
    group(options, "DriverConfig")["Name"] = set.value;
  } else {
    const size_t equals = set.value.find('=');
    JsonObject& into = set.key == "volume-label" ? group(options, "Labels")
                                                 : group(group(options, "DriverConfig"), "Options");
    into[set.value.substr(0, equals)] = equals == set.value.npos ? "" : set.value.substr(equals + 1);
  }
  return {};
}

Result<> set_bind(const Setting& set, JsonObject& mount) {
  JsonObject& options = group(mount, "BindOptions");
  if (set.key == "bind-propagation") {
    options["Propagation"] = lower(set.value);
  } else if (set.key == "bind-nonrecursive") {
    TRY(options["NonRecursive"], yes_or_no(set));
  } else if (set.key == "bind-create-src") {
    TRY(options["CreateMountpoint"], yes_or_no(set));
  } else if (set.value == "disabled") {
    options["NonRecursive"] = true;
  } else if (set.value == "writable") {
    options["ReadOnlyNonRecursive"] = true;
  } else if (set.value == "readonly") {
    options["ReadOnlyForceRecursive"] = true;
  } else if (set.value != "enabled") {
    return bad("invalid value for bind-recursive: " + set.value +
               " (must be \"enabled\", \"disabled\", \"writable\", or \"readonly\")");
  }
  return {};
}

Result<> set_tmpfs(const Setting& set, JsonObject& mount) {
  JsonObject& options = group(mount, "TmpfsOptions");
  if (set.key == "tmpfs-size") {
    const auto size = parse_bytes(set.value);
    if (!size) return bad("invalid value for tmpfs-size: " + set.value);
    options["SizeBytes"] = *size;
    return {};
  }
  char* end = nullptr;
  const long mode = std::strtol(set.value.c_str(), &end, 8);
  if (set.value.empty() || *end != '\0') return bad("invalid value for tmpfs-mode: " + set.value);
  options["Mode"] = static_cast<int64_t>(mode);
  return {};
}

Result<> apply(const Setting& set, JsonObject& mount) {
  const std::string& key = set.key;
  constexpr std::string_view kSwitches[] = {"readonly", "ro", "volume-nocopy", "bind-nonrecursive",
                                            "bind-create-src"};
  if (!set.has_value && std::ranges::find(kSwitches, key) == std::end(kSwitches))
    return bad("invalid field '" + key + "' must be a key=value pair");
  if (key == "type") {
    mount["Type"] = lower(set.value);
  } else if (key == "source" || key == "src") {
    mount["Source"] = absolute_source(set.value);
  } else if (key == "target" || key == "dst" || key == "destination") {
    mount["Target"] = set.value;
  } else if (key == "readonly" || key == "ro") {
    TRY(mount["ReadOnly"], yes_or_no(set));
  } else if (key == "consistency") {
    mount["Consistency"] = lower(set.value);
  } else if (key == "image-subpath") {
    group(mount, "ImageOptions")["Subpath"] = set.value;
  } else if (key == "bind-propagation" || key == "bind-nonrecursive" || key == "bind-recursive" ||
             key == "bind-create-src") {
    return set_bind(set, mount);
  } else if (key == "tmpfs-size" || key == "tmpfs-mode") {
    return set_tmpfs(set, mount);
  } else if (key.starts_with("volume-")) {
    constexpr std::string_view kKnown[] = {"volume-nocopy", "volume-subpath", "volume-driver", "volume-label",
                                           "volume-opt"};
    if (std::ranges::find(kKnown, key) == std::end(kKnown))
      return bad("unexpected key '" + key + "' in mount");
    return set_volume(set, mount);
  } else {
    return bad("unexpected key '" + key + "' in '" + key + (set.has_value ? "=" + set.value : "") + "'");
  }
  return {};
}

Result<> check(JsonObject& mount) {
  if (!mount.contains("Type")) mount["Type"] = "volume";
  const std::string type = str(mount["Type"]);
  if (!mount.contains("Target") || str(mount["Target"]).empty()) return bad("target is required");
  for (const auto& [options, own, keys] : {std::tuple{"VolumeOptions", "volume", "volume-*"},
                                           {"BindOptions", "bind", "bind-*"},
                                           {"TmpfsOptions", "tmpfs", "tmpfs-*"},
                                           {"ImageOptions", "image", "image-*"}})
    if (mount.contains(options) && type != own)
      return bad("cannot mix '" + std::string(keys) + "' options with mount type '" + type + "'");
  const Json whole = mount;
  const bool read_only = text_at(whole, {"ReadOnly"}) == "true";
  const bool forces = text_at(whole, {"BindOptions", "ReadOnlyForceRecursive"}) == "true";
  const bool keeps = text_at(whole, {"BindOptions", "ReadOnlyNonRecursive"}) == "true";
  if ((forces || keeps) && !read_only)
    return bad(std::string("option 'bind-recursive=") + (forces ? "readonly" : "writable") +
               "' requires 'readonly' to be specified in conjunction");
  if (forces && text_at(whole, {"BindOptions", "Propagation"}) != "rprivate")
    return bad(
        "option 'bind-recursive=readonly' requires 'bind-propagation=rprivate' to be specified in "
        "conjunction");
  return {};
}

}  // namespace

Result<std::vector<std::string>> comma_fields(const std::string& text) {
  std::vector<std::string> out(1);
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"' && quoted && i + 1 < text.size() && text[i + 1] == '"')
      out.back() += text[i++];
    else if (text[i] == '"')
      quoted = !quoted;
    else if (text[i] == ',' && !quoted)
      out.emplace_back();
    else
      out.back() += text[i];
  }
  if (quoted) return bad("parse error: unterminated quote in '" + text + "'");
  return out;
}

std::string absolute_source(const std::string& source) {
  if (!source.starts_with('.')) return source;
  std::error_code error;
  std::string path = std::filesystem::absolute(source, error).lexically_normal();
  if (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return error ? source : path;
}

Result<Json> parse_mount(const std::string& text) {
  TRY(const auto fields, comma_fields(std::string(trim(text))));
  JsonObject mount;
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    Setting set{lower(field.substr(0, equals)), "", equals != field.npos};
    if (set.has_value) set.value = field.substr(equals + 1);
    TRYV(apply(set, mount));
  }
  TRYV(check(mount));
  return Json(mount);
}

}  // namespace panal::cli
