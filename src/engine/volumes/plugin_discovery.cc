#include "engine/volumes/plugin_discovery.h"

#include <array>

#include "base/json.h"
#include "base/text.h"

namespace panal {

namespace {

struct PluginLocation {
  const char* dir;
  std::string_view extension;
};
// In the order of precedence.
constexpr std::array<PluginLocation, 5> kPluginLocations{{{"/run/docker/plugins", ".sock"},
                                                          {"/etc/docker/plugins", ".spec"},
                                                          {"/etc/docker/plugins", ".json"},
                                                          {"/usr/lib/docker/plugins", ".spec"},
                                                          {"/usr/lib/docker/plugins", ".json"}}};
constexpr size_t kMaxPluginSpecBytes = 64 << 10;

struct PluginSpecFile {
  std::string address;
};
template <class A>
void fields(A& a, PluginSpecFile& spec) {
  a("Addr", spec.address);
}

// Returns the path of the plugin's file in this location, or an empty string.
std::string find_plugin_file(HostFiles& files, const PluginLocation& location, const std::string& name) {
  const std::string base = std::string(location.dir) + "/" + name;
  for (const std::string& stem : {base, base + "/" + name}) {
    std::string path = stem + std::string(location.extension);
    const auto info = files.stat(path);
    if (info && (location.extension == ".sock" ? S_ISSOCK(info->mode) : info->is_regular())) return path;
  }
  return "";
}

Result<std::string> read_plugin_socket_path(HostFiles& files, const std::string& path) {
  TRY(std::string address, files.read_file(path, kMaxPluginSpecBytes));
  if (path.ends_with(".json")) {
    const auto spec = decode_json<PluginSpecFile>(address);
    if (!spec) return fail(wrap(path, spec.error()));
    address = spec->address;
  }
  constexpr std::string_view kScheme = "unix://";
  const std::string_view url = trim(address);
  if (!url.starts_with(kScheme) || !url.substr(kScheme.size()).starts_with('/'))
    return fail(Code::kUnsupported,
                path + ": only plugins that listen on a Unix socket (unix:///PATH) are supported");
  return std::string(url.substr(kScheme.size()));
}

}  // namespace

std::vector<std::string> plugin_directories() {
  std::vector<std::string> dirs;
  for (const auto& location : kPluginLocations)
    if (dirs.empty() || dirs.back() != location.dir) dirs.emplace_back(location.dir);
  return dirs;
}

std::set<std::string> list_plugin_names(HostFiles& files) {
  std::set<std::string> names;
  for (const auto& location : kPluginLocations)
    for (std::string name : files.list_dir_or_empty(location.dir)) {
      if (name.ends_with(location.extension)) name.resize(name.size() - location.extension.size());
      if (!name.empty() && !find_plugin_file(files, location, name).empty()) names.insert(std::move(name));
    }
  return names;
}

Result<std::string> find_plugin_socket(HostFiles& files, const std::string& name) {
  // A name must not lead out of the directories.
  const bool is_file_name = name != ".." && !name.contains('/') && !name.contains('\0');
  for (const auto& location : kPluginLocations)
    if (std::string path = is_file_name ? find_plugin_file(files, location, name) : ""; !path.empty())
      return location.extension == ".sock" ? std::move(path) : read_plugin_socket_path(files, path);
  return fail(Code::kNotFound, "plugin \"" + name + "\" not found");
}

}  // namespace panal
