#include "compose/stack/steps.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/json_path.h"
#include "base/text.h"
#include "compose/absent_resource.h"
#include "compose/dependencies.h"
#include "compose/plan/convert.h"
#include "compose/plan/requests.h"
#include "compose/stack/devices.h"
#include "compose/stack/diff.h"
#include "compose/stack/stack.h"
#include "model/stack_json.h"
#include "model/task_options.h"

namespace panal::compose {

namespace {

std::optional<StackObject> find_stack_object(const StackObjects& objects, const std::string& name) {
  const auto found = objects.find(name);
  return found == objects.end() ? std::nullopt : std::optional(found->second);
}

Error missing_external_error(StepKind kind, const std::string& name) {
  return {Code::kNotFound,
          fmt::format("{} \"{}\" is declared as external, but could not be found", kind_name(kind), name),
          &kAbsentResource};
}

class StackStepBuilder {
 public:
  StackStepBuilder(const Project& project, const StepOptions& options, const StackSnapshot& snapshot)
      : project_(project), options_(options), snapshot_(snapshot) {}

  Result<ProjectSteps> build() && {
    TRYV(choose_device_labels());
    if (options_.prune) add_removals();
    for (const YamlEntry& network : project_.section("networks").entries) TRYV(add_network(network));
    TRYV(add_files(StepKind::kSecret, snapshot_.secrets, ids_.secrets));
    TRYV(add_files(StepKind::kConfig, snapshot_.configs, ids_.configs));
    for (const std::string& service : options_.selected_services(project_)) TRYV(add_service(service));
    return std::move(out_);
  }

 private:
  // Docker's service spec has no fields for devices, so Panal stores them in labels. This computes them from
  // the devices that the nodes offer.
  Result<> choose_device_labels() {
    const auto& services = project_.section("services").entries;
    if (std::ranges::none_of(services, has_device_fields, &YamlEntry::value)) return {};
    for (const YamlEntry& service : services) {
      const auto current = find_stack_object(snapshot_.services, scoped_name(project_.name, service.key));
      TRY(DevicePlan plan,
          plan_devices(project_, service.key, snapshot_.device_offers, current ? &current->labels : nullptr));
      for (std::string& warning : plan.warnings) out_.warnings.push_back(std::move(warning));
      out_.uses_devices |= !plan.labels.empty();
      device_labels_[service.key] = std::move(plan.labels);
    }
    return {};
  }

  void add_removals() {
    StackObjects obsolete = snapshot_.services;
    for (const YamlEntry& service : project_.section("services").entries)
      obsolete.erase(scoped_name(project_.name, service.key));
    if (!options_.prune_disabled)
      for (const YamlEntry& service : project_.disabled_services.entries)
        obsolete.erase(scoped_name(project_.name, service.key));
    for (const auto& [name, service] : obsolete) out_.steps.push_back({.name = name, .current = service});
  }

  Result<> add_missing_external_network(const std::string& name) {
    Error error = missing_external_error(StepKind::kNetwork, name);
    if (snapshot_.deploy_user.empty()) return fail(std::move(error));
    error.message +=
        fmt::format("; if it exists, an admin can grant it with: panal user update --network-add {} {}", name,
                    snapshot_.deploy_user);
    out_.hidden_networks.push_back(std::move(error));
    return {};
  }

  Result<> add_network(const YamlEntry& network) {
    const std::string name = network.value.text_of("name");
    if (is_predefined_network(name) || !declared_networks_.insert(name).second) return {};
    const bool is_external = is_enabled(network.value, "external");
    const auto existing = snapshot_.networks.find(name);
    const auto request = make_stack_network_request(project_, project_.name, network.key);
    if (existing == snapshot_.networks.end()) {
      if (is_external) return add_missing_external_network(name);
      if (!request) return fail(request.error());
      out_.steps.push_back(
          {.kind = StepKind::kNetwork, .name = name, .spec = *request, .hint = local_project_hint(name)});
      return {};
    }

    network_names_[string_at(existing->second, {"Id"})] = name;
    if (is_external || !request) return {};
    if (const auto options = diff_network_options(existing->second, *request); !options.empty())
      out_.warnings.push_back(
          fmt::format("network {} already exists and cannot be changed, so these settings are ignored: {}. "
                      "To apply them, give the network a new name in the Compose file",
                      name, join(options, ", ")));
    return {};
  }

