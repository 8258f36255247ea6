#include "migration/differences.h"

#include "migration/report.h"

namespace panal::migration {

namespace {

struct Difference {
  std::function<bool(const Json&)> applies_to;
  const char* text;
};

bool has_mount(const Json& container, const std::function<bool(const Json&)>& matches) {
  return std::ranges::any_of(array_at(container, {"Mounts"}), matches);
}

std::function<bool(const Json&)> mounts_below(std::string directory) {
  return [directory = std::move(directory)](const Json& container) {
    return has_mount(container, [&directory](const Json& mount) {
      return string_at(mount, {"Type"}) == "bind" && is_within(string_at(mount, {"Source"}), directory);
    });
  };
}

std::function<bool(const Json&)> host_option(std::vector<std::string> keys, std::string prefix) {
  return [keys = std::move(keys), prefix = std::move(prefix)](const Json& container) {
    return std::ranges::any_of(keys, [&](const std::string& key) {
      return string_at(container, {"HostConfig", key}).starts_with(prefix);
    });
  };
}

bool has_dynamic_port(const Json& container) {
  const auto is_dynamic = [](const Json& binding) {
    const std::string port = string_at(binding, {"HostPort"});
    return port.empty() || port == "0" || port.contains('-');
  };
  return is_active(container) &&
         (bool_at(container, {"HostConfig", "PublishAllPorts"}) ||
          std::ranges::any_of(object_at(container, {"HostConfig", "PortBindings"}), [&](const auto& port) {
            return std::ranges::any_of(array_at(port.value(), {}), is_dynamic);
          }));
}

bool forwards_logs(const Json& container) {
  const std::string driver = string_at(container, {"HostConfig", "LogConfig", "Type"});
  return driver != "json-file" && driver != "local" && driver != "none";
}

// Docker takes the first network by name, and Panal the one with which the container was created.
bool changes_default_route(const Json& container) {
  const JsonObject& networks = object_at(container, {"NetworkSettings", "Networks"});
  const std::string primary = string_at(container, {"HostConfig", "NetworkMode"});
  return networks.contains(primary) &&
         std::ranges::any_of(networks, [&primary](const auto& network) { return network.key() < primary; });
}

bool has_panal_label(const Json& object) {
  const auto is_panal = [](const auto& label) { return label.key().starts_with("panal."); };
  return std::ranges::any_of(object_at(object, {"Config", "Labels"}), is_panal) ||
         std::ranges::any_of(object_at(object, {"Spec", "Labels"}), is_panal);
}

// Each engine defaults to rslave for a path in or above its own root.
bool loses_propagation(const Journal& journal, const Json& container) {
  return !string_at(container, {"HostConfig"}).contains("rslave") &&
         has_mount(container, [&journal](const Json& mount) {
           return string_at(mount, {"Propagation"}) == "rslave" &&
                  !is_within(journal.data_root, string_at(mount, {"Source"}));
         });
}

std::vector<Difference> container_differences(const Journal& journal) {
  return {
      {has_dynamic_port, "Randomly published ports change, as at every restart"},
      {[](const Json& c) { return is_active(c) && find_at(c, {"NetworkSettings", "Networks", "bridge"}); },
       "The default bridge is called panal0, so firewall rules that name docker0 need that name"},
      {changes_default_route,
       "The default route leads through the network with which the container was created"},
      {forwards_logs, "Earlier log lines stay with the collector, and 'logs' shows only new ones"},
      {host_option({"NetworkMode", "PidMode", "IpcMode"}, "container:"),
       "With a restart policy, a container restarts with the one whose namespace it shares"},
      {[](const Json& c) { return string_at(c, {"HostConfig", "RestartPolicy", "Name"}) == "on-failure"; },
       "With the policy on-failure, a container also starts after a power loss"},
      {[](const Json& c) { return int_at(c, {"HostConfig", "BlkioWeight"}) != 0; },
       "Block I/O weights have no effect on cgroup v1 with BFQ"},
      {mounts_below("/run/containerd"), "Panal has no containerd, so its socket shows no containers"},
      {[&journal](const Json& c) { return loses_propagation(journal, c); },
       "A bind mount in or above Docker's root needs the option rslave to show the host's later mounts"},
      {mounts_below("/sys"), "Containers' cgroups are below /panal, which the setting cgroup-parent changes"},
      {has_panal_label, "Labels that start with 'panal.' take effect"},
  };
}

std::vector<Difference> service_differences() {
  return {
      {[](const Json& s) { return string_at(s, {"Endpoint", "Ports"}).contains("\"ingress\""); },
       "The routing mesh preserves the client's address, so tasks no longer see one of the ingress network"},
      {has_panal_label, "Labels that start with 'panal.' take effect"},
  };
}

void describe(const std::vector<Difference>& differences, const JsonArray& objects,
              std::vector<std::string>& out) {
  for (const Difference& difference : differences) {
    std::vector<std::string> names;
    for (const Json& object : objects)
      if (difference.applies_to(object)) names.push_back(display_name(object));
    if (!names.empty()) out.push_back(std::string(difference.text) + ": " + summarize_names(names) + ".");
  }
}

bool has_anonymous_volume(const Json& container) {
  return is_task_container(container) && is_active(container) && has_mount(container, is_anonymous_volume);
}

}  // namespace

std::vector<std::string> find_differences(const Inventory& inventory, const Layout& layout) {
  std::vector<std::string> notes;
  describe(container_differences(layout.journal), inventory.containers, notes);
  describe({{has_anonymous_volume,
             "As after any restart, these tasks get new, empty anonymous volumes. The old ones are kept"}},
           inventory.other_containers, notes);
  if (const auto& swarm = inventory.swarm) {
    notes.emplace_back(
        "Tasks are recreated on their nodes. Their logs, the task history and the join tokens do not move.");
    describe(service_differences(), swarm->services, notes);
    describe({{[](const Json& n) {
                 return string_at(n, {"Driver"}) == "bridge" &&
                        string_at(n, {"ConfigFrom", "Network"}).empty();
               },
               "A bridge network of the swarm becomes an overlay network"}},
             swarm->networks, notes);
  }
  if (layout.settings && bool_at(layout.settings->file, {"allow-plain-tcp"}))
    notes.emplace_back("The API stays open over TCP without TLS, which gives every client root access.");
  return notes;
}

}  // namespace panal::migration
