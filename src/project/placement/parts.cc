#include "project/placement/parts.h"

#include <algorithm>

#include "compose/dependencies.h"
#include "compose/plan/convert.h"
#include "compose/spec/short_syntax.h"
#include "compose/stack/stack.h"

namespace panal::compose {

namespace {

constexpr size_t kFileKeyDigits = 12;

bool is_own_overlay(const YamlNode& network) {
  return !is_enabled(network, "external") && network.text_of("driver") == "overlay";
}

bool needs_overlay_beside(const YamlNode& network) {
  const std::string driver = network.text_of("driver");
  return !is_enabled(network, "external") && (driver.empty() || driver == "bridge");
}

YamlNode& ensure_map(YamlNode& parent, std::string_view key) {
  YamlNode& node = parent.at(key);
  if (!node.is_map()) node = YamlNode::map();
  return node;
}

void append_item(YamlNode& parent, std::string_view key, YamlNode item) {
  YamlNode& list = parent.at(key);
  if (!list.is_list()) list = YamlNode::list();
  list.items.push_back(std::move(item));
}

// The swarm reads a service's routes and its port check in `deploy.labels`.
void move_route_labels(YamlNode& service) {
  const auto is_for_swarm = [](const YamlEntry& label) {
    return label.key.starts_with("panal.ingress") || label.key == "panal.check-ports" ||
           label.key.starts_with("traefik.");
  };
  if (!service.find("labels")) return;
  for (const YamlEntry& label : std::vector(service.at("labels").entries)) {
    if (!is_for_swarm(label)) continue;
    YamlNode& labels = ensure_map(ensure_map(service, "deploy"), "labels");
    if (!labels.find(label.key)) labels.at(label.key) = label.value;
  }
  std::erase_if(service.at("labels").entries, is_for_swarm);
}

class SwarmPartBuilder {
 public:
  SwarmPartBuilder(const Project& project, const ProjectPlaces& places, const Digest& digest)
      : places_(places), digest_(digest), out_{project} {}

  SwarmPart build(ProjectForm form) && {
    YamlNode services = std::move(ensure_map(out_.project.model, "services"));
    std::erase_if(services.entries,
                  [this](const YamlEntry& entry) { return !places_.is_in_swarm(entry.key); });
    for (YamlEntry& service : services.entries) {
      move_route_labels(service.value);
      replace_small_mounts(service.value);
      for (const std::string_view field : {"attach", "expose", "pull_refresh_after"})
        service.value.erase(field);
    }
    if (form == ProjectForm::kWithHome) keep_what_is_used(services);
    out_.project.model.at("services") = std::move(services);
    return std::move(out_);
  }

 private:
  void add_file(YamlNode& service, const std::string& source, const std::string& target,
                const SmallFile& file) {
    const std::string section = file.is_private ? "secrets" : "configs";
    // The name must not depend on where a client has the project.
    const std::string& dir = out_.project.dir;
    const std::string relative = source.starts_with(dir + "/") ? source.substr(dir.size()) : target;
    const std::string key = "file-" + digest_(relative).substr(0, kFileKeyDigits);
    ensure_map(out_.project.model, section).at(key) =
        make_string_map({}, {{"name", scoped_name(out_.project.name, key)}, {"file", source}});
    out_.files[source] = base64_decode(file.content).value_or("");
    append_item(
        service, section,
        make_string_map(
            {}, {{"source", key}, {"target", target}, {"mode", file.is_executable ? "0555" : "0444"}}));
  }

  void replace_small_mounts(YamlNode& service) {
    if (!service.find("volumes")) return;
    std::vector<YamlNode> kept;
    for (YamlNode& mount : std::exchange(service.at("volumes").items, {})) {
      const std::string source = mount.text_of("source"), target = mount.text_of("target");
      const auto files = places_.files.find(source);
      if (mount.text_of("type") != "bind" || !is_enabled(mount, "read_only") ||
          files == places_.files.end()) {
        kept.push_back(std::move(mount));
        continue;
      }
      // A mounted directory hides the image's own files.
      if (!files->second.front().path.empty())
        kept.push_back(make_string_map({}, {{"type", "tmpfs"}, {"target", target}}));
      for (const SmallFile& file : files->second) {
        const std::string below = file.path.empty() ? "" : "/" + file.path;
        add_file(service, source + below, target + below, file);
      }
    }
    service.at("volumes").items = std::move(kept);
  }

