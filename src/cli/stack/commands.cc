// Implements `panal stack`. A stack is the set of services, networks, secrets and configs that share a
// namespace label.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/terminal_text.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/compose/operations/containers.h"
#include "cli/compose/swarm/deployer.h"
#include "cli/compose/swarm/interrupts.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/polling.h"
#include "cli/compose/swarm/removal.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/filters.h"
#include "cli/service/commands.h"
#include "cli/service/list.h"
#include "cli/service/progress.h"
#include "cli/stack/data.h"
#include "cli/stack/export.h"
#include "cli/stack/projects.h"
#include "cli/stack/revisions.h"
#include "cli/stack/wait.h"
#include "client/git_sources.h"
#include "client/swarm.h"
#include "compose/print/print.h"
#include "compose/stack/stack.h"
#include "compose/stack/stack_file.h"

namespace panal::cli {

namespace {

// `stack deploy` and `stack config` load Compose files by the rules of `docker stack deploy`.
compose::LoadOptions stack_load_options(const Args& args) {
  compose::LoadOptions options = compose::default_load_options();
  options.files = args.get_list("compose-file");
  options.env_files = args.get_list("env-file");
  options.profiles = args.get_list("profile");
  options.dialect = compose::Dialect::kStack;
  return options;
}

Result<compose::DeployOptions> stack_deploy_options(const Args& args) {
  TRY(compose::DeployOptions options, stack_wait_options(args));
  if (args.has("timeout") && !args.get_bool("wait") && !args.get_bool("atomic"))
    return fail(Code::kInvalid, "--timeout requires --wait or --atomic");
  options.steps.prune = args.get_bool("prune");
  options.images = {.force_build = args.get_bool("build"), .quiet_build = args.get_bool("quiet")};
  options.send_credentials = args.get_bool("with-registry-auth");
  if (args.get_bool("wait")) options.wait = compose::WaitMode::kStack;
  const bool detaches = args.has("detach") && args.get_bool("detach") && !args.get_bool("wait");
  if (args.get_bool("atomic"))
    options.atomic = detaches ? compose::Atomic::kDetached : compose::Atomic::kAwaited;
  const std::string policy = args.get("resolve-image");
  if (policy == "always") return options;
  if (policy != "changed" && policy != "never")
    return fail(Code::kInvalid, "Invalid option " + policy + " for flag --resolve-image");
  if (options.images.force_build)
    return fail(
        Code::kInvalid,
        "--build requires --resolve-image always; otherwise, services would keep running the previous image");
  options.resolve_image =
      policy == "never" ? compose::ResolveImage::kNever : compose::ResolveImage::kIfChanged;
  return options;
}

// Exits with 1 if the swarm would reject a change, or could not run a task.
Result<int> preview_stack(const compose::Context& ctx, const compose::Project& project,
                          compose::DeployOptions options) {
  options.resolves_in_dry_run = true;
  TRY(const compose::Plan plan, compose::preview_deployment(ctx, project, options));
  print_plan(plan);
  for (const YamlEntry& service : project.section("services").entries)
    if (options.images.force_build && service.value.find("build"))
      print_escaped_line("A dry run builds nothing. The tasks of " + service.key +
                         " also restart if the build changes its image.");
  const auto rejected = std::ranges::count_if(plan, [](const auto& change) { return !change.error.empty(); });
  if (rejected > 0)
    return fail(Code::kInvalid, "the swarm would reject " + std::to_string(rejected) +
                                    " of these changes; nothing was changed");
  if (std::ranges::any_of(plan, [](const auto& change) { return !change.obstacle.empty(); }))
    return fail(Code::kInvalid, "some tasks could not run; nothing was changed");
  print_escaped_line(compose::changes_nothing(plan) ? "The deployment would change nothing."
                                                    : "This was a dry run, so nothing was changed.");
  return 0;
}

// Waits for each service of the file in turn, as the Docker CLI does. Returns the highest exit code.
Result<int> wait_as_docker_does(const Session& session, const compose::Project& project) {
  // To the daemon, a listing without the status marks the start of a deployment.
  TRY(const auto services, session.client.services().list_with_status(compose::stack_filter(project.name)));
  std::set<std::string> deployed;
  for (const YamlEntry& service : project.section("services").entries)
    deployed.insert(compose::scoped_name(project.name, service.key));
  int exit_code = 0;
  for (const client::ServiceInfo& service : services) {
    if (!deployed.contains(service.name)) continue;
    const auto result =
        wait_for_service(session.client, service.id, {.quiet = session.args.get_bool("quiet")});
    if (!result) print_error(service.name + ": " + result.error().message);
    exit_code = std::max(exit_code, result.value_or(1));
  }
  return exit_code;
}

Result<int> deploy_stack(Session& session) {
  const std::string& stack = session.args.positional[0];
  if (trim(stack).empty()) return fail(Code::kInvalid, "invalid stack name: \"" + stack + "\"");
  TRY(compose::DeployOptions options, stack_deploy_options(session.args));
  compose::LoadOptions load_options = stack_load_options(session.args);
  load_options.name = stack;
  TRY(const compose::Project project, compose::load_local_project(load_options, print_stack_warning));

  const compose::Context ctx{session.client, session.config, session.bin_dir, session.connection};
  const Args& args = session.args;
  if (args.get_bool("dry-run")) return preview_stack(ctx, project, options);
  TRY(const int code,
      compose::run_interruptibly(stack, options,
                                 std::bind_front(compose::deploy_stack, std::cref(ctx), std::cref(project))));
  // --detach is true by default.
  if (code != 0 || args.get_bool("detach") || args.get_bool("wait") || args.get_bool("atomic")) return code;
  return wait_as_docker_does(session, project);
}

Result<int> cancel_stack_deployment(Session& session) {
  const std::string& stack = session.args.positional[0];
  const client::StackApi api(session.client, stack);
  const compose::DeployOptions options{.warn = print_stack_warning, .report_undo = print_escaped_line};
  TRY(const std::string id, api.cancel(/*id=*/"", session.args.get_bool("force")));
  TRY(const auto deployment, compose::poll_deployment(api, id, options, &StackDeployment::is_open));
  if (deployment.failure.message.empty()) return fail(Code::kConflict, "the deployment had already ended");
  for (const std::string& warning : deployment.warnings) options.warn(escape_control_characters(warning));
  const auto outcome = compose::report_outcome(session.client, stack, deployment, {}, options);
  // The failure is what the user has asked for, unless an undo fails too.
  if (outcome) return 0;
  if (deployment.is_atomic()) return fail(outcome.error());
  print_escaped_line("The deployment has stopped. The services that it has written keep their new specs.");
  return 0;
}

Result<int> dismiss_stack_deployment(Session& session) {
  const std::string& stack = session.args.positional[0];
  TRYV(client::StackApi(session.client, stack).acknowledge(/*id=*/"", Acknowledgment::kDismissed));
  print_escaped_line(stack);
  return 0;
}

Result<int> show_stack_config(Session& session) {
  compose::LoadOptions options = stack_load_options(session.args);
  const bool skip_interpolation = session.args.get_bool("skip-interpolation");
  // The profile "*" enables the services of all profiles.
  if (skip_interpolation) options.profiles = {"*"};
  options.skip_interpolation = skip_interpolation;
  // The names of networks and volumes depend on the name under which the output is deployed.
  options.skip_normalization = true;
  options.keep_unused_resources = true;
  options.skip_consistency_check = skip_interpolation;
  TRY(const compose::Project project, compose::load_local_project(options, print_stack_warning));
  const auto interpolation =
      skip_interpolation ? compose::Interpolation::kSkipped : compose::Interpolation::kApplied;
  const std::string text = compose::to_yaml(compose::to_stack_file(
      compose::printable_model(project.model, compose::OutputFormat::kYaml, interpolation)));
  std::fwrite(text.data(), 1, text.size(), stdout);
  return 0;
}

constexpr Flag kFiles[] = {
    {"compose-file", 'c', FlagType::kCommaList, "Compose file, or - for stdin; repeat to merge several"},
    {"env-file", 0, FlagType::kStringList, "Read variables for interpolation from this file instead of .env"},
    {"profile", 0, FlagType::kStringList, "Enable the services of this Compose profile"},
};
constexpr Flag kDeploy[] = {
    {"atomic", 0, FlagType::kBool,
     "Roll the whole stack back if one service fails; waits for the result unless --detach is given"},
    {"build", 0, FlagType::kBool, "Build images before deploying, even if they already exist"},
    {"detach", 'd', FlagType::kBool, "Return immediately instead of waiting for the tasks to run", "true"},
    {"dry-run", 0, FlagType::kBool, "Show what would change, restart or be rejected, and change nothing"},
    {"prune", 0, FlagType::kBool, "Remove services that are no longer in the Compose file"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
    {"resolve-image", 0, FlagType::kString,
     "When to pin images to their current registry digests: always, changed or never", "always"},
    {"timeout", 0, FlagType::kDuration,
     "Fail the deployment if it has not succeeded within this time; needs --wait or --atomic"},
    {"wait", 0, FlagType::kBool,
     "Wait for the result, and exit with 0 on success, 1 on failure or 2 after an automatic rollback"},
    {"with-registry-auth", 0, FlagType::kBool,
     "Send your registry credentials to the nodes so that they can pull private images"},
};
constexpr Flag kConfig[] = {
    {"skip-interpolation", 0, FlagType::kBool, "Do not substitute variables such as ${NAME}"}};
constexpr Flag kFormat[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"}};
constexpr Flag kList[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the list (KEY=VALUE), such as name=app_web"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
};
constexpr Flag kQuietRevisions[] = {
    {"quiet", 'q', FlagType::kBool, "Print only the numbers of the revisions"}};
constexpr Flag kStackRollback[] = {
    {"abandon-data", 0, FlagType::kBool,
     "Roll a project back even if a service then starts without the data that it had"},
    {"data", 0, FlagType::kBool,
     "Also return the project's data to that of the revision, and set the current data aside"},
    {"detach", 'd', FlagType::kBool, "Return immediately instead of waiting for the tasks to run"},
    {"dry-run", 0, FlagType::kBool, "Check the rollback and show what would change, but change nothing"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
    {"timeout", 0, FlagType::kDuration, "Fail the rollback if it has not succeeded within this time"},
    {"yes", 'y', FlagType::kBool, "Accept the consequences that are printed, except for abandoning data"},
};
constexpr Flag kQuietData[] = {{"quiet", 'q', FlagType::kBool, "Print only IDs"}};
constexpr Flag kRemoveData[] = {{"force", 'f', FlagType::kBool, "Do not ask for confirmation"}};
constexpr Flag kStackCancel[] = {
    {"force", 'f', FlagType::kBool, "Roll back even if that interrupts a running job"}};
constexpr Flag kStackSource[] = {
    {"output", 'o', FlagType::kString, "Write the files into this directory instead of printing them"}};
constexpr Flag kRemove[] = {
    {"detach", 'd', FlagType::kBool, "Return immediately instead of waiting for the tasks to stop", "true"}};

// Selects the stack's objects that also match the user's --filter flags.
client::Filters stack_object_filter(const Args& args) {
  return parse_filter_flags(args).add("label", kStackLabel + "=" + args.positional[0]);
}

Result<int> list_stacks(Session& session) {
  TRY(const auto services, session.client.services().list(client::Filters().add("label", kStackLabel)));
  std::map<std::string, int> counts;
  for (const client::ServiceInfo& service : services)
    ++counts[compose::label_value(service.labels, kStackLabel)];
  TRY(const auto projects, client::list_projects(session.client));
  std::map<std::string, std::string> homes;
  for (const client::ProjectInfo& project : projects) {
    counts[project.name] = static_cast<int>(project.service_count);
    homes[project.name] = project.home->hostname;
  }
  const auto followed = client::GitApi(session.client).projects_by_name();
  std::vector<JsonObject> rows;
  rows.reserve(counts.size());
  for (const auto& [name, count] : counts) {
    // Namespace and Orchestrator are constants that keep templates for older Docker CLIs working.
    rows.push_back(
        {{"Name", name}, {"Namespace", ""}, {"Orchestrator", "Swarm"}, {"Services", std::to_string(count)}});
    if (!projects.empty()) rows.back()["Home"] = homes[name];
    if (followed.empty()) continue;
    const auto git = followed.find(name);
    rows.back()["Commit"] = git == followed.end() ? "" : short_commit(git->second.commit);
    rows.back()["Git"] = git == followed.end() ? "" : name_of(git->second.state);
  }
  sort_rows(rows);
  ListSpec format{.go_type = "*formatter.stackContext",
                  .columns = {{"NAME", "Name"}, {"SERVICES", "Services"}},
                  .quiet_field = "Name"};
  if (!projects.empty()) format.columns.push_back({"HOME", "Home"});
  if (!followed.empty()) format.columns.insert(format.columns.end(), {{"COMMIT", "Commit"}, {"GIT", "Git"}});
  return print_list(session, format, rows);
}

Result<int> list_stack_services(Session& session) {
  TRY(const auto services, session.client.services().list_with_status(stack_object_filter(session.args)));
  const bool has_home = print_home_hint(session);
  if (!services.empty()) return print_services(session, services);
  if (!has_home) print_error("Nothing found in stack: " + session.args.positional[0]);
  return 0;
}

Result<int> list_stack_tasks(Session& session) {
  TRY(const auto tasks, session.client.tasks().list(stack_object_filter(session.args)));
  if (print_home_hint(session) && tasks.empty()) return 0;
  if (tasks.empty()) return fail(Code::kNotFound, "nothing found in stack: " + session.args.positional[0]);
  return print_tasks(session, tasks, TaskIdFormat::kShort);
}

Result<> wait_for_tasks_to_stop(Session& session, const std::string& stack) {
  for (;; ::usleep(100'000)) {
    TRY(const auto tasks, session.client.tasks().list(compose::stack_filter(stack)));
    if (std::ranges::all_of(tasks, &client::TaskInfo::is_terminal)) return {};
  }
}

Result<int> remove_stacks(Session& session) {
  std::vector<std::string> errors;
  for (const auto& stack : session.args.positional) {
    auto result =
        remove_project({session.client, session.config, session.bin_dir, session.connection}, stack);
    // The result is false if the stack had nothing to remove.
    if (result && *result && !session.args.get_bool("detach"))
      if (auto stopped = wait_for_tasks_to_stop(session, stack); !stopped) result = fail(stopped.error());
    if (!result) errors.push_back(result.error().message);
  }
  for (const auto& error : errors) print_error(error);
  return errors.empty() ? 0 : 1;
}

}  // namespace

CommandTable stack_commands() {
  static const Command kAll[] = {
      {"stack deploy",
       "stack up",
       "STACK",
       "Create or update a stack from Compose files",
       {kFiles, kDeploy},
       deploy_stack},
      {"stack cancel",
       "",
       "STACK",
       "Stop the deployment in progress, and undo it if it is atomic",
       {kStackCancel},
       cancel_stack_deployment},
      {"stack dismiss",
       "",
       "STACK",
       "Stop reporting the last deployment of a stack as a problem",
       {},
       dismiss_stack_deployment},
      {"stack config",
       "",
       "",
       "Print the merged configuration that \"stack deploy\" would use",
       {kFiles, kConfig},
       show_stack_config},
      {"stack history",
       "",
       "STACK",
       "List the last revisions of a stack",
       {kFormat, kQuietRevisions},
       list_revisions},
      {"stack diff",
       "",
       "STACK [FROM] [TO]",
       "Show how two revisions differ, by default the last two",
       {},
       diff_stack},
      {"stack rollback",
       "",
       "STACK [REVISION]",
       "Return the services of a stack to an earlier revision",
       {kStackRollback},
       roll_back_stack},
      {"stack data ls",
       "stack data list",
       "[PROJECT]",
       "List checkpoints and data that was set aside",
       {kFormat, kQuietData},
       list_stack_data},
      {"stack data rm",
       "stack data remove",
       "PROJECT ID [ID...]",
       "Delete checkpoints or data that was set aside",
       {kRemoveData},
       remove_stack_data},
      {"stack export", "", "STACK", "Print a Compose file for a running stack", {}, export_stack},
      {"stack source",
       "",
       "STACK [REVISION]",
       "Print the Compose files of a project's revision as they were written",
       {kStackSource},
       print_stack_source},
      {"stack ls", "stack list", "", "List stacks", {kFormat}, list_stacks},
      {"stack services", "", "STACK", "List the services of a stack", {kList}, list_stack_services},
      {"stack ps", "", "STACK", "List the tasks of a stack", {kList, kTaskListFlags}, list_stack_tasks},
      {"stack rm",
       "stack remove, stack down",
       "STACK [STACK...]",
       "Remove stacks with their services, containers, networks, secrets and configs",
       {kRemove},
       remove_stacks},
  };
  return kAll;
}

}  // namespace panal::cli
