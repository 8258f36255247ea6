// Stacks: services, networks, secrets and configs with the same label.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/container/list.h"
#include "cli/format/values.h"
#include "cli/service/commands.h"
#include "cli/service/tasks.h"
#include "cli/stack/deploy.h"
#include "cli/stack/removal.h"

namespace panal::cli {

namespace {

constexpr std::string_view kLabel = "com.docker.stack.namespace";

constexpr Flag kFiles[] = {
    {"compose-file", 'c', Kind::kWords, "Compose file, or - for stdin; repeat to merge several"},
    {"env-file", 0, Kind::kList, "Read variables for interpolation from this file instead of .env"},
    {"profile", 0, Kind::kList, "Enable the services of this Compose profile"},
};
constexpr Flag kDeploy[] = {
    {"build", 0, Kind::kSwitch, "Build images before deploying, even if they already exist"},
    {"detach", 'd', Kind::kSwitch, "Return immediately instead of waiting for the tasks to run", "true"},
    {"prune", 0, Kind::kSwitch, "Remove services that are no longer in the Compose file"},
    {"quiet", 'q', Kind::kSwitch, "Hide the progress output"},
    {"resolve-image", 0, Kind::kText,
     "When to pin images to their current registry digests: always, changed or never", "always"},
    {"wait", 0, Kind::kSwitch,
     "Wait for the result, and exit with 0 on success, 1 on failure or 2 after an automatic rollback"},
    {"with-registry-auth", 0, Kind::kSwitch,
     "Send your registry credentials to the nodes so that they can pull private images"},
};
constexpr Flag kConfig[] = {
    {"skip-interpolation", 0, Kind::kSwitch, "Do not substitute variables such as ${NAME}"}};
constexpr Flag kFormat[] = {
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"}};
constexpr Flag kList[] = {
    {"filter", 'f', Kind::kFilter, "Filter the list (KEY=VALUE), such as name=app_web"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
};
constexpr Flag kTasks[] = {
    {"no-resolve", 0, Kind::kSwitch, "Show IDs instead of service and node names"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs and error messages instead of truncating them"},
};
constexpr Flag kRemove[] = {
    {"detach", 'd', Kind::kSwitch, "Return immediately instead of waiting for the tasks to stop", "true"}};

std::string label_of(const std::string& stack) { return std::string(kLabel) + "=" + stack; }

/// What of a kind belongs to a stack, by the filters that the user gave, too.
Result<Json> members(Session& s, const std::string& stack, const std::string& path) {
  Args args = s.args;
  args.add({"filter", 0, Kind::kFilter, ""}, "label=" + label_of(stack));
  return s.engine.get(path + (path.contains('?') ? "&" : "?") + "filters=" + filters_of(args));
}

Result<int> list_stacks(Session& s) {
  TRY(const Json services, s.engine.get("/services?filters=" + filter_query("label", kLabel)));
  std::map<std::string, int> counts;
  for (const auto& service : array_at(services, {})) ++counts[text_at(service, {"Spec", "Labels", kLabel})];
  std::vector<JsonObject> rows;
  for (const auto& [name, count] : counts)
    rows.push_back(
        {{"Name", name}, {"Namespace", ""}, {"Orchestrator", "Swarm"}, {"Services", std::to_string(count)}});
  sort_rows(rows);
  const ListForm form{.type = "*formatter.stackContext",
                      .columns = {{"NAME", "Name"}, {"SERVICES", "Services"}},
                      .quiet = "Name"};
  return print_list(s, form, rows);
}

Result<int> list_stack_services(Session& s) {
  const std::string stack = s.args.words[0];
  TRY(const Json services, members(s, stack, "/services?status=true"));
  if (array_at(services, {}).empty()) {
    complain("Nothing found in stack: " + stack);
    return 0;
  }
  return print_services(s, services);
}

Result<int> list_stack_tasks(Session& s) {
  const std::string stack = s.args.words[0];
  TRY(const Json tasks, members(s, stack, "/tasks"));
  if (array_at(tasks, {}).empty()) return fail(Code::kNotFound, "nothing found in stack: " + stack);
  const JsonArray& all = array_at(tasks, {});
  return print_tasks(s, {all.begin(), all.end()}, TaskIds::kShort);
}

Result<> wait_for_end(Session& s, const std::string& stack) {
  for (;; ::usleep(100'000)) {
    TRY(const Json tasks, s.engine.get("/tasks?filters=" + filter_query("label", label_of(stack))));
    const bool ended = std::ranges::all_of(array_at(tasks, {}), [](const Json& task) {
      const std::string state = text_at(task, {"Status", "State"});
      return state == "complete" || state == "shutdown" || state == "failed" || state == "rejected" ||
             state == "remove" || state == "orphaned";
    });
    if (ended) return {};
  }
}

Result<int> remove_stacks(Session& s) {
  std::vector<std::string> errors;
  for (const auto& stack : s.args.words) {
    auto done = remove_stack(s.engine, stack, compose::tell_line, complain);
    if (done && *done && !s.args.on("detach"))
      if (auto ended = wait_for_end(s, stack); !ended) done = fail(ended.error());
    if (!done) errors.push_back(done.error().message);
  }
  for (const auto& error : errors) complain(error);
  return errors.empty() ? 0 : 1;
}

}  // namespace

Table stack_commands() {
  static const Command kAll[] = {
      {"stack deploy",
       "stack up",
       "STACK",
       "Create or update a stack from Compose files",
       {kFiles, kDeploy},
       deploy_stack},
      {"stack config",
       "",
       "",
       "Print the merged configuration that \"stack deploy\" would use",
       {kFiles, kConfig},
       show_stack_config},
      {"stack ls", "stack list", "", "List stacks", {kFormat}, list_stacks},
      {"stack services", "", "STACK", "List the services of a stack", {kList}, list_stack_services},
      {"stack ps", "", "STACK", "List the tasks of a stack", {kList, kTasks}, list_stack_tasks},
      {"stack rm",
       "stack remove, stack down",
       "STACK [STACK...]",
       "Remove stacks with their services, networks, secrets and configs",
       {kRemove},
       remove_stacks},
  };
  return kAll;
}

}  // namespace panal::cli
