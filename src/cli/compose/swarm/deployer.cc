#include "cli/compose/swarm/deployer.h"

#include <algorithm>
#include <random>

#include "base/text.h"
#include "cli/compose/operations/containers.h"
#include "cli/compose/swarm/atomic.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_images.h"
#include "cli/compose/swarm/service_wait.h"
#include "cli/service/progress.h"
#include "client/networks.h"
#include "client/swarm.h"
#include "compose/dependencies.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/requests.h"
#include "compose/stack/devices.h"
#include "compose/stack/diff.h"
#include "compose/stack/host_ips.h"
#include "compose/stack/stack.h"

namespace panal::compose {

namespace {

using IdsByName = std::map<std::string, std::string>;

// Deploys the `secrets` or the `configs` section, which differ only in their name and their API.
class SecretSection {
 public:
  SecretSection(client::SecretApi api, std::string kind, const Project& project, const DeployOptions& options)
      : api_(std::move(api)),
        kind_(std::move(kind)),
        section_(kind_ + "s"),
        project_(project),
        options_(options) {}

  Result<IdsByName> deploy() const {
    IdsByName ids;
    if (project_.section(section_).entries.empty()) return ids;
    TRY(const std::vector<client::SecretInfo> existing, api_.list());
    for (const YamlEntry& entry : project_.section(section_).entries) {
      const std::string name = entry.value.text_of("name");
      const auto current = std::ranges::find(existing, name, &client::SecretInfo::name);
      const auto id = ensure(entry, current == existing.end() ? nullptr : &*current);
      if (id)
        ids[name] = *id;
      else if (is_mounted(entry.key))
        return fail(id.error());
      else
        options_.warn("Skipping " + section_ + "." + entry.key +
                      ", which no service mounts: " + id.error().message);
    }
    if (existing.empty()) return ids;

    // New content gets a new ID, and the old ID now refers to the previous version.
    TRY(const std::vector<client::SecretInfo> updated, api_.list());
    for (const client::SecretInfo& object : updated)
      if (const auto id = ids.find(object.name); id != ids.end()) id->second = object.id;
    return ids;
  }

 private:
  // Creates or updates one secret or config, or only checks that an external one exists. After an update, the
  // returned ID is still the one from before it.
  Result<std::string> ensure(const YamlEntry& entry, const client::SecretInfo* current) const {
    const std::string name = entry.value.text_of("name");
    if (is_enabled(entry.value, "external")) {
      if (current) return current->id;
      return fail(Code::kNotFound,
                  kind_ + " \"" + name + "\" is declared as external, but could not be found");
    }
    TRY(const std::string content, read_content(entry));
    const JsonObject spec = make_stack_file_request(project_, project_.name, section_, entry.key, content);
    if (!current) {
      TRY(std::string id, api_.create(spec));
      options_.report("Creating " + kind_ + " " + name);
      return id;
    }
    const auto updated = update(*current, spec);
    if (updated) return current->id;
    return fail(updated.error().code,
                name + ": " + updated.error().message +
                    "; to deploy different content, give it a new name in the Compose file");
  }

  // The daemon rejects new content without the label `panal.versions`. It never returns a secret's content,
  // so only that rejection shows a change. An object of this stack then gets the label, and keeps it for
  // rollbacks. Any other object may have users that do not expect a change.
  Result<> update(const client::SecretInfo& current, JsonObject spec) const {
    const auto stack = current.labels.find(kStackLabel);
    if (stack == current.labels.end() || stack->second != project_.name) return api_.update(current, spec);
    JsonObject& labels = spec["Labels"].as_object();
    if (const auto versions = current.labels.find(kVersionsLabel); versions != current.labels.end())
      labels.emplace(kVersionsLabel, versions->second);
    Result<> updated = api_.update(current, spec);
    if (updated || updated.error().code != Code::kInvalid || labels.contains(kVersionsLabel)) return updated;
    labels[kVersionsLabel] = "5";
    TRYV(api_.update(current, spec));
    options_.report("Updating " + kind_ + " " + current.name);
    return {};
  }

  Result<std::string> read_content(const YamlEntry& entry) const {
    if (const YamlNode* file = entry.value.find("file")) return options_.read(file->text);
    const YamlNode* variable = entry.value.find("environment");
    if (!variable) return entry.value.text_of("content");
    const auto value = project_.variables.find(variable->text);
    if (value != project_.variables.end()) return value->second;
    return fail(Code::kInvalid,
                section_ + "." + entry.key + ": environment variable " + variable->text + " is not set");
  }

