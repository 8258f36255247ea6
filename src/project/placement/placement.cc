#include "project/placement/placement.h"

#include <algorithm>

#include "compose/dependencies.h"
#include "compose/plan/convert.h"
#include "compose/stack/devices.h"
#include "compose/stack/host_ips.h"
#include "compose/stack/stack.h"

namespace panal::compose {

namespace {

// A swarm service ignores these without a change in what it does.
constexpr std::string_view kHarmlessFields[] = {"attach", "expose", "pull_policy", "pull_refresh_after"};

bool is_global(const YamlNode& service) {
  return field_or_empty(service, "deploy").text_of("mode").starts_with("global");
}

bool has_placement(const YamlNode& service) {
  return !field_or_empty(field_or_empty(service, "deploy"), "placement").entries.empty();
}

std::vector<std::string> list_constraints(const YamlNode& service) {
  return texts_of(find_path(service, {"deploy", "placement", "constraints"}));
}

bool is_pinned_to_one_node(const YamlNode& service) {
  return std::ranges::any_of(list_constraints(service), [](std::string constraint) {
    std::erase(constraint, ' ');
    return constraint.starts_with("node.hostname==") || constraint.starts_with("node.id==");
  });
}

// A constraint on an attribute that is unknown is not met. Swarm compares without regard to case.
bool meets_constraint(const MachineFacts& machine, const std::string& constraint) {
  const size_t at = std::min(constraint.find("=="), constraint.find("!="));
  if (at == constraint.npos) return false;
  const auto attribute = machine.node_attributes.find(std::string(trim(constraint.substr(0, at))));
  if (attribute == machine.node_attributes.end()) return false;
  const bool is_equal = lower(attribute->second) == lower(trim(constraint.substr(at + 2)));
  return is_equal == (constraint[at] == '=');
}

class ServicePlacer {
 public:
  ServicePlacer(const Project& project, ProjectForm form, const MachineFacts& machine)
      : project_(project), form_(form), machine_(machine) {
    for (const YamlEntry& service : project.section("services").entries) {
      std::vector<std::string> owners = namespace_owners(service.value);
      for (const std::string& source : texts_of(service.value.find("volumes_from")))
        owners.push_back(split(source, ':').front());
      for (const std::string& link : texts_of(service.value.find("links")))
        owners.push_back(split(link, ':').front());
      for (const std::string& owner : owners) attached_services_[owner] = service.key;
      for (const YamlNode& mount : field_or_empty(service.value, "volumes").items)
        if (is_node_volume(mount)) volume_users_[mount.text_of("source")].insert(service.key);
    }
  }

  Result<ProjectPlaces> place() && {
    for (const YamlEntry& service : project_.section("services").entries) {
      ServicePlace& place = out_.services[service.key];
      place.ties = find_ties(service);
      place.reason = find_swarm_reason(service);
      // The loader copies `scale`, which counts the containers of one machine, to `deploy.replicas`.
      const bool has_replicas =
          find_path(service.value, {"deploy", "replicas"}) && !service.value.find("scale");
      place.is_in_swarm = !place.reason.empty() || (has_replicas && place.ties.empty());
      if (place.reason.empty() && (has_replicas || has_placement(service.value)))
        place.reason = place.is_in_swarm ? "it has deploy.replicas" : "it uses " + join(place.ties, ", ");
      if (place.is_in_swarm) check_swarm_service(service);
    }
    if (errors_.empty()) return std::move(out_);
    return fail(Code::kUnsupported, "the Compose file uses options that swarm services do not support:\n  " +
                                        join(errors_, "\n  "));
  }

 private:
  const YamlNode* find_volume(const YamlNode& mount) const {
    return mount.text_of("type") == "volume"
               ? find_sorted(project_.section("volumes"), mount.text_of("source"))
               : nullptr;
  }

  bool is_cluster_volume(const YamlNode& mount) const {
    const YamlNode* volume = find_volume(mount);
    return volume && (is_enabled(*volume, "external") ? machine_.is_cluster_volume(volume->text_of("name"))
                                                      : volume->text_of("driver") == "panal");
  }

  // Whether each node has data of its own under the volume's name.
  bool is_node_volume(const YamlNode& mount) const {
    const YamlNode* volume = find_volume(mount);
    if (!volume || is_cluster_volume(mount)) return false;
    const std::string driver = volume->text_of("driver");
    const std::string type = field_or_empty(*volume, "driver_opts").text_of("type");
    return (driver.empty() || driver == "local") && !type.starts_with("nfs") && type != "cifs";
  }

  std::optional<std::vector<SmallFile>> read_small_files(const YamlNode& mount) const {
    return is_enabled(mount, "read_only") ? machine_.read_small_files(mount.text_of("source")) : std::nullopt;
  }

  // Compose ignores a placement, but here that could start a service on a node that its author has ruled out.
  bool is_container_placed_at_home(const YamlEntry& service) const {
    const YamlNode* replicas = find_path(service.value, {"deploy", "replicas"});
    if (replicas && to_integer(*replicas) > 1) return false;
    if (find_ignored_fields(service).empty() && rejected_service_fields(project_, service.value).empty())
      return false;
    return std::ranges::all_of(list_constraints(service.value), [this](const std::string& constraint) {
      return meets_constraint(machine_, constraint);
    });
  }

