#include "migration/survey_reader.h"

#include <glob.h>
#include <mntent.h>

#include <filesystem>

#include "base/text.h"
#include "migration/docker_root.h"
#include "migration/files.h"
#include "migration/host_paths.h"
#include "migration/host_text.h"
#include "migration/start_faults.h"

namespace panal::migration {

static constexpr size_t kMaxJobBytes = 1 << 20;
static constexpr size_t kMaxRecordBytes = 256 << 20;
static constexpr int kMaxScriptDepth = 4;  // of scripts that name each other
static constexpr std::array kJobPatterns = {
    "{/etc/{,ana}crontab,/etc/cron.*/*,/var/spool/cron/{,*tabs/}*}",
    "{/etc,/usr/local/lib,/usr/lib,/lib}/systemd/{system/*.service,system/*.service.d/*.conf,system-sleep/*}",
    "/etc/{rc.local,rc.d/rc.local,init.d/*,udev/rules.d/*.rules,logrotate.d/*,letsencrypt/renewal-hooks/*/*}",
    "/etc/network/{interfaces,interfaces.d/*,if-*.d/*}",
    "/etc/{NetworkManager/dispatcher.d/*,networkd-dispatcher/*.d/*}",
    "/etc/monit/{monitrc,conf.d/*,conf-enabled/*}",
};

static std::vector<std::string> find_regular_files(const char* pattern) {
  glob_t found{};
  std::vector<std::string> files;
  if (::glob(pattern, GLOB_BRACE, nullptr, &found) == 0)
    files.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  std::erase_if(files, [](const std::string& file) {
    std::error_code error;
    return !std::filesystem::is_regular_file(file, error);
  });
  return files;
}

static std::vector<std::string> trace_on_host(const HostSurvey& survey, const std::string& path) {
  return trace_path_into(path, {survey.docker_volumes, survey.docker_root});
}

// A path is resolved only up to the directory of volumes, because a dead network mount would block.
static std::string resolve_volumes_directory(const HostSurvey& survey, const std::string& written) {
  std::string path = clean_absolute_path(written);
  const size_t at = (path + "/").find("/volumes/");
  if (at != std::string::npos)
    path =
        trace_path_into(path.substr(0, at) + "/volumes", {survey.docker_root}).back() + path.substr(at + 8);
  return path;
}

static void add_mount_point(HostSurvey& survey, const std::string& written) {
  const std::string path = resolve_volumes_directory(survey, written);
  if (is_within(path, survey.docker_root) || is_within(path, survey.docker_volumes) ||
      is_within(path, survey.data_root))
    survey.mount_points.insert(path);
}

static Result<> add_mounts(HostSurvey& survey) {
  std::set<std::string> mounted;
  for (const std::string table : {"/proc/self/mounts", "/etc/fstab"}) {
    const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent(table.c_str(), "re"), ::endmntent);
    if (!file && errno != ENOENT) return fail(sys_error(errno, "open", table));
    while (const mntent* entry = file ? ::getmntent(file.get()) : nullptr) {
      add_mount_point(survey, entry->mnt_dir);
      if (entry->mnt_dir[0] == '/')
        (table == "/etc/fstab" ? survey.unmounted : mounted).insert(clean_absolute_path(entry->mnt_dir));
      if (table == "/etc/fstab" && entry->mnt_fsname[0] == '/')
        survey.mount_sources.insert(resolve_volumes_directory(survey, entry->mnt_fsname));
    }
  }
  for (const std::string& file : find_regular_files("/etc/systemd/system/*.mount")) {
    TRY(const std::string text, read_file(file));
    for (const UnitDirective& directive : parse_directives(text)) {
      if (directive.key == "What")
        survey.mount_sources.insert(resolve_volumes_directory(survey, directive.value));
      if (directive.key != "Where") continue;
      add_mount_point(survey, directive.value);
      survey.unmounted.insert(clean_absolute_path(directive.value));
    }
  }
  for (const std::string& path : mounted) survey.unmounted.erase(path);
  return {};
}