  bool is_mounted(const std::string& key) const {
    const auto refers_to_key = [&](const YamlNode& reference) { return reference.text_of("source") == key; };
    return std::ranges::any_of(project_.section("services").entries, [&](const YamlEntry& service) {
      const YamlNode* references = service.value.find(section_);
      return references && std::ranges::any_of(references->items, refers_to_key);
    });
  }

  const client::SecretApi api_;
  const std::string kind_;  // "secret" or "config"
  const std::string section_;
  const Project& project_;
  const DeployOptions& options_;
};

// Creates and updates the secrets and configs of a stack, and returns their IDs. A failure is only a warning
// if no service mounts the secret or config.
Result<StackIds> ensure_secrets_and_configs(const Context& ctx, const Project& project,
                                            const DeployOptions& options) {
  StackIds ids;
  TRY(ids.secrets, SecretSection(ctx.client.secrets(), "secret", project, options).deploy());
  TRY(ids.configs, SecretSection(ctx.client.configs(), "config", project, options).deploy());
  return ids;
}

constexpr int kMaxUpdateAttempts = 5;

using ServicesByName = std::map<std::string, client::ServiceInfo>;

class StackDeployer {
 public:
  StackDeployer(const Context& ctx, const Project& project, const DeployOptions& options)
      : ctx_(ctx),
        project_(project),
        options_(options),
        images_(ctx, project, options),
        atomic_failures_(ctx.client, project.name) {}

  // An atomic deployment takes no requests once it has ended, so `follow_up` sends another ID than `id`.
  Result<> run(const std::string& id, const client::Client& follow_up) {
    TRYV(check_deployable());
    TRYV(choose_device_labels());
    const std::vector<std::string> services =
        options_.services.empty() ? dependency_order(project_.section("services")) : options_.services;
    if (options_.atomic != Atomic::kNo) {
      // The leader gives up on a client that is silent for as long as a build may take.
      for (const std::string& service : services) TRYV(images_.prepare(service));
      AtomicSteps steps{.send = [&] { return send(services); }};
      TRY(const ServicesByName obsolete, list_obsolete_services());
      for (const auto& [name, service] : obsolete)
        if (!is_pruned_first(name)) steps.pruned_last[name] = service.id;
      return deploy_atomically(follow_up, project_.name, id, options_, steps, atomic_failures_);
    }
    TRYV(send(services));
    if (!options_.wait || ctx_.dry_run) return {};
    return wait_for(services, options_.wait_for_ports ? cli::WaitGoal::kServing : cli::WaitGoal::kStable);
  }

 private:
  Result<> send(const std::vector<std::string>& services) {
    TRYV(prune());
    for (const YamlEntry& network : project_.section("networks").entries) TRYV(ensure_network(network));
    TRY(ids_, ensure_secrets_and_configs(ctx_, project_, options_));

    TRY(const ServicesByName existing, list_services());
    for (const std::string& service : services) {
      TRYV(wait_for_dependencies(service));
      const auto current = existing.find(scoped_name(project_.name, service));
      TRYV(ensure_service(service, current == existing.end() ? nullptr : &current->second));
    }
    return {};
  }

  // Fails unless the daemon is a manager and a swarm can run the file. It warns about the options that the
  // deployment ignores.
  Result<> check_deployable() const {
    TRY(const client::LocalNodeInfo node, ctx_.client.swarm().local_node());
    if (!node.is_manager)
      return fail(Code::kUnavailable,
                  "this node is not a swarm manager. Use \"swarm init\" or \"swarm join\" to connect this "
                  "node to swarm and try again");
    const std::vector<std::string> rejected = rejected_stack_fields(project_);
    if (!rejected.empty())
      return fail(
          Code::kUnsupported,
          "the Compose file uses options that swarm services do not support:\n  " + join(rejected, "\n  "));
    if (has_host_ips(project_)) TRYV(client::check_loopback_ports_supported(ctx_.client));
    const std::vector<std::string> ignored = ignored_stack_fields(project_);
    if (!ignored.empty())
      options_.warn("Ignoring options that do not apply to swarm services: " + join(ignored, ", "));
    for (const std::string& warning : unsupported_stack_field_warnings(project_)) options_.warn(warning);
    return {};
  }