  std::string find_swarm_reason(const YamlEntry& entry) const {
    const YamlNode& service = entry.value;
    const YamlNode& deploy = field_or_empty(service, "deploy");
    if (form_ == ProjectForm::kOnlySwarm) return "the project has no home";
    if (const std::string mode = deploy.text_of("mode"); !mode.empty() && mode != "replicated")
      return "it has the mode " + mode;
    if (has_placement(service) && !is_container_placed_at_home(entry)) return "it has deploy.placement";
    for (const YamlNode& mount : field_or_empty(service, "volumes").items)
      if (is_cluster_volume(mount)) return "it uses the cluster volume " + mount.text_of("source");
    return {};
  }

  // Returns the fields as paths below the service.
  std::vector<std::string> find_ignored_fields(const YamlEntry& service) const {
    std::vector<std::string> fields = ignored_service_fields(service.value);
    std::erase_if(fields,
                  [](const std::string& field) { return std::ranges::count(kHarmlessFields, field) > 0; });
    return fields;
  }

  bool is_local_network(const std::string& key) const {
    const YamlNode* network = find_sorted(project_.section("networks"), key);
    if (!network) return false;
    if (is_enabled(*network, "external")) return machine_.is_local_network(network->text_of("name"));
    const std::string driver = network->text_of("driver");
    return !driver.empty() && driver != "bridge" && driver != "overlay";
  }

  std::vector<std::string> find_ties(const YamlEntry& entry) const {
    const YamlNode& service = entry.value;
    std::vector<std::string> ties;
    for (const YamlNode& mount : field_or_empty(service, "volumes").items) {
      if (mount.text_of("type") == "volume" && !is_cluster_volume(mount))
        ties.push_back(mount.find("source") ? "the volume " + mount.text_of("source")
                                            : "the anonymous volume at " + mount.text_of("target"));
      if (mount.text_of("type") == "bind" && !read_small_files(mount))
        ties.push_back("the bind mount of " + mount.text_of("source"));
    }
    const auto is_for_traefik = [](const YamlEntry& label) {
      return label.key.starts_with("traefik.http.") || label.key.starts_with("traefik.tcp.");
    };
    if (!machine_.serves_traefik_labels &&
        std::ranges::any_of(field_or_empty(service, "labels").entries, is_for_traefik))
      ties.emplace_back("labels for a Traefik on its node");
    if (has_device_fields(service)) ties.emplace_back("devices or privileges");
    if (service.text_of("network_mode") == "host") ties.emplace_back("the host's network");
    for (const YamlNode& port : field_or_empty(service, "ports").items)
      if (const std::string address = port_host_ip(port); !address.empty())
        ties.push_back("the host address " + address);
    for (const YamlEntry& network : field_or_empty(service, "networks").entries)
      if (is_local_network(network.key)) ties.push_back("the local network " + network.key);
    for (const std::string& rejection : rejected_service_fields(project_, service))
      if (const std::string field = split(rejection, ':').front(); field != "ports") ties.push_back(field);
    std::ranges::move(find_ignored_fields(entry), std::back_inserter(ties));
    if (attached_services_.contains(entry.key))
      ties.push_back("a container to which " + attached_services_.at(entry.key) + " is attached");
    ties.erase(std::ranges::unique(ties).begin(), ties.end());
    return ties;
  }

  // Tasks on several nodes would each get a volume of their own.
  bool would_split_volume(const YamlEntry& service, const std::string& volume) const {
    const std::set<std::string>& users = volume_users_.at(volume);
    const auto shares_node = [&](const std::string& user) {
      return list_constraints(*project_.find_service(user)) == list_constraints(service.value);
    };
    if (is_pinned_to_one_node(service.value) && std::ranges::all_of(users, shares_node)) return false;
    const YamlNode* replicas = find_path(service.value, {"deploy", "replicas"});
    return users.size() > 1 || (replicas && to_integer(*replicas) > 1);
  }

  void check_swarm_service(const YamlEntry& entry) {
    const YamlNode& service = entry.value;
    const auto reject = [&](const std::string& text) {
      errors_.push_back("services." + entry.key + "." + text);
    };
    for (const std::string& rejection : rejected_service_fields(project_, service)) reject(rejection);
    for (const std::string& field : find_ignored_fields(entry)) reject(field + ": tasks cannot have it");
    if (attached_services_.contains(entry.key))
      reject("deploy: the service " + attached_services_.at(entry.key) + " is attached to its container");
    for (const YamlEntry& network : field_or_empty(service, "networks").entries)
      if (form_ == ProjectForm::kWithHome && is_local_network(network.key) &&
          field_or_empty(project_.section("networks"), network.key).text_of("name") != "host")
        reject("networks." + network.key + ": it exists on only one node; use an overlay network");

    for (const YamlNode& mount : field_or_empty(service, "volumes").items) {
      const std::string source = mount.text_of("source");
      if (is_node_volume(mount) && would_split_volume(entry, source))
        reject("volumes: each node would have its own volume " + source +
               "; pin its services to one node with the constraint node.hostname");
      if (mount.text_of("type") != "bind") continue;
      if (auto files = read_small_files(mount))
        out_.files[source] = std::move(*files);
      else if (list_constraints(service).empty() && !is_global(service))
        reject("volumes: other nodes may lack " + source + "; add deploy.placement.constraints");
    }
  }

  const Project& project_;
  const ProjectForm form_;
  const MachineFacts& machine_;
  std::map<std::string, std::string> attached_services_;       // by the service that they are attached to
  std::map<std::string, std::set<std::string>> volume_users_;  // by the key of the volume
  ProjectPlaces out_;
  std::vector<std::string> errors_;
};

}  // namespace

Result<ProjectPlaces> place_services(const Project& project, ProjectForm form, const MachineFacts& machine) {
  return ServicePlacer(project, form, machine).place();
}

}  // namespace panal::compose