// A process may end at any time, so a failed read is no error.
static Result<> find_attached_clients(std::vector<HostUnit>& units) {
  std::multimap<int64_t, int64_t> children;
  TRY(const auto names, read_names("/proc"));
  for (const std::string& name : names) {
    const auto pid = parse_int(name);
    const std::string status = pid ? read_file("/proc/" + name + "/stat").value_or("") : "";
    const std::vector<std::string> columns = split(status.substr(status.rfind(')') + 1), ' ');
    if (columns.size() >= 3) children.emplace(parse_int(columns[2]).value_or(0), *pid);
  }
  for (HostUnit& unit : units) {
    const std::function<void(int64_t, int)> visit = [&](int64_t pid, int levels) {
      const std::string arguments = read_file("/proc/" + std::to_string(pid) + "/cmdline").value_or("");
      unit.is_attached |= is_attached_client(unit, split(arguments, '\0'));
      for (auto [child, end] = children.equal_range(pid); levels > 0 && child != end; ++child)
        visit(child->second, levels - 1);
    };
    // The more distant descendants of a unit such as cron or sshd are jobs and logins, which do not end it.
    constexpr int kMaxLevels = 16;
    if (unit.main_pid != 0)
      visit(unit.main_pid, unit.has_stop_command || unit.stops_with_docker ? kMaxLevels : 1);
  }
  return {};
}

Result<std::vector<HostUnit>> read_units(const Host& host) {
  TRY(const std::string text, host.run({"show-units"}));
  std::vector<HostUnit> units = parse_units(text);
  TRYV(find_attached_clients(units));
  std::erase_if(units, [](const HostUnit& unit) {
    return !unit.is_attached && !unit.stops_with_docker && !unit.needs_active_docker;
  });
  return units;
}

static bool has_hex_suffix(const std::string& name, std::string_view prefix, size_t digits) {
  return name.starts_with(prefix) && name.size() == prefix.size() + digits &&
         name.find_first_not_of("0123456789abcdef", prefix.size()) == std::string::npos;
}

static bool is_generated_bridge(const std::string& name) {
  return name == "docker0" || name == "docker_gwbridge" || has_hex_suffix(name, "br-", 12);
}

// LXC, Incus and Podman also use the prefix "veth", but with suffixes of other lengths.
static Result<std::set<std::string>> read_foreign_members(const std::string& bridge) {
  TRY(auto members, read_names("/sys/class/net/" + bridge + "/brif"));
  std::erase_if(members, [](const std::string& member) { return has_hex_suffix(member, "veth", 7); });
  return members;
}

Result<std::vector<std::string>> list_generated_bridges() {
  std::vector<std::string> bridges;
  TRY(const auto names, read_names("/sys/class/net"));
  for (const std::string& name : names) {
    if (!is_generated_bridge(name)) continue;
    TRY(const auto members, read_foreign_members(name));
    if (members.empty()) bridges.push_back(name);
  }
  return bridges;
}

static Result<std::vector<HostBridge>> read_bridges(const Journal& journal, const JsonArray& networks) {
  // Only this database says who has created a bridge. Without it, every bridge that a user has named stays.
  const std::string records =
      read_file(journal.docker_root + "/network/files/local-kv.db", kMaxRecordBytes).value_or("");
  std::vector<HostBridge> bridges;
  for (const Json& network : networks) {
    if (string_at(network, {"Driver"}) != "bridge") continue;
    HostBridge bridge{.name = string_at(network, {"Options", "com.docker.network.bridge.name"})};
    if (bridge.name.empty()) bridge.name = "br-" + id_of(network).substr(0, 12);
    const auto has_creator = [&](const std::string& creator) {
      return records.contains(R"("BridgeIfaceCreator":)" + creator + R"(,"BridgeName":")" + bridge.name +
                              '"');
    };
    const bool is_dockers = has_creator("1"), is_users = has_creator("2");
    bridge.was_adopted = !is_generated_bridge(bridge.name) && (is_users || !is_dockers);
    TRY(bridge.foreign_members, read_foreign_members(bridge.name));
    bridges.push_back(std::move(bridge));
  }
  return bridges;
}

