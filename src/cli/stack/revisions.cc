#include "cli/stack/revisions.h"

#include <fmt/core.h>

#include "base/terminal_text.h"
#include "cli/compose/swarm/interrupts.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/rollback.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/stack/projects.h"
#include "cli/stack/wait.h"
#include "client/git_sources.h"
#include "client/stacks.h"

namespace panal::cli {

void print_plan(const compose::Plan& plan) {
  for (const std::string& line : compose::format_plan(plan)) print_escaped_line(line);
}

// ---- stack history

static std::string describe_cause(const client::RevisionInfo& revision) {
  if (revision.cause != name_of(RevisionCause::kRollback)) return revision.cause;
  return revision.restored == 0 ? "rollback" : fmt::format("rollback to {}", revision.restored);
}

static void print_last_deployment(const client::StackHistoryInfo& history, const StackDeployment& last) {
  if (last.is_active())
    return print_escaped_line(last.is_atomic() ? "A deployment is in progress. It is undone if it fails."
                                               : "A deployment is in progress.");
  // One whose client has written the services has made one revision, and its rollback another.
  const uint64_t last_revision = last.base_revision + (last.has_plan()                              ? 0
                                                       : last.state == DeploymentState::kRolledBack ? 2
                                                                                                    : 1);
  const bool is_latest = history.revisions.empty() || history.revisions.back().number <= last_revision ||
                         history.revisions.back().deployment == last.id;
  if (!is_latest || last.failure.message.empty()) return;
  print_escaped_line("The last deployment has failed: " + last.failure.message);
  for (const std::string& line : compose::format_failure_output(last.failure)) print_escaped_line(line);
  if (!last.undo_error.empty()) print_escaped_line("Its undo has failed: " + last.undo_error);
}

Result<int> list_revisions(Session& session) {
  const std::string& stack = session.args.positional[0];
  TRY(const client::StackHistoryInfo history, client::StackApi(session.client, stack).history());
  const std::vector<GitDeployment> from_git =
      client::GitApi(session.client).projects_by_name()[stack].deployments;
  std::vector<JsonObject> rows;
  for (const client::RevisionInfo& revision : history.revisions) {
    std::vector<std::string> states, changed;
    if (&revision == &history.revisions.back())
      states.emplace_back(revision.service_count == 0 ? "removed" : "current");
    if (revision.number == history.previous) states.emplace_back("previous");
    if (revision.has_failed) states.emplace_back("failed");
    for (const std::string& name : revision.changed)
      changed.push_back(name.starts_with(stack + "_") ? name.substr(stack.size() + 1) : name);
    rows.push_back({{"Cause", describe_cause(revision)},
                    {"Changed", join(changed, ", ")},
                    {"CreatedAt", format_go_time(revision.time)},
                    {"CreatedSince", format_time_since(revision.time) + " ago"},
                    {"Revision", std::to_string(revision.number)},
                    {"State", join(states, ", ")},
                    {"User", revision.user}});
    if (from_git.empty()) continue;
    const auto git = std::ranges::find(from_git, revision.deployment, &GitDeployment::id);
    const bool is_commit = git != from_git.end() && revision.cause == name_of(RevisionCause::kDeploy);
    rows.back()["Commit"] = is_commit ? short_commit(git->commit) : "";
    rows.back()["Files"] = is_commit ? join(git->files, ", ") : "";
  }
  ListSpec list_spec{.go_type = "*stack.revisionContext",
                     .columns = {{"REVISION", "Revision"},
                                 {"CREATED", "CreatedSince"},
                                 {"USER", "User"},
                                 {"CAUSE", "Cause"},
                                 {"STATE", "State"},
                                 {"CHANGED", "Changed"}},
                     .extra_columns = {{"CREATED AT", "CreatedAt"}},
                     .quiet_field = "Revision"};
  if (!from_git.empty())
    list_spec.columns.insert(list_spec.columns.end(), {{"COMMIT", "Commit"}, {"FILES", "Files"}});
  TRYV(print_list(session, list_spec, rows));

  if (session.args.has("format") || session.args.get_bool("quiet")) return 0;
  TRY(const auto deployments, client::StackApi(session.client, stack).deployments());
  const auto last = deployments && !deployments->empty() ? deployments->back() : history.atomic;
  if (last) print_last_deployment(history, *last);
  return 0;
}

// ---- stack diff

Result<int> diff_stack(Session& session) {
  const std::vector<std::string>& words = session.args.positional;
  const client::StackApi stack(session.client, words[0]);
  TRY(const client::StackHistoryInfo history, stack.history());
  if (words.size() == 1 && history.revisions.size() < 2)
    return fail(Code::kConflict, "stack " + words[0] + " has no earlier revision");
  const uint64_t latest = history.revisions.empty() ? 0 : history.revisions.back().number;
  const std::string from = words.size() > 1 ? words[1] : std::to_string(latest - 1);
  const std::string to = words.size() > 2 ? words[2] : std::to_string(latest);
  TRY(compose::Plan plan, compose::diff_revisions(stack, from, to));
  add_fields_at_home({session.client, words[0]}, from, to, plan);
  print_escaped_line(compose::changes_nothing(plan)
                         ? fmt::format("The revisions {} and {} are equal.", from, to)
                         : fmt::format("From revision {} to {}:", from, to));
  print_plan(plan);
  return 0;
}

// ---- stack rollback

static void print_rollback(const std::string& stack, const std::vector<NetworkUser>& network_users,
                           std::string_view verb, const client::StackApi::Rollback& rollback) {
  const compose::Plan plan = compose::read_rollback(rollback);
  if (plan.empty()) {
    print_escaped_line(fmt::format("The stack {} already equals revision {}.", stack, rollback.revision));
  } else {
    print_escaped_line(fmt::format("The stack {} {} to revision {}:", stack, verb, rollback.revision));
    print_plan(plan);
    print_escaped_line(
        "A rollback runs no job or one-time command, and does not touch volume data, which keeps what the "
        "later revisions have written.");
    std::fflush(stdout);
    for (const std::string& warning : rollback.warnings)
      print_stack_warning(escape_control_characters(warning));
    warn_about_network_users(network_users, plan);
  }
}

Result<int> roll_back_stack(Session& session) {
  const Args& args = session.args;
  const std::string& stack = args.positional[0];
  const std::string revision = args.positional.size() > 1 ? args.positional[1] : "";
  TRY(compose::DeployOptions options, stack_wait_options(args));
  // The rollback begins to replace containers as soon as it is accepted.
  const std::vector<NetworkUser> network_users = list_network_users(session.client, stack);
  if (args.get_bool("dry-run")) {
    TRY(const auto rollback,
        client::StackApi(session.client, stack).roll_back({revision}, client::StackApi::Mode::kDryRun));
    print_rollback(stack, network_users, "would return", rollback);
    return 0;
  }
  if (!args.get_bool("detach")) options.wait = compose::WaitMode::kStack;
  return compose::run_interruptibly(stack, options, [&](const compose::DeployOptions& interruptible) {
    return compose::roll_back_stack(session.client, stack, revision, interruptible,
                                    std::bind_front(print_rollback, stack, network_users, "returns"));
  });
}

}  // namespace panal::cli
