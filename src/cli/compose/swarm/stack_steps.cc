#include "cli/compose/swarm/stack_steps.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "cli/compose/operations/containers.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_images.h"
#include "client/networks.h"
#include "compose/dependencies.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/requests.h"
#include "compose/stack/devices.h"
#include "compose/stack/diff.h"
#include "compose/stack/host_ips.h"
#include "compose/stack/stack.h"
#include "model/stack_json.h"

namespace panal::compose {

namespace {

class StackStepBuilder {
 public:
  StackStepBuilder(const Context& ctx, const Project& project, const DeployOptions& options)
      : ctx_(ctx), project_(project), options_(options), images_(ctx, project, options) {}

  Result<StackSteps> build() && {
    TRY(const auto services, ctx_.client.services().list(stack_filter(project_.name)));
    for (const client::ServiceInfo& service : services) existing_[service.name] = service;
    TRYV(choose_device_labels());
    if (options_.prune) add_removals();
    for (const YamlEntry& network : project_.section("networks").entries) TRYV(add_network(network));
    TRYV(add_files(StepKind::kSecret, ctx_.client.secrets(), ids_.secrets));
    TRYV(add_files(StepKind::kConfig, ctx_.client.configs(), ids_.configs));
    for (const std::string& service : deployed_services(project_, options_)) TRYV(add_service(service));
    return std::move(steps_);
  }

 private:
  // Docker's service spec has no fields for devices, so Panal stores them in labels. This computes them from
  // the devices that the nodes offer.
  Result<> choose_device_labels() {
    const auto& services = project_.section("services").entries;
    if (std::ranges::none_of(services, has_device_fields, &YamlEntry::value)) return {};
    TRY(const std::vector<DeviceOffer> nodes, client::list_device_offers(ctx_.client));
    for (const YamlEntry& service : services) {
      const auto current = existing_.find(scoped_name(project_.name, service.key));
      TRY(DevicePlan plan, plan_devices(project_, service.key, nodes,
                                        current == existing_.end() ? nullptr : &current->second.labels));
      for (const std::string& warning : plan.warnings) options_.warn(warning);
      if (!plan.labels.empty()) device_labels_[service.key] = std::move(plan.labels);
    }
    return device_labels_.empty() ? Result<>{} : client::check_service_devices_supported(ctx_.client);
  }

  void add_removals() {
    auto obsolete = existing_;
    for (const YamlEntry& service : project_.section("services").entries)
      obsolete.erase(scoped_name(project_.name, service.key));
    if (!options_.prune_disabled)
      for (const YamlEntry& service : project_.disabled_services.entries)
        obsolete.erase(scoped_name(project_.name, service.key));
    for (const auto& [name, service] : obsolete)
      steps_.push_back({.name = name, .current = service, .goes_first = options_.atomic == Atomic::kNo});
  }

  // A user does not see an external object without its grant. A dry run goes on, so that it lists all
  // denials.
  Result<> report_missing(StepKind kind, const std::string& name) const {
    std::string message =
        fmt::format("{} \"{}\" is declared as external, but could not be found", kind_name(kind), name);
    const Json user = ctx_.client.get("/panal/whoami").value_or(nullptr);  // Docker has no users.
    if (kind != StepKind::kNetwork || string_at(user, {"Role"}) != "deploy")
      return fail(Code::kNotFound, message);
    message +=
        fmt::format("; if it exists, an admin can grant it with: panal user update --network-add {} {}", name,
                    string_at(user, {"Name"}));
    if (!ctx_.dry_run) return fail(Code::kNotFound, message);
    options_.warn(message);
    return {};
  }

