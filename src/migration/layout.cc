#include "migration/layout.h"

#include <filesystem>

#include "base/text.h"
#include "base/text_encoding.h"
#include "client/system.h"
#include "migration/files.h"
#include "sys/diagnostics/kernel_features.h"

namespace panal::migration {

static const std::string kDefaultDataRoot = "/var/lib/panal";
static const std::string kDefaultDockerRoot = "/var/lib/docker";

static Result<JsonObject> read_settings_file(const std::string& path) {
  const auto bytes = read_file(path, 1 << 20);
  if (!bytes) return bytes.error().code == Code::kNotFound ? Result<JsonObject>{} : fail(bytes.error());
  TRY(const std::string text, about("file", path, decode_text_file(*bytes)));
  if (trim(text).empty()) return JsonObject{};
  TRY(const Json json, about("file", path, parse_json(text)));
  return object_at(json, {});
}

static Result<std::vector<std::string>> read_process_list(const std::string& pid, const char* name) {
  TRY(const std::string text, read_file("/proc/" + pid + "/" + name));
  std::vector<std::string> entries = split(text, '\0');
  entries.pop_back();
  return entries;
}

static Result<Settings> read_panal_settings() {
  if (!exists(kSettingsFile)) return Settings{};
  Settings settings{.flags = parse_options_file(read_file(kOptionsFile).value_or(""))};
  // A link leads to Docker's file.
  if (std::filesystem::is_symlink(kSettingsFile)) return settings;
  TRY(settings.file, read_settings_file(kSettingsFile));
  return settings;
}

static bool is_on_mount_of(const Journal& journal, const std::string& docker_path, const std::string& other) {
  if (is_same_mount(docker_path, other)) return true;
  if (!is_mounted_on_itself(journal.docker_root) || is_within(other, journal.docker_root)) return false;
  return is_same_mount(docker_path, journal.docker_root) &&
         is_same_mount(std::filesystem::path(journal.docker_root).parent_path(), other);
}

bool needs_copy(const Journal& journal, const std::string& volume) {
  return !is_on_mount_of(journal, journal.docker_dir("volumes") + "/" + volume,
                         journal.data_root + "/volumes");
}

// A directory inside Docker's is never chosen, because purging Docker may delete it.
static void choose_data_root(const Options& options, const Settings& panal, Layout& layout) {
  Journal& journal = layout.journal;
  journal.data_root =
      options.data_root.empty() ? panal.value("data-root", kDefaultDataRoot) : options.data_root;
  const std::string volumes = journal.docker_root + "/volumes";
  if (!options.data_root.empty() || is_on_mount_of(journal, volumes, journal.data_root)) return;
  const std::string sibling = std::filesystem::path(journal.docker_root).parent_path() / "panal";
  if (is_on_mount_of(journal, volumes, sibling))
    journal.data_root = sibling;
  else
    layout.needs_data_root = true;
}

static bool can_have_views(const Journal& journal) {
  const auto is_movable = [&journal](const std::string& path) {
    return !std::filesystem::is_symlink(path) && is_same_mount(path, journal.docker_root);
  };
  return journal.docker_root == kDefaultDockerRoot && !is_within(journal.data_root, journal.docker_root) &&
         has_mount_setattr() && is_movable(journal.docker_root + "/containers") &&
         is_movable(journal.docker_root + "/volumes");
}

Result<Layout> read_layout(const Host& host, const Options& options) {
  Layout layout;
  Settings& docker = layout.docker_settings;
  TRY(const std::string pid, host.run({"docker-pid"}));
  TRY(docker.flags, read_process_list(pid, "cmdline"));
  if (docker.flags.empty() || !docker.flags[0].ends_with("dockerd"))
    return fail(Code::kUnsupported, "the main process of docker.service is not dockerd");
  docker.flags.erase(docker.flags.begin());
  TRY(docker.file, read_settings_file(docker.value("config-file", "/etc/docker/daemon.json")));

  Journal& journal = layout.journal;
  journal.docker_socket = docker_socket_of(docker);
  journal.docker_exec_root = docker.value("exec-root", "/run/docker");
  if (is_same_inode(journal.docker_socket, "/run/panal.sock"))
    return fail(Code::kConflict,
                journal.docker_socket + " leads to Panal: run 'systemctl restart docker.socket'");
  TRY(const Json info, Host::connect(journal.docker_socket).system().info());
  journal.docker_root = string_at(info, {"DockerRootDir"});
  if (!journal.docker_root.starts_with('/') || !exists(journal.docker_root + "/containers"))
    return fail(Code::kNotFound, "Docker's data is not in " + journal.docker_root);
  if (uses_containerd_store(info)) {
    journal.containerd_socket = string_at(info, {"Containerd", "Address"});
    if (journal.containerd_socket.empty())
      journal.containerd_socket = docker.value("containerd", "/run/containerd/containerd.sock");
  }

  TRY(const Settings panal, read_panal_settings());
  choose_data_root(options, panal, layout);
  journal.has_views = can_have_views(journal) && string_at(panal.file, {"docker-mounts"}) != "false";
  TRY(const auto environment, read_process_list(pid, "environ"));
  layout.settings = convert_settings(docker, environment, panal);
  if (layout.settings && journal.data_root != kDefaultDataRoot) {
    layout.settings->file["data-root"] = journal.data_root;
    if (journal.has_views) layout.settings->file["docker-mounts"] = true;
  }
  return layout;
}

// A request would start a daemon that is stopped, so its files are read instead.
Result<std::vector<std::string>> list_panal_objects(const Host& host, const std::string& data_root) {
  std::vector<std::string> objects;
  TRY(const auto volumes, read_names(data_root + "/volumes"));
  for (const std::string& name : volumes) objects.push_back("volume/" + name);
  if (exists(data_root + "/swarm/identity.json")) objects.emplace_back("a swarm");
  if (!host.is_panal_responding()) {
    TRY(const auto ids, read_names(data_root + "/containers"));
    for (const std::string& id : ids) objects.push_back("container/" + id.substr(0, 12));
    return objects;
  }
  TRY(const Inventory panal, read_inventory(host.panal(), Scope::kHost));
  if (string_at(panal.info, {"DockerRootDir"}) != data_root) {
    for (const Json& volume : panal.volumes) objects.push_back("volume/" + display_name(volume));
    if (string_at(panal.info, {"Swarm", "LocalNodeState"}) != "inactive") objects.emplace_back("a swarm");
  }
  for (const Json& container : panal.containers) objects.push_back("container/" + display_name(container));
  for (const Json& network : panal.networks)
    if (const std::string name = display_name(network); name != "bridge" && name != "host" && name != "none")
      objects.push_back("network/" + name);
  return objects;
}

std::optional<std::string> find_deleted_parent(const std::string& data_root) {
  for (const char* directory : {kStateDir, "/etc/panal", "/usr/lib/panal", "/var/lib/containerd"})
    if (is_within(trace_path(data_root).back(), trace_path(directory).back())) return directory;
  return std::nullopt;
}

}  // namespace panal::migration
