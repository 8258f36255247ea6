#include "container/oci_spec.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/json.h"
#include "base/text.h"
#include "container/oci_json.h"
#include "container/security.h"
#include "io/capabilities.h"

namespace panal {

static constexpr std::array<const char*, 14> kDefaultCapabilities = {
    "CAP_CHOWN",   "CAP_DAC_OVERRIDE", "CAP_FSETID",           "CAP_FOWNER",
    "CAP_MKNOD",   "CAP_NET_RAW",      "CAP_SETGID",           "CAP_SETUID",
    "CAP_SETFCAP", "CAP_SETPCAP",      "CAP_NET_BIND_SERVICE", "CAP_SYS_CHROOT",
    "CAP_KILL",    "CAP_AUDIT_WRITE"};
static constexpr std::array<const char*, 12> kMaskedPaths = {
    "/proc/asound",      "/proc/acpi",          "/proc/interrupts", "/proc/kcore",
    "/proc/keys",        "/proc/latency_stats", "/proc/timer_list", "/proc/timer_stats",
    "/proc/sched_debug", "/proc/scsi",          "/sys/firmware",    "/sys/devices/virtual/powercap"};
static constexpr std::array<const char*, 5> kReadonlyPaths = {"/proc/bus", "/proc/fs", "/proc/irq",
                                                              "/proc/sys", "/proc/sysrq-trigger"};

static std::string normalize_capability(const std::string& name) {
  const std::string text = upper(name);
  return text.starts_with("CAP_") || text == "ALL" ? text : "CAP_" + text;
}

std::vector<std::string> default_masked_paths() { return {kMaskedPaths.begin(), kMaskedPaths.end()}; }
std::vector<std::string> default_readonly_paths() { return {kReadonlyPaths.begin(), kReadonlyPaths.end()}; }

bool is_known_capability(const std::string& name) {
  const std::string normalized = normalize_capability(name);
  return normalized == "ALL" || std::ranges::find(kCapabilities, normalized) != kCapabilities.end();
}

bool is_default_capability(const std::string& name) {
  return std::ranges::count(kDefaultCapabilities, normalize_capability(name)) > 0;
}

std::vector<std::string> capability_set(const HostConfig& host,
                                        const std::vector<std::string>& daemon_capabilities) {
  std::set<std::string> out;
  const std::set<std::string> available(daemon_capabilities.begin(), daemon_capabilities.end());
  const auto contains = [](const std::vector<std::string>& list, const std::string& name) {
    return std::ranges::any_of(list,
                               [&](const std::string& item) { return normalize_capability(item) == name; });
  };
  if (host.privileged || contains(host.cap_add, "ALL"))
    out = available;
  else if (!contains(host.cap_drop, "ALL"))
    out.insert(kDefaultCapabilities.begin(), kDefaultCapabilities.end());
  // A capability that is both added and dropped by name stays, and a privileged container drops none.
  for (const auto& add : host.cap_add) out.insert(normalize_capability(add));
  if (!host.privileged)
    for (const auto& drop : host.cap_drop)
      if (!contains(host.cap_add, normalize_capability(drop))) out.erase(normalize_capability(drop));
  std::vector<std::string> result;
  for (const auto& name : out)
    if (available.contains(name)) result.push_back(name);
  return result;
}

std::optional<std::string> env_value(const std::vector<std::string>& env, const std::string& name) {
  const auto at = std::ranges::find_if(env, [&](const std::string& e) { return e.starts_with(name + "="); });
  return at == env.end() ? std::nullopt : std::optional(at->substr(name.size() + 1));
}

void set_env(std::vector<std::string>& env, const std::string& entry, bool replace) {
  const std::string key = entry.substr(0, entry.find('=') + 1);
  for (auto& e : env)
    if (e.starts_with(key)) {
      if (replace) e = entry;
      return;
    }
  env.push_back(entry);
}

// Applies `entries` to `env` in order. "NAME=value" sets a variable, and "NAME" alone unsets it.
static void apply_env(std::vector<std::string>& env, const std::vector<std::string>& entries) {
  for (const auto& e : entries)
    if (e.contains('='))
      set_env(env, e, /*replace=*/true);
    else
      std::erase_if(env, [&](const std::string& old) { return old.starts_with(e + "="); });
}

std::vector<std::string> process_env(const Container& c, const ResolvedUser& user,
                                     const std::vector<std::string>& extra_env, bool tty) {
  std::vector<std::string> env = {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                                  "HOSTNAME=" + c.hostname};
  if (tty) env.push_back("TERM=xterm");
  env.insert(env.end(), extra_env.begin(), extra_env.end());
  apply_env(env, c.config.env);
  if (env_value(env, "HOME").value_or("").empty()) set_env(env, "HOME=" + user.home, /*replace=*/true);
  return env;
}

// Returns the "process.user" object. Its supplementary groups have no duplicates.
static Json user_json(const ResolvedUser& user, const std::vector<uint32_t>& extra_groups = {}) {
  std::vector<uint32_t> all = {user.gid};  // also a supplementary group (CVE-2022-36109)
  const auto add = [&](uint32_t g) {
    if (std::ranges::find(all, g) == all.end()) all.push_back(g);
  };
  std::ranges::for_each(user.groups, add);
  // The extra groups come from CDI specs, and the CDI specification says to ignore GID 0.
  for (const uint32_t g : extra_groups)
    if (g != 0) add(g);
  const JsonArray groups(all.begin(), all.end());
  return JsonObject{{"uid", user.uid}, {"gid", user.gid}, {"additionalGids", groups}};
}

static Json capabilities_json(const std::vector<std::string>& caps, bool is_root) {
  JsonObject out{{"bounding", string_array(caps)}};
  // A non-root user has the capabilities only in the bounding set, as with runc without ambient capabilities.
  out["permitted"] = is_root ? string_array(caps) : JsonArray{};
  out["effective"] = is_root ? string_array(caps) : JsonArray{};
  return out;
}

// Returns the rules of the device cgroup. An unprivileged container may create any node ("m"), but may open
// only the standard devices and those that it has requested.
static JsonArray device_rules_json(bool privileged, const std::vector<DeviceNode>& nodes,
                                   const std::vector<std::string>& rules) {
  JsonArray devices;
  if (privileged) {
    devices.push_back(JsonObject{{"allow", true}, {"access", "rwm"}});
  } else {
    devices.push_back(JsonObject{{"allow", false}, {"access", "rwm"}});
    for (const char type : {'c', 'b'})
      devices.push_back(JsonObject{{"allow", true}, {"type", std::string(1, type)}, {"access", "m"}});
    struct DeviceId {
      int64_t major, minor;
    };
    // These are null, zero, full, random, urandom, tty and ptmx. Major number 136 is /dev/pts/*.
    for (const DeviceId d : {DeviceId{1, 3}, {1, 5}, {1, 7}, {1, 8}, {1, 9}, {5, 0}, {5, 2}})
      devices.push_back(JsonObject{
          {"allow", true}, {"type", "c"}, {"major", d.major}, {"minor", d.minor}, {"access", "rwm"}});
    devices.push_back(JsonObject{{"allow", true}, {"type", "c"}, {"major", 136}, {"access", "rwm"}});
    for (const auto& d : nodes)
      if ((d.type == 'b' || d.type == 'c') && !d.access.empty())
        devices.push_back(JsonObject{{"allow", true},
                                     {"type", std::string(1, d.type)},
                                     {"major", d.major},
                                     {"minor", d.minor},
                                     {"access", d.access}});
    for (const auto& text : rules) {
      const auto rule = parse_device_rule(text);
      if (!rule) continue;
      JsonObject out{{"allow", true}, {"type", std::string(1, rule->type)}, {"access", rule->access}};
      if (rule->major) out["major"] = *rule->major;
      if (rule->minor) out["minor"] = *rule->minor;
      devices.push_back(out);
    }
  }
  return devices;
}

// Returns the "linux.namespaces" list. An entry with a path joins that namespace, an entry without one
// creates a namespace, and a type that is not listed is shared with the host.
static JsonArray namespaces_json(const Container& c, const OciInputs& inputs) {
  JsonArray out;
  out.push_back(JsonObject{{"type", "mount"}});
  const auto add = [&](const char* type, const std::string& path) {
    if (path == "host") return;
    JsonObject ns{{"type", type}};
    if (!path.empty()) ns["path"] = path;
    out.push_back(ns);
  };
  add("network", inputs.network_ns);
  add("pid", inputs.pid_ns);
  add("ipc", inputs.ipc_ns);
  add("uts", inputs.uts_ns);
  if (!inputs.user_ns.empty()) add("user", inputs.user_ns);
  // As in Docker, an unset mode means "private" on cgroup v2 and "host" on cgroup v1.
  if (c.host.cgroupns_mode == "private" || (inputs.cgroup_v2 && c.host.cgroupns_mode.empty()))
    add("cgroup", "");
  return out;
}

static JsonArray id_map_json(const std::vector<IdRange>& ranges) {
  JsonArray out;
  for (const auto& r : ranges)
    out.push_back(JsonObject{{"containerID", r.container_id}, {"hostID", r.host_id}, {"size", r.count}});
  return out;
}

static void set_rlimits(JsonObject& process, const Container& c) {
  JsonArray rlimits;
  for (const auto& u : c.host.ulimits)
    rlimits.push_back(JsonObject{{"type", "RLIMIT_" + upper(u.name)}, {"soft", u.soft}, {"hard", u.hard}});
  if (!rlimits.empty()) process["rlimits"] = rlimits;
}

// Returns the propagation that the container's root mount needs, or an empty string for the runtime's
// default. Mount events propagate between the host and a bind mount only if the container's root mount
// propagates them, too.
static std::string rootfs_propagation(const Container& c) {
  std::string out;
  for (const auto& m : c.mounts) {
    if (m.propagation.ends_with("shared")) return "rshared";
    if (m.propagation.ends_with("slave")) out = "rslave";
  }
  return out;
}

static JsonObject hooks_json(const std::vector<OciHook>& hooks) {
  JsonObject out;
  for (const auto& h : hooks) {
    JsonObject hook{{"path", h.path}};
    if (!h.args.empty()) hook["args"] = string_array(h.args);
    if (!h.env.empty()) hook["env"] = string_array(h.env);
    if (h.timeout_seconds) hook["timeout"] = *h.timeout_seconds;
    Json& list = out[h.stage];
    if (list.is_null()) list = JsonArray();
    list.get_array().push_back(std::move(hook));
  }
  return out;
}

std::string oci_config(const Container& c, const OciInputs& inputs) {
  JsonObject process;
  std::vector<std::string> args = {c.path};
  args.insert(args.end(), c.args.begin(), c.args.end());
  // With --init, the init program becomes PID 1 and runs the command as its child.
  if (c.host.init.value_or(false)) args.insert(args.begin(), {"/sbin/docker-init", "--"});
  const auto caps = capability_set(c.host, inputs.daemon_capabilities);
  process["terminal"] = c.config.tty;
  if (c.config.tty && c.host.console_size.size() == 2)
    process["consoleSize"] =
        JsonObject{{"height", c.host.console_size[0]}, {"width", c.host.console_size[1]}};
  process["user"] = user_json(inputs.user, inputs.edits.gids);
  process["args"] = string_array(args);
  auto env = process_env(c, inputs.user, inputs.extra_env, c.config.tty);
  for (const auto& e : inputs.edits.env) set_env(env, e, /*replace=*/true);
  process["env"] = string_array(env);
  process["cwd"] = c.config.working_dir.empty() ? "/" : c.config.working_dir;
  process["capabilities"] = capabilities_json(caps, inputs.user.uid == 0);
  process["noNewPrivileges"] = no_new_privileges(c.host.security_opt);
  // The runtime cannot lower the score in a user namespace, so the engine does that after the creation.
  if (c.host.oom_score_adj > 0 || (c.host.oom_score_adj < 0 && inputs.user_ns.empty()))
    process["oomScoreAdj"] = c.host.oom_score_adj;
  if (!inputs.apparmor.empty()) process["apparmorProfile"] = inputs.apparmor;
  set_rlimits(process, c);

  JsonObject linux_section;
  linux_section["cgroupsPath"] = inputs.cgroup;
  linux_section["resources"] = resources_json(c.host, inputs.cgroup_v2, inputs.block_devices);
  linux_section["resources"].get_object()["devices"] =
      device_rules_json(c.host.privileged, inputs.devices, c.host.device_cgroup_rules);
  if (const std::string propagation = rootfs_propagation(c); !propagation.empty())
    linux_section["rootfsPropagation"] = propagation;
  JsonArray devices;
  for (const auto& d : inputs.devices)
    devices.push_back(JsonObject{{"path", d.path},
                                 {"type", std::string(1, d.type)},
                                 {"major", d.major},
                                 {"minor", d.minor},
                                 {"fileMode", d.mode},
                                 {"uid", d.uid},
                                 {"gid", d.gid}});
  if (!devices.empty()) linux_section["devices"] = devices;
  linux_section["namespaces"] = namespaces_json(c, inputs);
  if (!inputs.ids.empty()) {
    linux_section["uidMappings"] = id_map_json(inputs.ids.uids);
    linux_section["gidMappings"] = id_map_json(inputs.ids.gids);
  }
  JsonObject sysctl;
  // An empty `uts_ns` means a new UTS namespace. A shared one keeps its domain name and its hostname.
  if (!c.config.domainname.empty() && inputs.uts_ns.empty())
    sysctl["kernel.domainname"] = c.config.domainname;
  for (const auto& [key, value] : c.host.sysctls) sysctl[key] = value;
  if (!sysctl.empty()) linux_section["sysctl"] = sysctl;
  // A list in the HostConfig replaces the default paths, even if it is empty.
  if (!c.host.privileged) {
    linux_section["maskedPaths"] =
        c.host.masked_paths ? string_array(*c.host.masked_paths) : string_array(kMaskedPaths);
    linux_section["readonlyPaths"] =
        c.host.readonly_paths ? string_array(*c.host.readonly_paths) : string_array(kReadonlyPaths);
  }
  if (!inputs.seccomp.empty()) linux_section["seccomp"] = parse_json(inputs.seccomp).value();
  JsonArray mounts = mounts_json(c, inputs);

  JsonObject config;
  config["ociVersion"] = "1.0.2";
  config["process"] = process;
  config["root"] = JsonObject{{"path", inputs.rootfs}, {"readonly", c.host.readonly_rootfs}};
  if (inputs.uts_ns.empty()) config["hostname"] = c.hostname;
  config["mounts"] = mounts;
  config["linux"] = linux_section;
  if (!inputs.edits.hooks.empty()) config["hooks"] = hooks_json(inputs.edits.hooks);
  return dump(config);
}

std::string oci_process(const Container& c, const ExecConfig& exec, const ResolvedUser& user,
                        const std::vector<std::string>& daemon_capabilities, int rows, int columns,
                        const std::vector<std::string>& extra_env, const std::string& apparmor) {
  JsonObject process;
  std::vector<std::string> env = process_env(c, user, extra_env, exec.tty);
  apply_env(env, exec.env);
  // `exec --privileged` raises the capabilities of this process only, so it changes a copy.
  HostConfig host = c.host;
  if (exec.privileged) host.privileged = true;
  process["terminal"] = exec.tty;
  if (exec.tty && rows > 0) process["consoleSize"] = JsonObject{{"height", rows}, {"width", columns}};
  process["user"] = user_json(user);
  process["args"] = string_array(exec.cmd);
  process["env"] = string_array(env);
  process["cwd"] = !exec.working_dir.empty()      ? exec.working_dir
                   : c.config.working_dir.empty() ? "/"
                                                  : c.config.working_dir;
  process["capabilities"] = capabilities_json(capability_set(host, daemon_capabilities), user.uid == 0);
  process["noNewPrivileges"] = no_new_privileges(c.host.security_opt);
  if (!apparmor.empty()) process["apparmorProfile"] = apparmor;
  set_rlimits(process, c);
  return dump(process);
}

}  // namespace panal