  // Docker's service spec has no fields for devices, so Panal stores them in labels. This computes them from
  // the devices that the nodes offer. It runs before anything is created, because it may reject the file.
  Result<> choose_device_labels() {
    const auto& services = project_.section("services").entries;
    if (std::ranges::none_of(services, has_device_fields, &YamlEntry::value)) return {};
    TRY(const std::vector<DeviceOffer> nodes, client::list_device_offers(ctx_.client));
    TRY(const ServicesByName existing, list_services());
    for (const YamlEntry& service : services) {
      const auto current = existing.find(scoped_name(project_.name, service.key));
      TRY(DevicePlan plan, plan_devices(project_, service.key, nodes,
                                        current == existing.end() ? nullptr : &current->second.labels));
      for (const std::string& warning : plan.warnings) options_.warn(warning);
      if (!plan.labels.empty()) device_labels_[service.key] = std::move(plan.labels);
    }
    return device_labels_.empty() ? Result<>{} : client::check_service_devices_supported(ctx_.client);
  }

  Result<ServicesByName> list_services() const {
    TRY(const auto services, ctx_.client.services().list(stack_filter(project_.name)));
    ServicesByName out;
    for (const client::ServiceInfo& service : services) out[service.name] = service;
    return out;
  }

  // Returns the services to prune: those of the stack that the file no longer defines.
  Result<ServicesByName> list_obsolete_services() const {
    if (!options_.prune) return ServicesByName{};
    TRY(ServicesByName obsolete, list_services());
    for (const YamlEntry& service : project_.section("services").entries)
      obsolete.erase(scoped_name(project_.name, service.key));
    if (!options_.prune_disabled) {
      for (const YamlEntry& service : project_.disabled_services.entries)
        obsolete.erase(scoped_name(project_.name, service.key));
    }
    return obsolete;
  }

  bool is_pruned_first(const std::string& name) const {
    return !options_.pruned_first || options_.pruned_first->contains(name);
  }

  // This comes first, so that a renamed service can take over the ports of the old one.
  Result<> prune() const {
    TRY(const ServicesByName obsolete, list_obsolete_services());
    for (const auto& [name, service] : obsolete) {
      if (!is_pruned_first(name)) continue;
      TRYV(ignore_not_found(ctx_.client.services().remove(service.id)));
      options_.report("Removing service " + name);
    }
    return {};
  }

