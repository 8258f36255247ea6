// User namespaces (userns-remap). Each remapped container has its own user namespace, created together with
// its network namespace, and sees its files through an ID-mapped mount. Mapped users cannot traverse the data
// root, so the runtime gets a second mount of the root file system in a directory that only they and root may
// enter.
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "engine/containers/containers.h"

namespace panal {

Result<> check_user_namespace_options(const HostConfig& host, const IdMap& ids) {
  if (!ids.empty() && writable_cgroups(host.security_opt))
    return fail(Code::kInvalid, "option WritableCgroups conflicts with user namespaces and rootless mode");
  if (ids.empty() || host.userns_mode == "host") return {};
  if (host.privileged)
    return fail(Code::kInvalid,
                "privileged mode is incompatible with user namespaces.  You must run the container in the "
                "host namespace when running privileged mode");
  if (host.network_mode == "host")
    return fail(Code::kInvalid, "cannot share the host's network namespace when user namespaces are enabled");
  if (host.pid_mode == "host")
    return fail(Code::kInvalid, "cannot share the host PID namespace when user namespaces are enabled");
  return {};
}

bool Containers::uses_user_namespace(const Container& c) const {
  if (is_up(c.state.phase)) return c.state.root_uid != 0;
  return !settings_.ids.empty() && c.host.userns_mode != "host";
}

LayerStore::IdMapping Containers::id_mapping(const Container& c) const {
  return uses_user_namespace(c) ? LayerStore::IdMapping::kMapped : LayerStore::IdMapping::kAsStored;
}

// The namespaces of another container can be joined only from within its user namespace.
Result<std::string> Containers::joined_user_namespace(const Container& c) const {
  for (const auto* mode : {&c.host.network_mode, &c.host.pid_mode, &c.host.ipc_mode}) {
    if (!mode->starts_with("container:")) continue;
    TRY(std::string path, namespace_for(c, *mode, "user"));
    TRY(const LivePtr other, find(mode->substr(10)));
    if (other->record.state.root_uid != c.state.root_uid)
      return fail(Code::kConflict, "cannot join a namespace of container " + other->record.name +
                                       ": it runs in another user namespace");
    return path;
  }
  return std::string();
}

Result<std::optional<NamespaceOwner>> Containers::namespace_owner(const Container& c) const {
  if (!uses_user_namespace(c)) return std::optional<NamespaceOwner>();
  TRY(std::string joined, joined_user_namespace(c));
  return std::optional(NamespaceOwner{settings_.ids, std::move(joined)});
}

// Returns the mount points in /proc/self/mountinfo, with escapes such as "\040" decoded.
static std::set<std::string> mounted_paths() {
  std::set<std::string> out;
  for (const auto& line : split(read_file("/proc/self/mountinfo").value_or(""), '\n')) {
    const auto fields = split(line, ' ');
    if (fields.size() < 5) continue;
    std::string path;
    for (size_t i = 0; i < fields[4].size(); ++i) {
      const bool escaped = fields[4][i] == '\\' && i + 3 < fields[4].size();
      path += escaped ? static_cast<char>(std::strtol(fields[4].substr(i + 1, 3).c_str(), nullptr, 8))
                      : fields[4][i];
      if (escaped) i += 3;
    }
    out.insert(std::move(path));
  }
  return out;
}

// Returns whether the mapped root can enter every directory from `top` to `path`.
static bool can_traverse(const Container& c, const std::string& top, const std::string& path) {
  for (size_t at = top.size(); at != std::string::npos;) {
    at = path.find('/', at + 1);
    struct stat info;
    if (::stat(path.substr(0, at).c_str(), &info) != 0) return false;
    const bool owned = info.st_uid == c.state.root_uid || info.st_gid == c.state.root_gid;
    if (S_ISDIR(info.st_mode) && !(info.st_mode & S_IXOTH) && !owned) return false;
  }
  return true;
}

// In a user namespace, crun 1.8 omits the submounts of a bind mount, so each one becomes a mount of its own.
// The daemon's mounts of root file systems are excluded.
static void find_submounts(const Container& c, const std::string& mapped_roots_dir,
                           std::vector<MountPoint>& out) {
  std::set<std::string> mounted;
  for (const auto& m : c.mounts) {
    std::error_code error;
    const std::string source = std::filesystem::canonical(m.source, error).string();
    if (m.type != "bind" || !m.recursive || error) continue;
    if (mounted.empty()) mounted = mounted_paths();
    const std::string below = source == "/" ? source : source + "/";
    for (auto it = mounted.upper_bound(below); it != mounted.end() && it->starts_with(below); ++it) {
      if (it->starts_with(mapped_roots_dir) || !can_traverse(c, below, *it)) continue;
      MountPoint submount = m;
      submount.source = *it;
      submount.destination += "/" + it->substr(below.size());
      // crun 1.8 supports it only for directories
      submount.ro_recursive = m.ro_recursive && exists(submount.source + "/.");
      out.push_back(std::move(submount));
    }
  }
}

Result<> Containers::set_up_user_namespace(const Container& c, OciInputs& inputs) {
  find_submounts(c, settings_.mapped_roots_dir + "/", inputs.submounts);
  if (inputs.ipc_ns == "host") {  // only the host's root could mount its message queues
    inputs.mount_mqueue = false;
    if (exists("/dev/mqueue"))
      inputs.submounts.push_back({.type = "bind", .source = "/dev/mqueue", .destination = "/dev/mqueue"});
  }
  inputs.ids = settings_.ids;
  inputs.user_ns = user_namespace_of(networks_.namespace_path(c.id));
  if (joins_network(c)) {
    TRY(inputs.user_ns, joined_user_namespace(c));
  }
  TRYV(layers_.bind_in_root(inputs.rootfs, "/", mapped_root(c)));
  inputs.rootfs = mapped_root(c);
  return {};
}

void Containers::tear_down_user_namespace(const Container& c) {
  (void)layers_.unmount(mapped_root(c));
  ::rmdir(mapped_root(c).c_str());
}

void Containers::set_tree_user_namespace(const Container& c, RootfsView& tree) const {
  const bool up = is_up(c.state.phase);
  tree.user_ns = up ? "/proc/" + std::to_string(c.state.pid) + "/ns/user" : settings_.mapped_namespace;
  tree.root_uid = up ? c.state.root_uid : settings_.ids.root_uid();
  tree.root_gid = up ? c.state.root_gid : settings_.ids.root_gid();
}

}  // namespace panal