  void keep_what_is_used(const YamlNode& services) {
    std::map<std::string, std::set<std::string>> used;  // by section
    for (const YamlEntry& service : services.entries) {
      for (const YamlEntry& network : field_or_empty(service.value, "networks").entries)
        used["networks"].insert(network.key);
      for (const char* section : {"secrets", "configs"})
        for (const YamlNode& reference : field_or_empty(service.value, section).items)
          used[section].insert(reference.text_of("source"));
    }
    for (const char* section : {"networks", "secrets", "configs"})
      std::erase_if(ensure_map(out_.project.model, section).entries, [&](const YamlEntry& entry) {
        return !used[section].contains(entry.key) && !is_own_overlay(entry.value);
      });

    for (YamlEntry& entry : out_.project.model.at("networks").entries) {
      YamlNode& network = entry.value;
      if (needs_overlay_beside(network)) {
        network.at("name").text += kOverlaySuffix;
        for (const std::string_view field : {"driver", "driver_opts", "ipam", "enable_ipv6"})
          network.erase(field);
      }
      if (!is_enabled(network, "external")) network.at("attachable") = YamlNode::boolean(true);
    }
  }

  const ProjectPlaces& places_;
  const Digest& digest_;
  SwarmPart out_;
};

// Returns those on the other kind of service that a write has to wait for.
std::vector<StepDependency> find_awaited_elsewhere(const Project& project, const ProjectPlaces& places,
                                                   const std::string& service) {
  std::vector<StepDependency> awaited;
  for (const Dependency& dependency : dependencies_of(*project.find_service(service)))
    if (project.find_service(dependency.service) && dependency.condition != Condition::kStarted &&
        places.is_in_swarm(dependency.service) != places.is_in_swarm(service))
      awaited.push_back({.service = scoped_name(project.name, dependency.service),
                         .must_complete = dependency.condition == Condition::kCompleted,
                         .is_optional = !dependency.is_required});
  return awaited;
}

}  // namespace

SwarmPart make_swarm_part(const Project& project, const ProjectPlaces& places, ProjectForm form,
                          const Digest& digest) {
  return SwarmPartBuilder(project, places, digest).build(form);
}

Project make_home_part(Project project) {
  if (YamlNode* networks = project.model.find("networks"))
    for (YamlEntry& network : networks->entries)
      if (is_own_overlay(network.value)) network.value.at("external") = YamlNode::boolean(true);
  return project;
}

std::map<std::string, std::vector<std::string>> find_overlay_aliases(
    const Project& project, const std::set<std::string>& swarm_services, const std::string& service) {
  std::map<std::string, std::vector<std::string>> aliases;
  for (const YamlEntry& attachment : field_or_empty(*project.find_service(service), "networks").entries) {
    const YamlNode* network = find_sorted(project.section("networks"), attachment.key);
    const auto uses_it = [&](const std::string& other) {
      return find_path(*project.find_service(other), {"networks", attachment.key}) != nullptr;
    };
    if (!network || !needs_overlay_beside(*network) || std::ranges::none_of(swarm_services, uses_it))
      continue;
    std::vector<std::string>& names = aliases[network->text_of("name") + kOverlaySuffix];
    names = texts_of(attachment.value.find("aliases"));
    names.push_back(service);
  }
  return aliases;
}

// A service's level is even at home and odd in the swarm, and never below that of a dependency.
ProjectOrder order_parts(const Project& project, const ProjectPlaces& places) {
  std::map<std::string, size_t> levels;
  std::map<size_t, std::vector<std::string>> by_level = {{0, {}}};
  for (const std::string& name : dependency_order(project.section("services"))) {
    size_t level = 0;
    for (const Dependency& dependency : dependencies_of(*project.find_service(name)))
      if (levels.contains(dependency.service)) level = std::max(level, levels.at(dependency.service));
    if ((level % 2 == 1) != places.is_in_swarm(name)) ++level;
    levels[name] = level;
    by_level[level].push_back(name);
  }

  ProjectOrder order;
  for (const auto& [level, names] : by_level) {
    if (level % 2 == 1) {
      order.swarm_services.insert(order.swarm_services.end(), names.begin(), names.end());
      continue;
    }
    HomeStep& step = order.home_steps.emplace_back(HomeStep{order.swarm_services.size(), names});
    for (const std::string& name : names)
      std::ranges::move(find_awaited_elsewhere(project, places, name), std::back_inserter(step.dependencies));
  }
  return order;
}

void add_home_dependencies(const Project& project, const ProjectPlaces& places, StackSteps& steps) {
  for (StackStep& step : steps)
    if (step.kind == StepKind::kService && !step.is_removal())
      std::ranges::move(find_awaited_elsewhere(project, places, step.name.substr(project.name.size() + 1)),
                        std::back_inserter(step.dependencies));
}

}  // namespace panal::compose