Result<HostSurvey> read_survey(const Host& host, const Journal& journal, const Inventory& engine) {
  HostSurvey survey;
  survey.docker_root = trace_path(journal.docker_root).back();
  survey.docker_volumes = trace_path(journal.docker_root + "/volumes").back();
  survey.data_root = trace_path(journal.data_root).back();
  survey.has_views = journal.has_views;
  for (const Json& volume : engine.volumes)
    if (has_local_data(volume)) survey.volumes.insert(display_name(volume));
  survey.paths = list_host_paths(engine);
  for (const Json& container : engine.other_containers)
    if (is_task_container(container) && is_active(container))
      std::ranges::move(bind_sources_of(container), std::back_inserter(survey.paths));
  for (HostPath& used : survey.paths) {
    used.trace = trace_on_host(survey, used.path);
    used.exists = may_exist(trace_path(used.path).back());
  }
  survey.start_faults = find_start_faults(engine);
  TRYV(add_mounts(survey));
  TRY(survey.units, read_units(host));
  TRY(survey.interfaces, read_names("/sys/class/net"));
  TRY(survey.bridges, read_bridges(journal, engine.networks));
  return survey;
}

static bool is_local_script_candidate(const std::string& path) {
  std::error_code error;
  const std::string real = trace_path(path).back();
  if (is_within(real, "/usr") && !is_within(real, "/usr/local")) return false;
  return std::filesystem::is_regular_file(real, error) &&
         std::filesystem::file_size(real, error) <= kMaxJobBytes &&
         (real.ends_with(".sh") || real.ends_with(".py") || ::access(real.c_str(), X_OK) == 0);
}

// The engines' own files name their units and their roots.
static bool is_file_of_engine(const std::string& path) {
  return std::ranges::any_of(std::array{"*/docker.service", "*/docker.service.d/*", "*/panal.service",
                                        "*/panal.service.d/*", "*/init.d/docker"},
                             [&path](const char* pattern) { return glob_match(pattern, path); });
}

static Result<std::vector<HostJob>> read_jobs(const HostSurvey& survey) {
  std::vector<HostJob> jobs;
  std::set<std::string> read_files, named;  // The former are real paths.
  const auto add = [&](const std::string& file) -> Result<> {
    std::error_code error;
    const std::string real = trace_path(file).back();
    if (is_file_of_engine(file) || is_file_of_engine(real) ||
        std::filesystem::file_size(file, error) > kMaxJobBytes || !read_files.insert(real).second)
      return {};
    TRY(const std::string text, read_file(file, kMaxJobBytes));
    if (text.contains('\0')) return {};
    jobs.push_back(parse_job(file, text));
    named.insert(jobs.back().paths.begin(), jobs.back().paths.end());
    return {};
  };
  for (const char* pattern : kJobPatterns)
    for (const std::string& file : find_regular_files(pattern)) TRYV(add(file));
  std::ranges::move(find_regular_files("/usr/local/{bin,sbin}/*"), std::inserter(named, named.end()));
  for (int depth = 0; depth < kMaxScriptDepth; ++depth)
    // Root cannot read a script on some network file systems. The report's notes cover those.
    for (const std::string& path : std::exchange(named, {}))
      if (is_local_script_candidate(path)) (void)add(path);
  for (HostJob& job : jobs)
    for (const std::string& path : std::exchange(job.paths, {}))
      job.paths.insert(trace_on_host(survey, path).back());
  return jobs;
}

static Result<std::vector<SavedRules>> read_saved_rules() {
  std::vector<SavedRules> saved;
  for (const std::string& file : find_regular_files(
           "/etc/{iptables/rules.v?,{,iptables/,network/}ip*tables*.rules,sysconfig/ip{,6}tables,"
           "{,sysconfig/}nftables.conf,nftables{,.d}/*.{nft,conf}}")) {
    TRY(const std::string text, read_file(file, kMaxRecordBytes));
    if (text.contains("\n:DOCKER "))
      saved.push_back({.file = file});
    else if (text.contains("chain DOCKER {") || text.contains(" docker-bridges {"))
      saved.push_back({.file = file, .is_nftables = true});
  }
  return saved;
}