  Result<> add_network(const YamlEntry& network) {
    const std::string name = network.value.text_of("name");
    if (is_predefined_network(name) || !declared_networks_.insert(name).second) return {};
    const bool is_external = is_enabled(network.value, "external");
    const auto existing = ctx_.client.networks().inspect_raw(name, {.swarm_scope_only = true});
    if (!existing && existing.error().code != Code::kNotFound) return fail(existing.error());
    if (!existing && is_external) return report_missing(StepKind::kNetwork, name);
    const auto request = make_stack_network_request(project_, project_.name, network.key);
    if (!existing) {
      if (!request) return fail(request.error());
      steps_.push_back(
          {.kind = StepKind::kNetwork, .name = name, .spec = *request, .hint = local_project_hint(name)});
      return {};
    }

    network_names_[string_at(*existing, {"Id"})] = name;
    if (is_external || !request) return {};
    if (const auto options = diff_network_options(*existing, *request); !options.empty())
      options_.warn(
          fmt::format("network {} already exists and cannot be changed, so these settings are ignored: {}. "
                      "To apply them, give the network a new name in the Compose file",
                      name, join(options, ", ")));
    return {};
  }

  // Returns a line for the error if a Compose project on this node has a network of that name.
  std::string local_project_hint(const std::string& network) const {
    const auto local = ctx_.client.networks().inspect(network);
    if (!local || label_value(local->labels, label::kProject) != project_.name) return "";
    return "\n" + project_.name + " is a Compose project on this node. First run 'panal compose -p " +
           project_.name +
           " down'. Its volumes stay on this node, and a service with one replica starts where they are.";
  }

  RecreatePolicy recreate_policy(const std::string& service) const {
    const auto policy = options_.recreate.find(service);
    return policy == options_.recreate.end() ? RecreatePolicy::kIfChanged : policy->second;
  }

