// Builds the "mounts" list of the OCI configuration: the kernel file systems, the container's mounts, and the
// generated files in /etc.
#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/text.h"
#include "container/oci_json.h"
#include "container/security.h"

namespace panal {

static Json mount(std::string_view destination, std::string_view type, std::string_view source,
                  const std::vector<std::string>& options) {
  return JsonObject{
      {"destination", destination}, {"type", type}, {"source", source}, {"options", string_array(options)}};
}

// Returns the entry of a tmpfs mount. `m.mode` holds the user's comma-separated options, which can lift the
// defaults nosuid, nodev and noexec.
static Json tmpfs_json(const MountPoint& m) {
  std::vector<std::string> options = {"nosuid", "nodev", "noexec"};
  for (const auto& o : split(m.mode, ','))
    if (!o.empty()) {
      if (o == "exec" || o == "suid" || o == "dev") std::erase(options, "no" + o);
      options.push_back(o);
    }
  if (m.tmpfs_size_bytes) options.push_back("size=" + std::to_string(m.tmpfs_size_bytes));
  if (m.tmpfs_mode) options.push_back(fmt::format("mode={:o}", static_cast<unsigned>(m.tmpfs_mode)));
  if (!m.rw) options.push_back("ro");
  return mount(m.destination, "tmpfs", "tmpfs", options);
}

// Returns the entry of one of the container's mounts. Every type except tmpfs is a bind mount of a host path.
static Json mount_point_json(const MountPoint& m, const OciInputs& inputs) {
  if (m.type == "tmpfs") return tmpfs_json(m);
  const auto source_override = inputs.source_overrides.find(m.destination);
  std::string propagation = m.propagation.empty() ? "rprivate" : m.propagation;
  if (!m.recursive && propagation[0] == 'r') propagation.erase(0, 1);  // crun would bind recursively
  std::vector<std::string> options = {m.recursive ? "rbind" : "bind", propagation};
  bool rw = m.rw;
  if (const auto flags = inputs.source_flags.find(m.destination); flags != inputs.source_flags.end())
    // The bind mount repeats the flags of the host mount that holds its source, because crun sets only the
    // listed ones. A source that is read-only on the host therefore stays read-only.
    for (const auto& flag : flags->second) {
      if (flag != "ro") options.push_back(flag);
      rw &= flag != "ro";
    }
  // "rro" also makes the submounts read-only.
  options.push_back(rw ? "rw" : !m.rw && m.ro_recursive ? "rro" : "ro");
  const bool is_overridden = source_override != inputs.source_overrides.end();
  return mount(m.destination, "bind", is_overridden ? source_override->second : m.source, options);
}

JsonArray mounts_json(const Container& c, const OciInputs& inputs) {
  const bool privileged = c.host.privileged;
  JsonArray out;
  out.push_back(mount("/proc", "proc", "proc", {"nosuid", "noexec", "nodev"}));
  out.push_back(mount("/dev", "tmpfs", "tmpfs", {"nosuid", "strictatime", "mode=755", "size=65536k"}));
  // By convention, GID 5 is the group "tty".
  out.push_back(mount("/dev/pts", "devpts", "devpts",
                      {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"}));
  out.push_back(mount("/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", privileged ? "rw" : "ro"}));
  const bool writable_cgroup = writable_cgroups(c.host.security_opt).value_or(privileged);
  out.push_back(mount("/sys/fs/cgroup", "cgroup", "cgroup",
                      {writable_cgroup ? "rw" : "ro", "nosuid", "noexec", "nodev"}));
  if (inputs.mount_mqueue)
    out.push_back(mount("/dev/mqueue", "mqueue", "mqueue", {"nosuid", "noexec", "nodev"}));
  // A container that shares an IPC namespace gets that namespace's /dev/shm instead of a new one.
  if (!inputs.shm_source.empty()) {
    out.push_back(
        mount("/dev/shm", "bind", inputs.shm_source, {"rbind", "rprivate", "nosuid", "noexec", "nodev"}));
  } else if (c.host.ipc_mode != "none") {
    const int64_t shm = c.host.shm_size > 0 ? c.host.shm_size : 64 << 20;
    out.push_back(mount("/dev/shm", "tmpfs", "shm",
                        {"nosuid", "noexec", "nodev", "mode=1777", "size=" + std::to_string(shm)}));
  }
  // Pairs of destination and mount. They are sorted so that a parent is mounted before its children.
  std::vector<std::pair<std::string, Json>> ordered;
  ordered.reserve(c.mounts.size());
  for (const auto& m : c.mounts) ordered.emplace_back(m.destination, mount_point_json(m, inputs));
  for (const auto& m : inputs.submounts) ordered.emplace_back(m.destination, mount_point_json(m, inputs));
  std::set<std::string> destinations;
  for (const auto& m : c.mounts) destinations.insert(m.destination);
  for (const auto& m : inputs.edits.mounts) {
    // These mounts belong to the container's devices. Each yields to a user's mount at the same target, but
    // replaces a default one.
    if (!destinations.insert(m.target).second) continue;
    for (auto existing = out.begin(); existing != out.end();)
      existing = str(existing->at("destination")) == m.target ? out.erase(existing) : existing + 1;
    ordered.emplace_back(m.target, mount(m.target, m.type.empty() ? "bind" : m.type, m.source, m.options));
  }
  std::ranges::stable_sort(ordered, {}, [](const auto& m) { return std::ranges::count(m.first, '/'); });
  for (auto& [where, mount_json] : ordered) out.push_back(std::move(mount_json));
  // The generated files cover a user's mount of /etc, but a user's mount of the file itself replaces them.
  for (const auto& [path, file] :
       {std::pair<const char*, const std::string&>{"/etc/resolv.conf", inputs.resolv_file},
        {"/etc/hostname", inputs.hostname_file},
        {"/etc/hosts", inputs.hosts_file}})
    if (!file.empty() && !destinations.contains(path))
      out.push_back(mount(path, "bind", file, {"rbind", "rprivate", c.host.readonly_rootfs ? "ro" : "rw"}));
  if (c.host.init.value_or(false))
    out.push_back(mount("/sbin/docker-init", "bind", inputs.init_path, {"bind", "ro"}));
  return out;
}

}  // namespace panal
