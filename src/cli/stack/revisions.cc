#include "cli/stack/revisions.h"

#include <fmt/core.h>

#include "base/terminal_text.h"
#include "cli/compose/swarm/interrupts.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/rollback.h"
#include "cli/deploy/home_session.h"
#include "cli/deploy/report.h"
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
  if (!last.undo_error.empty()) print_escaped_line("Its undo is incomplete: " + last.undo_error);
  for (const std::string& warning : last.warnings) print_escaped_line("WARNING: " + warning);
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

static bool returns_data(const std::optional<project::Preparation>& at_home) {
  return at_home && std::ranges::count(at_home->data_changes, project::DataChange::Action::kReturn,
                                       &project::DataChange::action) > 0;
}

// The home's own plan says more than the swarm knows about its containers.
static void print_rollback(const std::string& stack, const std::optional<project::Preparation>& at_home,
                           std::string_view verb, const client::StackApi::Rollback& rollback) {
  compose::Plan plan = compose::read_rollback(rollback);
  std::erase_if(plan,
                [&](const compose::PlannedChange& change) { return at_home && change.kind == "container"; });
  std::vector<std::string> lines = at_home ? deploy::format_home_plan(*at_home) : std::vector<std::string>();
  std::ranges::move(compose::format_plan(plan), std::back_inserter(lines));
  const std::string subject = (at_home ? "The project " : "The stack ") + stack;
  const std::string advice =
      at_home && at_home->can_return_data ? " To return that revision's data too, add --data." : "";
  if (plan.empty() && lines.empty())
    return print_escaped_line(
        fmt::format("{} already equals revision {}.{}", subject, rollback.revision, advice));
  print_escaped_line(fmt::format("{} {} to revision {}:", subject, verb, rollback.revision));
  std::ranges::for_each(lines, print_escaped_line);
  print_escaped_line(returns_data(at_home) ? "A rollback runs no job or one-time command."
                                           : "A rollback runs no job or one-time command, and does not touch "
                                             "volume data, which keeps what the "
                                             "later revisions have written." +
                                                 advice);
  std::fflush(stdout);
  for (const auto& warnings : {rollback.warnings, at_home ? at_home->warnings : std::vector<std::string>()})
    for (const std::string& warning : warnings) print_stack_warning(escape_control_characters(warning));
}

// Returns the plan at home, once a person has agreed to it.
static Result<std::optional<project::Preparation>> agree_on_rollback(
    Session& session, const client::StackApi::Rollback& preview) {
  const std::string& stack = session.args.positional[0];
  const compose::Context ctx{session.client, session.config, session.bin_dir, session.connection};
  const bool is_dry_run = session.args.get_bool("dry-run");
  for (project::Consent consent{session.args.get_bool("yes"), session.args.get_bool("abandon-data")};;) {
    TRY(auto plan, deploy::prepare_rollback(ctx, preview.revision,
                                            {.project = stack,
                                             .is_dry_run = is_dry_run,
                                             .returns_data = session.args.get_bool("data"),
                                             .consent = consent}));
    if (!plan) return plan;
    for (const project::Consequence& consequence : plan->consequences)
      if ((is_dry_run || consent.covers(consequence)) &&
          std::ranges::count(consent.accepted, consequence.text) == 0)
        plan->warnings.push_back(consequence.text);
    if (plan->questions.empty() || is_dry_run) return plan;
    print_rollback(stack, plan, "would return", preview);
    TRYV(deploy::ask_at_terminal(deploy::list_questions(*plan)));
    consent.accepted.insert(consent.accepted.end(), plan->questions.begin(), plan->questions.end());
  }
}

// After an undo or a failed rollback, the current revision is the one whose data has yet to return.
static Result<std::string> choose_revision(Session& session) {
  const std::vector<std::string>& words = session.args.positional;
  if (words.size() > 1 || !session.args.get_bool("data")) return words.size() > 1 ? words[1] : "";
  const client::StackApi api(session.client, words[0]);
  TRY(const auto deployments, api.deployments());
  if (!deployments || deployments->empty() || deployments->back().result != DeploymentResult::kFailed)
    return "";
  TRY(const client::StackHistoryInfo history, api.history());
  const bool has_gone_back =
      !history.revisions.empty() && history.revisions.back().cause == name_of(RevisionCause::kRollback);
  return has_gone_back ? std::to_string(history.revisions.back().restored) : "";
}

Result<int> roll_back_stack(Session& session) {
  const Args& args = session.args;
  const std::string& stack = args.positional[0];
  TRY(const std::string revision, choose_revision(session));
  TRY(compose::DeployOptions options, stack_wait_options(args));
  const auto info = client::ProjectApi(session.client, stack).inspect();
  std::optional<project::Preparation> at_home;
  if (args.get_bool("dry-run") || args.get_bool("data") || (info && info->home)) {
    TRY(const auto preview,
        client::StackApi(session.client, stack).roll_back({revision}, client::StackApi::Mode::kDryRun));
    TRY(at_home, agree_on_rollback(session, preview));
    if (args.get_bool("dry-run")) {
      print_rollback(stack, at_home, "would return", preview);
      return 0;
    }
  }
  if (!args.get_bool("detach")) options.wait = compose::WaitMode::kStack;
  return compose::run_interruptibly(stack, options, [&](const compose::DeployOptions& interruptible) {
    return compose::roll_back_stack(session.client, stack, revision, interruptible,
                                    std::bind_front(print_rollback, stack, at_home, "returns"));
  });
}

}  // namespace panal::cli