  std::string local_project_hint(const std::string& network) const {
    if (!snapshot_.compose_networks.contains(network)) return "";
    return "\n" + project_.name + " is a Compose project on this node. First run 'panal compose -p " +
           project_.name +
           " down'. Its volumes stay on this node, and a service with one replica starts where they are.";
  }

  Result<std::string> read_content(const std::string& section, const YamlEntry& entry) const {
    if (const YamlNode* file = entry.value.find("file")) return snapshot_.files.at(file->text);
    const YamlNode* variable = entry.value.find("environment");
    if (!variable) return entry.value.text_of("content");
    const auto value = project_.variables.find(variable->text);
    if (value != project_.variables.end()) return value->second;
    return fail(Code::kInvalid,
                section + "." + entry.key + ": environment variable " + variable->text + " is not set");
  }

  bool is_mounted(const std::string& section, const std::string& key) const {
    const auto refers_to_key = [&](const YamlNode& reference) { return reference.text_of("source") == key; };
    return std::ranges::any_of(project_.section("services").entries, [&](const YamlEntry& service) {
      const YamlNode* references = service.value.find(section);
      return references && std::ranges::any_of(references->items, refers_to_key);
    });
  }

  Result<> add_files(StepKind kind, const StackObjects& existing, std::map<std::string, std::string>& ids) {
    const std::string section = fmt::format("{}s", kind_name(kind));
    for (const YamlEntry& entry : project_.section(section).entries) {
      const std::string name = entry.value.text_of("name");
      const StackStep step{.kind = kind,
                           .name = name,
                           .current = find_stack_object(existing, name),
                           .is_optional = !is_mounted(section, entry.key)};
      ids[name] = step.current ? step.current->id : "planned";
      const Result<> added = add_file(section, entry, step);
      if (!added && !step.is_optional) return added;
      if (!added)
        out_.warnings.push_back("Skipping " + section + "." + entry.key +
                                ", which no service mounts: " + added.error().message);
    }
    return {};
  }

  Result<> add_file(const std::string& section, const YamlEntry& entry, StackStep step) {
    if (is_enabled(entry.value, "external"))
      return step.current ? Result<>{} : fail(missing_external_error(step.kind, step.name));
    TRY(const std::string content, read_content(section, entry));
    JsonObject spec = make_stack_file_request(project_, project_.name, section, entry.key, content);
    // An object keeps the label for rollbacks.
    if (step.current && stack_of(step.current->labels) == project_.name &&
        step.current->labels.contains(kVersionsLabel))
      spec["Labels"].as_object().emplace(kVersionsLabel, step.current->labels.at(kVersionsLabel));
    step.spec = std::move(spec);
    out_.steps.push_back(std::move(step));
    return {};
  }

  // Keeps the parts of the current spec that the file does not determine.
  void preserve_current_settings(const std::string& service, const StackObject& current,
                                 ServiceRequest& request) const {
    // The ForceUpdate counter is carried over, because resetting it would replace the tasks of a service that
    // `service update --force` has updated. RecreatePolicy::kAlways increments it to replace them.
    const bool is_forced = options_.recreate_policy(service) == RecreatePolicy::kAlways;
    request.spec.task.force_update =
        int_at(current.spec, {"TaskTemplate", "ForceUpdate"}) + (is_forced ? 1 : 0);
    // A spec that differs only in notation would also make the swarm replace the tasks.
    preserve_notation(with_network_names(current.spec, network_names_), request);
  }

  void add_dependencies(const std::string& service, StackStep& step) const {
    for (const Dependency& dependency : dependencies_of(*project_.find_service(service))) {
      if (!project_.find_service(dependency.service)) continue;
      step.declared.push_back({.service = scoped_name(project_.name, dependency.service),
                               .must_complete = dependency.condition == Condition::kCompleted,
                               .is_optional = !dependency.is_required,
                               .is_order_only = dependency.condition == Condition::kStarted});
      if (options_.wait_for_dependencies && !step.declared.back().is_order_only)
        step.dependencies.push_back(step.declared.back());
    }
  }