  Result<> ensure_network(const YamlEntry& network) {
    const std::string name = network.value.text_of("name");
    if (is_predefined_network(name)) return {};
    const auto existing = ctx_.client.networks().inspect(name, {.swarm_scope_only = true});
    if (existing) {
      // An existing network is never updated. Its ID is kept because current service specs refer to it.
      network_names_[existing->id] = name;
      return {};
    }
    if (existing.error().code != Code::kNotFound) return fail(existing.error());
    if (is_enabled(network.value, "external"))
      return fail(Code::kNotFound,
                  "network \"" + name + "\" is declared as external, but could not be found");
    TRY(const JsonObject request, make_stack_network_request(project_, project_.name, network.key));
    if (auto created = ctx_.client.networks().create(request); !created) {
      created.error().message += local_project_hint(name);
      return fail(created.error());
    }
    options_.report("Creating network " + name);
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

  // Creates the service, or updates it unless its policy is kNever. `current` is null if the service does not
  // exist yet.
  Result<> ensure_service(const std::string& service, const client::ServiceInfo* current) {
    if (current && recreate_policy(service) == RecreatePolicy::kNever) return {};
    if (options_.atomic == Atomic::kNo) TRYV(images_.prepare(service));
    TRY(ServiceRequest request,
        make_stack_service_request(project_, project_.name, service, service_image(project_, service), ids_));
    for (const auto& [label, value] : device_labels_[service]) request.spec.labels[label] = value;
    TRY(const client::WriteResult response,
        current ? update_service(service, *current, request) : create_service(std::move(request)));
    const std::string name = scoped_name(project_.name, service);
    options_.report(current ? "Updating service " + name + " (id: " + current->id + ")"
                            : "Creating service " + name);
    for (const std::string& warning : response.warnings) options_.warn(warning);
    return {};
  }

  Result<client::WriteResult> create_service(ServiceRequest request) const {
    images_.resolve(request.spec, /*current=*/nullptr);
    return ctx_.client.services().create(request.body(), images_.credentials_for(request.spec.task));
  }

  // Retries on a version conflict. The swarm changes a service during a rollout, such as the one that a new
  // secret has just started.
  Result<client::WriteResult> update_service(const std::string& service, client::ServiceInfo current,
                                             const ServiceRequest& desired) const {
    for (int attempt = 1;; ++attempt) {
      ServiceRequest request = desired;
      preserve_current_settings(service, current, request);
      images_.resolve(request.spec, &current);
      auto updated = ctx_.client.services().update(current, request.body(),
                                                   {.auth = images_.credentials_for(request.spec.task)});
      if (updated || attempt == kMaxUpdateAttempts) return updated;
      auto latest = ctx_.client.services().inspect(current.id);
      // An unchanged version means that the error was not a conflict.
      if (!latest || latest->version == current.version) return updated;
      current = std::move(*latest);
    }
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

  Result<> wait_for(const std::vector<std::string>& services, cli::WaitGoal goal) {
    const bool is_atomic = options_.atomic != Atomic::kNo;
    const bool is_final = goal == cli::WaitGoal::kServing || goal == cli::WaitGoal::kStable;
    StackWaitOptions wait{.policy = {.rules = cli::WaitRules::kCompose, .goal = goal},
                          .shows_progress = options_.shows_progress && is_final,
                          .timeout = std::chrono::seconds(options_.wait_timeout_seconds),
                          .warn = options_.warn};
    if (!is_atomic) wait.report_failure = options_.report_failure;
    wait.on_poll = [&]() -> Result<> {
      if (is_atomic) atomic_failures_.poll();
      if (options_.is_cancelled()) return fail(Code::kCancelled, "interrupted while waiting for services");
      return {};
    };
    std::vector<std::string> names;
    names.reserve(services.size());
    for (const std::string& service : services) names.push_back(scoped_name(project_.name, service));
    TRY(const std::vector<Error> errors, wait_for_services(ctx_.client, project_.name, names, wait));
    if (errors.empty()) return {};
    return fail(errors.front());
  }

  Result<> wait_for_dependency(const Dependency& dependency) {
    if (dependency.condition != Condition::kCompleted)
      return wait_for({dependency.service}, cli::WaitGoal::kRunning);
    TRY(const client::ServiceInfo service,
        ctx_.client.services().inspect(scoped_name(project_.name, dependency.service)));
    if (!service.is_job() && service.typed_spec.task.restart.condition == RestartCondition::kAny)
      return fail(
          Code::kInvalid,
          "service \"" + dependency.service +
              "\" cannot complete, because a swarm restarts its tasks; set deploy.mode: replicated-job");
    return wait_for({dependency.service}, cli::WaitGoal::kExited);
  }

  Result<> wait_for_dependencies(const std::string& service) {
    if (ctx_.dry_run || !options_.wait_for_dependencies) return {};
    for (const Dependency& dependency : dependencies_of(*project_.find_service(service))) {
      // The condition "started" needs no wait: services are deployed in dependency order.
      if (dependency.condition == Condition::kStarted || !project_.find_service(dependency.service)) continue;
      const auto met = wait_for_dependency(dependency);
      if (met) continue;
      if (dependency.is_required) return met;
      options_.warn("optional dependency \"" + dependency.service +
                    "\" failed to start: " + met.error().message);
    }
    return {};
  }

  const Context& ctx_;
  const Project& project_;
  const DeployOptions& options_;
  ServiceImages images_;
  AtomicFailures atomic_failures_;
  StackIds ids_;
  std::map<std::string, ServiceLabels> device_labels_;  // by service
  std::map<std::string, std::string> network_names_;    // by ID
};

// Has the form of the swarm's IDs.
std::string new_deployment_id() {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::random_device random;
  std::string id(25, '0');
  for (char& digit : id) digit = kDigits[random() % kDigits.size()];
  return id;
}

}  // namespace

Result<int> deploy_stack(const Context& ctx, const Project& project, const DeployOptions& options) {
  const std::string id = new_deployment_id();
  Context deployment = ctx;
  deployment.client = ctx.client.with_header(kDeploymentHeader, id);
  const auto deployed = StackDeployer(deployment, project, options)
                            .run(id, ctx.client.with_header(kDeploymentHeader, new_deployment_id()));
  if (deployed) return 0;
  if (!deployed.error().is(kUpdateRolledBack)) return fail(deployed.error());
  options.warn(deployed.error().message);
  return cli::kRolledBackExitCode;
}

}  // namespace panal::compose