static bool publishes_to_other_machines(const Json& container, const std::string& default_address) {
  const auto is_public = [&default_address](const Json& binding) {
    std::string address = string_at(binding, {"HostIp"});
    if (address.empty()) address = default_address;
    return !address.starts_with("127.") && address != "::1";
  };
  if (string_at(container, {"HostConfig", "NetworkMode"}) == "host") return false;
  return (bool_at(container, {"HostConfig", "PublishAllPorts"}) && is_public(nullptr)) ||
         std::ranges::any_of(object_at(container, {"HostConfig", "PortBindings"}), [&](const auto& port) {
           return std::ranges::any_of(array_at(port.value(), {}), is_public);
         });
}

static void add_publishers(const Settings& settings, const Inventory& docker, HostSurvey& survey) {
  const auto has_ipv6 = [&docker](const auto& endpoint) {
    const auto* network = std::ranges::find(docker.networks, std::string(endpoint.key()), display_name);
    return network != docker.networks.end() && bool_at(*network, {"EnableIPv6"});
  };
  JsonArray containers = docker.containers;
  std::ranges::copy_if(docker.other_containers, std::back_inserter(containers), is_task_container);
  for (const Json& container : containers) {
    if (!publishes_to_other_machines(container, settings.value("ip", ""))) continue;
    survey.publishers.push_back(display_name(container));
    if (std::ranges::any_of(object_at(container, {"NetworkSettings", "Networks"}), has_ipv6))
      survey.ipv6_publishers.push_back(display_name(container));
  }
  if (!docker.swarm) return;
  for (const Json& service : docker.swarm->services)
    if (!array_at(service, {"Endpoint", "Ports"}).empty()) survey.publishers.push_back(display_name(service));
}

Result<HostSurvey> read_docker_survey(const Host& host, const Layout& layout, const Inventory& docker,
                                      const std::vector<std::string>& skips) {
  TRY(HostSurvey survey, read_survey(host, layout.journal, docker));
  // Only the first manager's inventory knows the skipped services.
  const auto is_of_skipped_service = [&skips](const auto& entry) {
    return entry.kind == "service" &&
           std::ranges::count(skips, entry.name) + std::ranges::count(skips, "service/" + entry.name) > 0;
  };
  std::erase_if(survey.paths, is_of_skipped_service);
  std::erase_if(survey.start_faults, is_of_skipped_service);
  DockerRoot root{.path = survey.docker_root};
  TRY(const JsonArray volumes, read_volumes(Host::connect(layout.journal.docker_socket)));
  for (const Json& volume : volumes) root.volumes.insert(display_name(volume));
  TRY(DockerFiles files, classify_docker_files(root));
  survey.foreign_files = std::move(files.foreign);

  TRY(const std::string unit, host.run({"cat-docker-units"}));
  survey.docker_directives = parse_directives(unit);
  for (const std::string& file : find_regular_files("/etc/systemd/system/panal.{service,socket}.d/*.conf")) {
    TRY(const std::string text, read_file(file));
    std::ranges::move(parse_directives(text), std::back_inserter(survey.panal_directives));
  }
  TRY(const std::string boot_state, host.run({"read-docker-boot-state"}));
  survey.does_docker_start_at_boot = boot_state == "enabled";
  TRY(survey.jobs, read_jobs(survey));
  TRY(survey.saved_rules, read_saved_rules());
  TRY(const std::string rules, host.run({"list-filter-rules"}));
  survey.filter_rules = split(rules, '\n');
  TRY(const std::string nftables_rules, host.run({"list-nftables-rules"}));
  survey.nftables_rules = split(nftables_rules, '\n');

  const Settings &before = layout.docker_settings, &after = layout.settings ? *layout.settings : before;
  survey.has_iptables = !before.is_turned_off("iptables") && !after.is_turned_off("iptables");
  survey.has_ip6tables = !before.is_turned_off("ip6tables") && !after.is_turned_off("ip6tables");
  add_publishers(before, docker, survey);
  return survey;
}

}  // namespace panal::migration