  Result<std::string> read_content(const std::string& section, const YamlEntry& entry) const {
    if (const YamlNode* file = entry.value.find("file")) return options_.read(file->text);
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

  Result<> add_files(StepKind kind, const client::SecretApi& api, std::map<std::string, std::string>& ids) {
    const std::string section = fmt::format("{}s", kind_name(kind));
    if (project_.section(section).entries.empty()) return {};
    TRY(const std::vector<client::SecretInfo> existing, api.list());
    for (const YamlEntry& entry : project_.section(section).entries) {
      StackStep step{
          .kind = kind, .name = entry.value.text_of("name"), .is_optional = !is_mounted(section, entry.key)};
      if (const auto current = std::ranges::find(existing, step.name, &client::SecretInfo::name);
          current != existing.end())
        step.current = *current;
      ids[step.name] = step.current ? step.current->id : "planned";
      const Result<> added = add_file(section, entry, step);
      if (!added && !step.is_optional) return added;
      if (!added)
        options_.warn("Skipping " + section + "." + entry.key +
                      ", which no service mounts: " + added.error().message);
    }
    return {};
  }

  Result<> add_file(const std::string& section, const YamlEntry& entry, StackStep step) {
    if (is_enabled(entry.value, "external"))
      return step.current ? Result<>{} : report_missing(step.kind, step.name);
    TRY(const std::string content, read_content(section, entry));
    JsonObject spec = make_stack_file_request(project_, project_.name, section, entry.key, content);
    // An object keeps the label for rollbacks.
    if (step.current && stack_of(step.current->labels) == project_.name &&
        step.current->labels.contains(kVersionsLabel))
      spec["Labels"].as_object().emplace(kVersionsLabel, step.current->labels.at(kVersionsLabel));
    step.spec = std::move(spec);
    steps_.push_back(std::move(step));
    return {};
  }

  // Keeps the parts of the current spec that the file does not determine.
  void preserve_current_settings(const std::string& service, const client::ServiceInfo& current,
                                 ServiceRequest& request) const {
    // The ForceUpdate counter is carried over, because resetting it would replace the tasks of a service that
    // `service update --force` has updated. RecreatePolicy::kAlways increments it to replace them.
    const bool is_forced = recreate_policy(service) == RecreatePolicy::kAlways;
    request.spec.task.force_update = current.typed_spec.task.force_update + (is_forced ? 1 : 0);
    // A spec that differs only in notation would also make the swarm replace the tasks.
    preserve_notation(with_network_names(current.spec, network_names_), request);
    images_.preserve_digest(service, current, request.spec.task);
  }

  Result<> add_service(const std::string& service) {
    StackStep step{.name = scoped_name(project_.name, service)};
    const client::ServiceInfo* current = existing_.contains(step.name) ? &existing_.at(step.name) : nullptr;
    if (current && recreate_policy(service) == RecreatePolicy::kNever) return {};
    TRY(ServiceRequest request,
        make_stack_service_request(project_, project_.name, service, service_image(project_, service), ids_));
    for (const auto& [label, value] : device_labels_[service]) request.spec.labels[label] = value;
    if (current) {
      step.current = *current;
      preserve_current_settings(service, *current, request);
    }
    if (auto resolved = images_.resolve(request.spec, current); !resolved)
      return fail(wrap("service " + service, resolved.error()));
    step.spec = request.body();
    step.auth = images_.credentials_for(request.spec.task);
    // The condition "started" needs no wait, because of the order of the steps.
    for (const Dependency& dependency : dependencies_of(*project_.find_service(service)))
      if (options_.wait_for_dependencies && dependency.condition != Condition::kStarted &&
          project_.find_service(dependency.service))
        step.dependencies.push_back({scoped_name(project_.name, dependency.service),
                                     dependency.condition == Condition::kCompleted, !dependency.is_required});
    steps_.push_back(std::move(step));
    return {};
  }

  const Context& ctx_;
  const Project& project_;
  const DeployOptions& options_;
  const ServiceImages images_;
  std::map<std::string, client::ServiceInfo> existing_;  // by name
  StackIds ids_;
  std::map<std::string, ServiceLabels> device_labels_;  // by service
  std::map<std::string, std::string> network_names_;    // by ID
  std::set<std::string> declared_networks_;             // Several keys may have one name.
  StackSteps steps_;
};

}  // namespace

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

Result<> check_deployable(const Context& ctx, const Project& project, const DeployOptions& options) {
  TRY(const client::LocalNodeInfo node, ctx.client.swarm().local_node());
  if (!node.is_manager)
    return fail(Code::kUnavailable,
                "this node is not a swarm manager. Use \"swarm init\" or \"swarm join\" to connect this "
                "node to swarm and try again");
  const std::vector<std::string> rejected = rejected_stack_fields(project);
  if (!rejected.empty())
    return fail(Code::kUnsupported, "the Compose file uses options that swarm services do not support:\n  " +
                                        join(rejected, "\n  "));
  if (has_host_ips(project)) TRYV(client::check_loopback_ports_supported(ctx.client));
  const std::vector<std::string> ignored = ignored_stack_fields(project);
  if (!ignored.empty())
    options.warn("Ignoring options that do not apply to swarm services: " + join(ignored, ", "));
  for (const std::string& warning : unsupported_stack_field_warnings(project)) options.warn(warning);
  return {};
}

std::vector<std::string> deployed_services(const Project& project, const DeployOptions& options) {
  return options.services.empty() ? dependency_order(project.section("services")) : options.services;
}

Result<StackSteps> make_stack_steps(const Context& ctx, const Project& project,
                                    const DeployOptions& options) {
  return StackStepBuilder(ctx, project, options).build();
}

JsonObject make_deploy_request(const StackSteps& steps, Atomic atomic) {
  JsonArray list;
  for (const StackStep& step : steps)
    list.push_back(JsonObject{{"Kind", kind_name(step.kind)},
                              {"ID", step.current ? step.current->id : ""},
                              {"Spec", step.spec},
                              {"RegistryAuth", step.auth.empty() ? "" : step.auth.front().second},
                              {"DependsOn", to_json(step.dependencies)},
                              {"Optional", step.is_optional},
                              {"MayGoFirst", step.goes_first}});
  return {{"Steps", std::move(list)}, {"Atomic", atomic != Atomic::kNo}};
}

bool fits_one_request(const StackSteps& steps) {
  constexpr size_t kOtherMembersBytes = 1024;
  return steps.size() <= kMaxDeploymentSteps &&
         dump(make_deploy_request(steps, Atomic::kNo)).size() + kOtherMembersBytes <= kMaxDeploymentBytes;
}

}  // namespace panal::compose
