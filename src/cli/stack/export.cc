#include "cli/stack/export.h"

#include <algorithm>

#include "cli/compose/swarm/deployer.h"
#include "cli/compose/swarm/removal.h"
#include "client/stacks.h"
#include "client/swarm.h"
#include "compose/print/print.h"
#include "compose/stack/export.h"
#include "compose/stack/stack.h"

namespace panal::cli {

static Result<compose::DeployedStack> read_deployed_stack(const client::Client& client,
                                                          const std::string& name) {
  compose::DeployedStack stack{.name = name};
  TRY(const auto services, client.services().list_with_status(compose::stack_filter(name)));
  if (services.empty()) return fail(Code::kNotFound, "nothing found in stack: " + name);
  TRY(const Json networks, client.get("/networks"));
  stack.networks = array_at(networks, {});
  std::map<std::string, std::string> network_names;
  for (const Json& network : stack.networks)
    network_names[string_at(network, {"Id"})] = string_at(network, {"Name"});

  for (const client::ServiceInfo& service : services)
    stack.specs.push_back(compose::with_network_names(service.spec, network_names));
  std::ranges::sort(stack.specs, {}, [](const Json& spec) { return string_at(spec, {"Name"}); });
  for (const client::SecretApi& api : {client.secrets(), client.configs()}) {
    TRY(const auto objects, api.list());
    for (const client::SecretInfo& object : objects) stack.secret_names[object.id] = object.name;
  }

  const client::StackApi api(client, name);
  const auto history = api.history();
  // Docker keeps no revisions.
  if (!history && !client::is_refusal(history.error())) return fail(history.error());
  if (history && !history->revisions.empty()) {
    TRY(stack.dependencies, api.dependencies(std::to_string(history->revisions.back().number)));
  }
  return stack;
}

// Returns the changes that a deployment of the text would make.
static Result<compose::Plan> check_export(const compose::Context& ctx, const std::string& stack,
                                          const std::string& text) {
  compose::LoadOptions options{.files = {"-"}, .name = stack, .working_dir = "/"};
  options.environment["COMPOSE_DISABLE_ENV_FILE"] = "true";
  TRY(const compose::Project project, compose::load_stack(options, [&text](const std::string& path) {
        return path == "-" ? Result<std::string>(text) : fail(Code::kNotFound, path);
      }));
  const auto ignore = [](const std::string&) {};
  TRY(compose::Plan plan,
      compose::preview_deployment(ctx, project,
                                  {.steps = {.prune = true}, .warn = ignore, .warn_about_image = ignore}));
  return list_export_differences(std::move(plan));
}

compose::Plan list_export_differences(compose::Plan plan) {
  // Every deployment runs a job again, and the user may lack the rights for this one.
  std::erase_if(plan, [](const compose::PlannedChange& change) {
    using enum compose::PlannedChange::Action;
    return change.action == kKeep || (change.action == kUpdate && change.fields.empty());
  });
  for (compose::PlannedChange& change : plan) change.error.clear();
  return plan;
}

Result<std::string> export_stack_text(const compose::Context& ctx, const std::string& name) {
  // A daemon without this route has no users.
  if (string_at(ctx.client.get("/panal/whoami").value_or(nullptr), {"Role"}) == "read")
    return fail(Code::kForbidden,
                "an export needs the role deploy, because the role read sees no commands or values");
  TRY(const compose::DeployedStack stack, read_deployed_stack(ctx.client, name));
  return compose::to_yaml(
      compose::printable_model(compose::export_stack(stack), compose::OutputFormat::kYaml));
}

Result<StackExport> read_stack_export(const compose::Context& ctx, const std::string& name) {
  TRY(const std::string text, export_stack_text(ctx, name));
  return StackExport{.text = text, .changes = check_export(ctx, name, text)};
}

Result<int> export_stack(Session& session) {
  const compose::Context ctx{session.client, session.config, session.bin_dir, session.connection};
  TRY(const StackExport exported, read_stack_export(ctx, session.args.positional[0]));
  std::fwrite(exported.text.data(), 1, exported.text.size(), stdout);
  std::fflush(stdout);
  if (!exported.changes) {
    print_error("WARNING: the file was not checked against the stack: " + exported.changes.error().message);
  } else if (!exported.changes->empty()) {
    print_error("WARNING: a stack file cannot express everything, so \"stack deploy\" with this one would:");
    for (const std::string& line : compose::format_plan(*exported.changes)) print_error("  " + line);
  }
  return 0;
}

}  // namespace panal::cli
