#include "cli/compose/swarm/preview.h"

#include <algorithm>

#include "client/networks.h"
#include "compose/stack/diff.h"

namespace panal::compose {

namespace {

constexpr const char* kUncheckedService = "not checked, because a network is rejected";
using Action = PlannedChange::Action;

constexpr size_t kMaxStandInLength = 63;  // as for any network of a swarm

// Drops the prefix that the daemon copies from SwarmKit's gRPC errors.
std::string plain_error(const Json& result) {
  const std::string message = string_at(result, {"Error"});
  constexpr std::string_view kMarker = " desc = ";
  return message.starts_with("rpc error: ") ? message.substr(message.find(kMarker) + kMarker.size())
                                            : message;
}

// Returns what the client can determine by itself.
PlannedChange describe_stack_step(const StackStep& step,
                                  const std::map<std::string, std::string>& network_names) {
  if (step.kind == StepKind::kService) {
    JsonObject change{{"Name", step.name}};
    if (!step.is_removal()) change["After"] = step.spec;
    // The swarm stores network IDs where the request has names.
    if (step.current) change["Before"] = with_network_names(step.current->spec, network_names);
    return read_service_change(change);
  }
  PlannedChange change{
      .action = Action::kCreate, .kind = std::string(kind_name(step.kind)), .name = step.name};
  if (!step.current) return change;
  // The API never returns the data of a secret, so only the daemon can detect a change.
  if (step.kind == StepKind::kConfig &&
      string_at(step.current->spec, {"Data"}) != string_at(step.spec, {"Data"})) {
    change.fields = {{.field = "content"}};
    if (string_at(step.versioned_spec(), {"Labels", kVersionsLabel}).empty())
      change.error = "only updates to Labels are allowed";
  } else if (step.current->labels != string_map_at(step.spec, {"Labels"})) {
    change.fields = {{.field = "labels"}};
  }
  change.action = change.fields.empty() ? Action::kKeep : Action::kUpdate;
  return change;
}

void apply_step_result(const Json& result, PlannedChange& change) {
  if (find_at(result, {"After"})) change = read_service_change(result);
  change.error = plain_error(result);
  change.goes_first = bool_at(result, {"First"});
  if (bool_at(result, {"NewContent"})) change.fields = {{.field = "content"}};
  if (change.action == Action::kKeep && !(change.error.empty() && change.fields.empty()))
    change.action = Action::kUpdate;
}

Result<JsonArray> try_stack_steps(const client::StackApi& api, StackSteps steps, const DeployOptions& options,
                                  Sender sender) {
  if (sender == Sender::kLeader) {
    JsonObject request{{"Steps", encode_steps(steps)}, {"Atomic", options.atomic != Atomic::kNo}};
    if (!options.project.is_null()) request["Project"] = options.project;
    TRY(auto accepted, api.deploy(request, client::StackApi::Mode::kDryRun));
    return std::move(accepted.results);
  }
  for (StackStep& step : steps)
    if (step.kind != StepKind::kService) step.spec = step.versioned_spec();
  return api.preview(encode_steps(steps));
}

// A service on a rejected network fails only because that is missing, which would hide the real error.
void mark_unchecked_services(const StackSteps& steps, JsonArray& results) {
  std::set<std::string> rejected;
  for (size_t i = 0; i < steps.size(); ++i) {
    if (!find_at(results[i], {"Error"})) continue;
    // retry_beside_project() handles the networks with a hint.
    if (steps[i].kind == StepKind::kNetwork && steps[i].hint.empty()) rejected.insert(steps[i].name);
    const auto is_rejected = [&](const Json& network) {
      return rejected.contains(string_at(network, {"Target"}));
    };
    if (std::ranges::any_of(array_at(steps[i].spec, {"TaskTemplate", "Networks"}), is_rejected))
      results[i].at("Error") = kUncheckedService;
  }
}

// A network that a Compose project still has is rejected, and so is each service on it. This tries the new
// services on networks with other names, so that their own faults show before the user takes the project
// down.
void retry_beside_project(const client::Client& client, const std::string& stack, StackSteps steps,
                          const DeployOptions& options, Sender sender, JsonArray& results) {
  std::map<std::string, std::string> stand_ins;
  for (StackStep& step : steps) {
    if (step.kind == StepKind::kNetwork && !step.hint.empty()) {
      // A user's networks must start with the stack's name, and a route finds one by the end of its name.
      std::string name = stack + "_" + step.name;
      if (name.size() > kMaxStandInLength) name.erase(stack.size() + 1, name.size() - kMaxStandInLength);
      step.name = stand_ins[step.name] = name;
      step.spec.as_object()["Name"] = step.name;
    } else if (step.kind == StepKind::kService && !step.current && !stand_ins.empty()) {
      step.spec = with_network_names(step.spec.as_object(), stand_ins);
    }
  }
  if (stand_ins.empty()) return;
  const auto retried = try_stack_steps({client, stack}, steps, options, sender);
  bool has_rejected_network = false;
  for (size_t i = 0; retried && i < steps.size(); ++i) {
    const Json& result = (*retried)[i];
    if (!steps[i].hint.empty() && find_at(result, {"Error"})) {
      results[i] = result;
      has_rejected_network = true;
    } else if (steps[i].kind == StepKind::kService && !steps[i].current) {
      results[i] = result;
      if (has_rejected_network && find_at(result, {"Error"})) results[i].at("Error") = kUncheckedService;
    }
  }
}

}  // namespace

Result<Plan> preview_steps(const client::Client& client, const std::string& stack, const StackSteps& steps,
                           const DeployOptions& options, Sender sender) {
  TRY(const auto networks, client.networks().list());
  std::map<std::string, std::string> network_names;
  for (const auto& network : networks) network_names[network.id] = network.name;
  Plan plan;
  for (const StackStep& step : steps) plan.push_back(describe_stack_step(step, network_names));

  auto results = try_stack_steps({client, stack}, steps, options, sender);
  if (!results && !results.error().is(client::kUnknownRoute)) return fail(results.error());
  if (!results) {
    options.warn(
        "The daemon cannot try the deployment, so restarts, rejections and new secrets are not shown");
    return plan;
  }
  retry_beside_project(client, stack, steps, options, sender, *results);
  mark_unchecked_services(steps, *results);
  for (size_t i = 0; i < steps.size(); ++i) {
    for (const std::string& warning : strings_at((*results)[i], {"Warnings"})) options.warn(warning);
    apply_step_result((*results)[i], plan[i]);
    if (!plan[i].error.empty()) plan[i].error += steps[i].hint;
  }
  // New content also updates the services that the file does not have.
  for (const Json& result : *results)
    for (const Json& service : array_at(result, {"Services"})) {
      const auto is_same = [name = string_at(service, {"Name"})](const PlannedChange& other) {
        return other.kind == "service" && other.name == name;
      };
      if (std::ranges::none_of(plan, is_same)) plan.push_back(read_service_change(service));
    }
  return plan;
}

Result<> check_nothing_is_rejected(const Plan& plan) {
  std::vector<std::string> rejections;
  for (const PlannedChange& change : plan)
    if (!change.error.empty())
      rejections.push_back("the " + change.kind + " " + change.name + ": " + change.error);
  if (rejections.empty()) return {};
  return fail(Code::kInvalid,
              "nothing was changed, because the swarm would reject " + join(rejections, "\nand "));
}

}  // namespace panal::compose