  Result<> add_service(const std::string& service) {
    StackStep step{.name = scoped_name(project_.name, service)};
    step.current = find_stack_object(snapshot_.services, step.name);
    if (step.current && options_.recreate_policy(service) == RecreatePolicy::kNever) {
      out_.kept.push_back(step.name);
      return {};
    }

    TRY(ServiceRequest request,
        make_stack_service_request(project_, project_.name, service, service_image(project_, service), ids_));
    for (const auto& [label, value] : device_labels_[service]) request.spec.labels[label] = value;
    if (step.current) preserve_current_settings(service, *step.current, request);
    if (const auto pinned = snapshot_.images.find(service); pinned != snapshot_.images.end()) {
      const PinnedImage& image = pinned->second;
      request.spec.task.container.image = image.reference;
      request.spec.labels[kStackImageLabel] = image.name;
      if (!image.platforms.empty()) request.spec.task.placement.platforms = image.platforms;
      step.registry_auth = image.registry_auth;
    }
    step.spec = request.body();
    add_dependencies(service, step);
    out_.steps.push_back(std::move(step));
    return {};
  }

  const Project& project_;
  const StepOptions& options_;
  const StackSnapshot& snapshot_;
  StackIds ids_;
  std::map<std::string, ServiceLabels> device_labels_;  // by service
  std::map<std::string, std::string> network_names_;    // by ID
  std::set<std::string> declared_networks_;             // Several keys may have one name.
  ProjectSteps out_;
};

}  // namespace

std::vector<std::string> StepOptions::selected_services(const Project& project) const {
  return services.empty() ? dependency_order(project.section("services")) : services;
}

RecreatePolicy StepOptions::recreate_policy(const std::string& service) const {
  const auto policy = recreate.find(service);
  return policy == recreate.end() ? RecreatePolicy::kIfChanged : policy->second;
}

std::string_view kind_name(StepKind kind) {
  constexpr std::string_view kNames[] = {"service", "network", "secret", "config"};
  return kNames[static_cast<size_t>(kind)];
}

std::string StackStep::describe() const {
  const bool shows_id = kind == StepKind::kService && current && !is_removal();
  return fmt::format("{} {} {}{}",
                     is_removal() ? "Removing"
                     : current    ? "Updating"
                                  : "Creating",
                     kind_name(kind), name, shows_id ? " (id: " + current->id + ")" : "");
}

std::string StackStep::describe_skip(const std::string& reason) const {
  return fmt::format("Skipping {} {}, which no service mounts: {}", kind_name(kind), name, reason);
}

JsonObject StackStep::versioned_spec() const {
  JsonObject versioned = spec.as_object();
  if (current && stack_of(current->labels) == string_at(spec, {"Labels", kStackLabel}))
    versioned["Labels"].as_object().emplace(kVersionsLabel, "5");
  return versioned;
}

Result<ProjectSteps> make_stack_steps(const Project& project, const StepOptions& options,
                                      const StackSnapshot& snapshot) {
  return StackStepBuilder(project, options, snapshot).build();
}

JsonArray encode_steps(const StackSteps& steps) {
  JsonArray list;
  for (const StackStep& step : steps)
    list.push_back(JsonObject{{"Kind", kind_name(step.kind)},
                              {"ID", step.current ? step.current->id : ""},
                              {"Spec", step.spec},
                              {"RegistryAuth", step.registry_auth},
                              {"DependsOn", to_json(step.dependencies)},
                              {"Declared", to_json(step.declared)},
                              {"Optional", step.is_optional},
                              {"MayGoFirst", step.is_removal() && step.goes_first}});
  return list;
}

bool fits_one_request(const StackSteps& steps) {
  constexpr size_t kOtherMembersBytes = 64 << 10;
  return steps.size() <= kMaxDeploymentSteps &&
         dump(encode_steps(steps)).size() + kOtherMembersBytes <= kMaxDeploymentBytes;
}

}  // namespace panal::compose
