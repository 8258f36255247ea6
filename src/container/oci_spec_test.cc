#include "container/oci_spec.h"
#include <set>

#include <doctest/doctest.h>

#include "base/json.h"

namespace panal {
namespace {

using Strings = std::vector<std::string>;
const Strings kDaemonCapabilities = {"CAP_CHOWN", "CAP_KILL", "CAP_NET_RAW", "CAP_SYS_ADMIN",
                                     "CAP_NET_ADMIN"};

Strings caps(Strings add, Strings drop, bool privileged = false) {
  HostConfig h;
  h.cap_add = std::move(add);
  h.cap_drop = std::move(drop);
  h.privileged = privileged;
  return capability_set(h, kDaemonCapabilities);
}
Container container() {
  Container c;
  c.id = "id";
  c.hostname = "host";
  c.path = "sh";
  c.args = {"-c", "true"};
  return c;
}
Json config(const Container& c, OciInputs inputs = {}) {
  inputs.rootfs = "/root";
  inputs.network_ns = "/run/ns";
  inputs.daemon_capabilities = kDaemonCapabilities;
  inputs.hosts_file = "/h";
  inputs.resolv_file = "/r";
  inputs.hostname_file = "/n";
  return parse_json(oci_config(c, inputs)).value();
}

}  // namespace

TEST_CASE("capabilities: defaults, additions, drops, and never more than the daemon has") {
  CHECK(caps({}, {}) == Strings{"CAP_CHOWN", "CAP_KILL", "CAP_NET_RAW"});
  CHECK(caps({"net_admin"}, {}) == Strings{"CAP_CHOWN", "CAP_KILL", "CAP_NET_ADMIN", "CAP_NET_RAW"});
  CHECK(caps({}, {"CAP_KILL"}) == Strings{"CAP_CHOWN", "CAP_NET_RAW"});
  CHECK(caps({}, {"ALL"}).empty());
  CHECK(caps({"KILL"}, {"all"}) == Strings{"CAP_KILL"});
  CHECK(caps({"ALL"}, {}).size() == kDaemonCapabilities.size());
  CHECK(caps({"ALL"}, {"CAP_SYS_ADMIN"}).size() == kDaemonCapabilities.size() - 1);
  CHECK(caps({"SYS_MODULE"}, {}).size() == 3);
  CHECK(caps({}, {"ALL"}, true).size() == kDaemonCapabilities.size());
}

TEST_CASE("environment: the container's variables override the defaults") {
  Container c = container();
  ResolvedUser u;
  u.home = "/home/u";
  CHECK(process_env(c, u) == Strings{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                                     "HOSTNAME=host", "HOME=/home/u"});
  c.config.env = {"PATH=/bin", "A=1", "A=2", "EMPTY=", "NOVALUE", "AB=3", "HOME=/x", "TERM=vt100"};
  CHECK(process_env(c, u, {}, true) ==
        Strings{"PATH=/bin", "HOSTNAME=host", "TERM=vt100", "A=2", "EMPTY=", "AB=3", "HOME=/x"});
}

TEST_CASE("OCI spec: the isolation defaults match Docker's") {
  const Json spec = config(container());
  CHECK(spec.at_pointer("/process/args") == Json{"sh", "-c", "true"});
  CHECK(spec.at_pointer("/process/cwd") == "/");
  CHECK(spec.at_pointer("/process/noNewPrivileges") == false);
  CHECK(spec.at_pointer("/linux/maskedPaths").get_array().size() > 5);
  CHECK(spec.at_pointer("/linux/readonlyPaths").get_array().size() == 5);
  CHECK(spec.at_pointer("/linux/resources/devices/0/allow") == false);
  CHECK(spec.at_pointer("/root/readonly") == false);
  std::set<std::string> namespaces;
  for (const auto& n : spec.at_pointer("/linux/namespaces").get_array()) namespaces.insert(str(n.at("type")));
  for (const auto* type : {"mount", "network", "pid", "ipc", "uts"})
    CHECK_MESSAGE(namespaces.contains(type), std::string(type));
  for (const auto& m : spec.at_pointer("/mounts").get_array())
    if (m.at("destination") == "/sys") CHECK(m.at_pointer("/options/3") == "ro");
  for (const auto& [option, privileged, mode] : {std::tuple{"writable-cgroups", false, "rw"},
                                                 {"disable", false, "ro"},
                                                 {"writable-cgroups=false", true, "ro"},
                                                 {"disable", true, "rw"}}) {
    Container c = container();
    c.host.security_opt = {option};
    c.host.privileged = privileged;
    const Json spec = config(c);
    for (const auto& m : spec.at_pointer("/mounts").get_array())
      if (m.at("destination") == "/sys/fs/cgroup") CHECK(m.at_pointer("/options/0") == mode);
  }
}

TEST_CASE("OCI spec: device requests add variables, mounts, hooks and devices") {
  Container c = container();
  c.config.env = {"A=own"};
  c.mounts.push_back({.type = "bind", .source = "/mine", .destination = "/taken"});
  OciInputs inputs;
  inputs.user.gid = 5;
  inputs.edits.env = {"A=theirs", "B=2"};
  inputs.edits.gids = {0, 5, 44};
  inputs.edits.mounts = {{"/lib/a", "/deep/er", "", {"ro", "bind"}},
                         {"/lib/b", "/taken", "", {}},
                         {"shm", "/dev/shm", "tmpfs", {"size=1k"}}};
  inputs.edits.hooks = {{"prestart", "/h1", {"h1"}, {}, {}},
                        {"poststop", "/h2", {}, {"E=1"}, 3},
                        {"prestart", "/h3", {}, {}, {}}};
  inputs.devices = {{"/dev/fifo", 'p', 0, 0, 0666, 0, 0, "rwm"},
                    {"/dev/none", 'c', 9, 9, 0666, 0, 0, ""},
                    {"/dev/c", 'c', 9, 8, 0666, 0, 0, "r"}};
  const Json spec = parse_json(oci_config(c, inputs)).value();
  const auto env = dump(spec.at_pointer("/process/env"));
  CHECK(env.find("\"A=theirs\",\"HOME=/\",\"B=2\"") != std::string::npos);
  CHECK(dump(spec.at_pointer("/process/user/additionalGids")) == "[5,44]");
  CHECK(
      dump(spec.at("hooks")) ==
      R"({"prestart":[{"path":"/h1","args":["h1"]},{"path":"/h3"}],"poststop":[{"path":"/h2","env":["E=1"],"timeout":3}]})");
  std::map<std::string, std::string> source_overrides;
  for (const auto& m : spec.at("mounts").get_array())
    CHECK(source_overrides.emplace(str(m.at("destination")), str(m.at("source"))).second);
  CHECK(source_overrides["/deep/er"] == "/lib/a");
  CHECK(source_overrides["/taken"] == "/mine");
  CHECK(source_overrides["/dev/shm"] == "shm");
  CHECK(spec.at_pointer("/linux/devices").get_array().size() == 3);
  const auto rules = dump(spec.at_pointer("/linux/resources/devices"));
  CHECK(rules.find("\"minor\":8") != std::string::npos);
  CHECK(rules.find("\"minor\":9,\"access\":\"\"") == std::string::npos);
}

TEST_CASE("privileged, read-only, limits and host namespaces") {
  Container c = container();
  c.host.privileged = true;
  CHECK(!config(c).at("linux").get_object().contains("maskedPaths"));
  CHECK(config(c).at_pointer("/linux/resources/devices/0/allow") == true);
  c = container();
  c.host.readonly_rootfs = true;
  c.host.memory = 64 << 20, c.host.nano_cpus = 1'500'000'000, c.host.pids_limit = 100,
  c.host.security_opt = {"no-new-privileges"};
  const Json spec = config(c);
  CHECK(spec.at_pointer("/root/readonly") == true);
  CHECK(spec.at_pointer("/linux/resources/memory/limit") == (64 << 20));
  CHECK(spec.at_pointer("/linux/resources/memory/swap") == (128 << 20));
  CHECK(spec.at_pointer("/linux/resources/cpu/quota") == 150000);
  CHECK(spec.at_pointer("/linux/resources/pids/limit") == 100);
  CHECK(spec.at_pointer("/process/noNewPrivileges") == true);
  OciInputs inputs;
  inputs.pid_ns = "host";
  inputs.uts_ns = "host";
  inputs.ipc_ns = "/proc/7/ns/ipc";
  const Json host = config(container(), inputs);
  for (const auto& n : host.at_pointer("/linux/namespaces").get_array()) {
    CHECK(n.at("type") != "pid");
    if (n.at("type") == "ipc") CHECK(n.at("path") == "/proc/7/ns/ipc");
  }
  CHECK(!host.get_object().contains("hostname"));
}

TEST_CASE("OCI spec: a user namespace adds ID maps and omits privileged settings") {
  Container c = container();
  c.host.oom_score_adj = -7;
  OciInputs inputs;
  CHECK(!config(c, inputs).at_pointer("/linux").get_object().contains("uidMappings"));
  CHECK(config(c, inputs).at_pointer("/process/oomScoreAdj").get_int64() == -7);
  inputs.user_ns = "/run/ns.user";
  inputs.ids = {{{0, 1000, 10}, {10, 5000, 1}}, {{0, 2000, 10}}};
  inputs.mount_mqueue = false;
  inputs.submounts = {{.type = "bind", .source = "/s/below", .destination = "/d/below"}};
  const Json spec = config(c, inputs);
  CHECK(dump(spec.at_pointer("/linux/uidMappings")) ==
        R"([{"containerID":0,"hostID":1000,"size":10},{"containerID":10,"hostID":5000,"size":1}])");
  CHECK(dump(spec.at_pointer("/linux/gidMappings")) == R"([{"containerID":0,"hostID":2000,"size":10}])");
  CHECK(dump(spec.at_pointer("/linux/namespaces")).find(R"({"type":"user","path":"/run/ns.user"})") !=
        std::string::npos);
  CHECK(!spec.at_pointer("/process").get_object().contains("oomScoreAdj"));
  const std::string mounts = dump(spec.at_pointer("/mounts"));
  CHECK(mounts.find("mqueue") == std::string::npos);
  CHECK(mounts.find(R"("destination":"/d/below","type":"bind","source":"/s/below")") != std::string::npos);
}

TEST_CASE("an unprivileged user has no effective capabilities") {
  OciInputs inputs;
  inputs.user.uid = 1000;
  inputs.user.gid = 7;
  inputs.user.groups = {7, 9};
  const Json spec = config(container(), inputs);
  CHECK(spec.at_pointer("/process/capabilities/effective").get_array().empty());
  CHECK(!spec.at_pointer("/process/capabilities/bounding").get_array().empty());
  CHECK(spec.at_pointer("/process/user/additionalGids") == Json{7, 9});
}

TEST_CASE("OCI spec: mounts are ordered by depth, and a user's mount replaces a generated file") {
  Container c = container();
  MountPoint deep, top, hosts, tmp;
  deep.type = top.type = hosts.type = "bind";
  deep.destination = "/a/b";
  deep.source = "/1";
  top.destination = "/a";
  top.source = "/2";
  top.rw = false;
  hosts.destination = "/etc/hosts";
  hosts.source = "/mine";
  tmp.type = "tmpfs";
  tmp.destination = "/t";
  tmp.mode = "exec";
  tmp.tmpfs_size_bytes = 5;
  tmp.tmpfs_mode = 0700;
  c.mounts = {deep, top, hosts, tmp};
  size_t at_top = 0, at_deep = 0, n = 0, etc_hosts = 0;
  for (const auto& m : config(c).at("mounts").get_array()) {
    ++n;
    if (m.at("destination") == "/a") at_top = n;
    if (m.at("destination") == "/a/b") at_deep = n;
    if (m.at("destination") == "/etc/hosts") {
      ++etc_hosts;
      CHECK(m.at("source") == "/mine");
    }
    if (m.at("destination") == "/t")
      CHECK(m.at("options") == Json{"nosuid", "nodev", "exec", "size=5", "mode=700"});
  }
  CHECK(at_top < at_deep);
  CHECK(etc_hosts == 1);
}

TEST_CASE("OCI spec: devices, device rules, AppArmor and source overrides are applied") {
  Container c = container();
  MountPoint sub;
  sub.type = "volume";
  sub.destination = "/m";
  sub.source = "/volume";
  sub.subpath = "a";
  sub.recursive = false;
  c.mounts = {sub};
  c.host.device_cgroup_rules = {"c 10:* rw"};
  c.host.oom_score_adj = -5;
  OciInputs inputs;
  inputs.devices = {{"/dev/x", 'b', 8, 1, 0660, 0, 6, "r"}};
  inputs.cgroup = "/parent/id";
  inputs.apparmor = "mine";
  inputs.source_overrides = {{"/m", "/bound"}};
  inputs.extra_env = {"DB_NAME=/web/db"};
  const Json spec = config(c, inputs);
  CHECK(spec.at_pointer("/linux/cgroupsPath") == "/parent/id");
  CHECK(spec.at_pointer("/linux/devices") == Json{{{"path", "/dev/x"},
                                                   {"type", "b"},
                                                   {"major", 8},
                                                   {"minor", 1},
                                                   {"fileMode", 0660},
                                                   {"uid", 0},
                                                   {"gid", 6}}});
  const auto& rules = spec.at_pointer("/linux/resources/devices").get_array();
  CHECK(rules[rules.size() - 2] ==
        Json{{"allow", true}, {"type", "b"}, {"major", 8}, {"minor", 1}, {"access", "r"}});
  CHECK(rules.back() == Json{{"allow", true}, {"type", "c"}, {"access", "rw"}, {"major", 10}});
  CHECK(spec.at_pointer("/process/apparmorProfile") == "mine");
  CHECK(spec.at_pointer("/process/oomScoreAdj") == -5);
  const auto& mounts = spec.at("mounts").get_array();
  const auto overridden =
      std::ranges::find_if(mounts, [](const Json& m) { return m.at("source") == "/bound"; });
  REQUIRE(overridden != mounts.end());
  CHECK(overridden->at("options").get_array()[0] == "bind");
  CHECK(dump(spec.at_pointer("/process/env")).find("DB_NAME=/web/db") != std::string::npos);
}

}  // namespace panal
