#include "git/report.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "git/decisions.h"

namespace panal::git {

// One commit that breaks several projects raises one alert, if they fail within this time.
static constexpr Duration kSiblingWait = 5min;

static GitProjectState state_of(const Project& project, const GitSource& source, const Stacks& stacks) {
  using enum GitProjectState;
  if (project.has_outcome(GitOutcome::kOpen)) return kDeploying;
  if (project.is_paused || source.is_paused) return kPaused;
  if (!project.gone_commit.empty()) return kGone;
  if (project.may_differ || is_requested(project, source)) return kPending;
  switch (project.last->outcome) {
    case GitOutcome::kSucceeded:
      return is_changed_by_hand(project, stacks) ? kChanged : kCurrent;
    case GitOutcome::kSuperseded:
      return kChanged;
    case GitOutcome::kWaiting:
      return kWaiting;
    case GitOutcome::kQuestion:
      return kQuestion;
    default:
      return kFailed;
  }
}

static GitProjectStatus describe_project(const Project& project, const GitSource& source,
                                         const Stacks& stacks) {
  GitProjectStatus status{.name = project.display_name(),
                          .stack = project.owned_name,
                          .source = project.source,
                          .directory = project.directory,
                          .commit = project.last ? project.last->commit : "",
                          .state = state_of(project, source, stacks),
                          .deployments = project.deployments};
  if (status.state == GitProjectState::kChanged) {
    status.message = "it was changed by hand, and stays so until its files change";
  } else if (status.state == GitProjectState::kGone) {
    status.message = "commit " + short_commit(project.gone_commit) + " has removed its files";
  } else if (status.state == GitProjectState::kQuestion) {
    status.questions = project.last->questions;
    status.data_questions = project.last->data_questions;
    status.message = join(status.questions, " ");
  } else if (status.needs_attention()) {
    status.message = project.last->message;
    if (status.state == GitProjectState::kFailed) status.output = project.last->output;
  }
  return status;
}

// A home has such a file only once, so the undo of one project takes it from the others too.
static std::string describe_undone_input(const Project& project, const std::vector<Project>& projects) {
  for (const Project& other : projects) {
    if (other.source != project.source || !other.has_outcome(GitOutcome::kFailed)) continue;
    for (const auto& [path, version] : other.last->versions)
      if (const auto own = project.deployed.find(path);
          own != project.deployed.end() && own->second == version && other.deployed.contains(path) &&
          other.deployed.at(path) != version)
        return fmt::format("the undo of {} has restored the earlier {}, which both use", other.name, path);
  }
  return "";
}

static bool is_changed_containers(const Problem& problem, const Project& project) {
  return problem.kind == ProblemKind::kProjectChanged && problem.object == "stack/" + project.owned_name;
}

Result<GitStatus> read_status(const Host& host, const DoctorReport& report) {
  const ObjectEdit objects(host.objects());
  TRY(GitSettings settings, objects.get<GitSettings>());
  GitStatus status;
  if (settings.sources.empty()) return status;
  status.hold = host.describe_hold();
  SourceStates states = read_states(objects);
  for (const auto& [id, source] : settings.sources) {
    const SourceState& state = states.sources[id];
    const bool is_polled = state.sync_count == settings.sync_count && !(state.commit + state.error).empty();
    status.sources.push_back({id, source.address.to_string(), source.options.user, state.commit, state.error,
                              source.is_paused, source.excludes, is_polled});
  }
  const std::vector<Project> projects = read_projects(objects);
  for (const Project& project : projects) {
    if (project.is_void() && !project.has_outcome(GitOutcome::kOpen)) continue;
    GitProjectStatus& added = status.projects.emplace_back(
        describe_project(project, settings.sources[project.source], host.stacks()));
    if (added.state != GitProjectState::kCurrent) continue;
    added.message = describe_undone_input(project, projects);
    for (const std::vector<Problem>* list : {&report.problems, &report.hints})
      for (const Problem& problem : *list)
        if (is_changed_containers(problem, project))
          added.message = "its containers were changed outside a deployment";
    if (!added.message.empty())
      added.state = GitProjectState::kChanged;
    else if (!states.sources[project.source].error.empty())
      added.message = "as far as is known, because the repository cannot be fetched";
  }
  return status;
}

// ---- Problems

static std::string as_sentence(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text.ends_with('.') ? text : text + ".";
}

// The problems of one commit share an alert, because their objects have the same start.
static std::string commit_object(const std::string& commit, const Project& project) {
  return "commit/" + short_commit(commit) + "/" + project.source + ":" + project.directory;
}

static Problem gone_problem(const Project& project, const std::string& target) {
  return {
      .kind = ProblemKind::kGitCommit,
      .message = fmt::format("Commit {} has removed the files of the project {}, which keeps running.",
                             short_commit(project.gone_commit), project.owned_name),
      .fix = fmt::format("Bring the files back, or remove the project with `panal stack rm {}`. To keep it "
                         "without Git, run `panal git rm {}`.",
                         shell_quote(project.owned_name), shell_quote(target)),
      .commands = {"panal git ls"},
      .object = commit_object(project.gone_commit, project)};
}

static Problem undeployed_problem(const Project& project, const std::string& target) {
  const Attempt& attempt = *project.last;
  Problem problem{
      .kind = ProblemKind::kGitCommit,
      .message = fmt::format("Commit {} was not deployed to the project {}: {}", short_commit(attempt.commit),
                             project.display_name(), as_sentence(attempt.message)),
      .fix =
          "Push a commit that fixes it. If the cause is outside the repository, remove that, and deploy the "
          "project again.",
      .commands = {"panal git redeploy " + shell_quote(target)},
      .object = commit_object(attempt.first_commit, project),
      .since = attempt.ended};
  if (attempt.outcome == GitOutcome::kWaiting)
    problem.fix =
        "Provide what is missing, or push a commit that fixes it. The swarm keeps trying. If a private "
        "image is missing, run `panal deploy --follow --with-registry-auth`.";
  if (attempt.outcome == GitOutcome::kQuestion) {
    problem.message =
        fmt::format("Commit {} needs your consent for the project {}. {}", short_commit(attempt.commit),
                    project.display_name(), join(attempt.questions, " "));
    problem.fix =
        "If that is intended, deploy the project again and agree. Otherwise, push a commit that avoids it.";
  }
  return problem;
}

static void attribute_failure(const Project& project, const StackDeployment& deployment,
                              const std::string& target, Problem& problem) {
  problem.kind = ProblemKind::kGitCommit;
  problem.message.replace(0, 1, "For commit " + short_commit(project.last->commit) + ", t");
  problem.object = commit_object(project.last->commit, project);
  // A revert would not return the data that the undo has left.
  const HomeRun* undo = deployment.home.find_run(HomeAction::kRestore);
  if (undo && !undo->data.without_data.empty() && deployment.result == DeploymentResult::kFailed) return;
  problem.fix = fmt::format(
      "Push a commit that fixes or reverts it. If the cause was outside the repository, run `panal git "
      "redeploy "
      "{}`. To leave the project as it is, dismiss the failure.",
      shell_quote(target));
}

// Returns the problem of the stack's last deployment, if that is one of the project's.
static Problem* find_deployment_problem(const Project& project, const Stacks& stacks, DoctorReport& report) {
  const auto history = stacks.find(project.name);
  if (history == stacks.end() ||
      std::ranges::count(project.deployments, history->second.last_deployment_id(), &GitDeployment::id) == 0)
    return nullptr;
  const auto found = std::ranges::find_if(report.problems, [&project](const Problem& problem) {
    return problem.kind == ProblemKind::kDeploymentFailed && problem.object == "stack/" + project.name;
  });
  return found == report.problems.end() ? nullptr : &*found;
}

// Whether the last attempt needs attention, and the stack's history does not report it.
static bool is_known_only_here(const Project& project, const Stacks& stacks) {
  if (!project.last) return false;
  if (project.last->outcome >= GitOutcome::kRefused) return true;
  const auto history = stacks.find(project.name);
  return project.last->is_unresolved &&
         (history == stacks.end() || !history->second.find_deployment(project.last->deployment));
}

static Problem* check_project(const Project& project, const GitSource& source, const Stacks& stacks,
                              const std::string& target, DoctorReport& report) {
  for (std::vector<Problem>* list : {&report.problems, &report.hints})
    for (Problem& problem : *list)
      if (is_changed_containers(problem, project)) {
        problem.fix += " For a project from Git, this command takes the place of `panal deploy`.";
        problem.commands = {"panal git redeploy " + shell_quote(target)};
      }
  Problem* failure = find_deployment_problem(project, stacks, report);
  if (failure && project.has_outcome(GitOutcome::kFailed) && project.gone_commit.empty()) {
    attribute_failure(project, stacks.at(project.name).deployments.back(), target, *failure);
    return failure;
  }
  // A later attempt has the news, or the failure is about to be recorded.
  if (failure) report.problems.erase(report.problems.begin() + (failure - report.problems.data()));
  if (project.is_paused || source.is_paused) return nullptr;
  if (!project.gone_commit.empty())
    return project.owned_name.empty() ? nullptr
                                      : &report.problems.emplace_back(gone_problem(project, target));
  if (!is_known_only_here(project, stacks)) return nullptr;
  return &report.problems.emplace_back(undeployed_problem(project, target));
}

void check_sources(const Host& host, WallTime now, DoctorReport& report) {
  const ObjectEdit objects(host.objects());
  Result<GitSettings> settings = objects.get<GitSettings>();
  if (!settings || settings->sources.empty()) return;  // check_documents() reports an error.
  if (const std::string hold = host.describe_hold(); !hold.empty()) {
    report.notes.push_back("No commit is deployed, because " + hold + ".");
    return;
  }
  for (const auto& [id, state] : read_states(objects).sources)
    if (const GitSource& source = settings->sources[id]; !state.error.empty() && !source.is_paused)
      report.problems.push_back(
          {.kind = ProblemKind::kGitRepository,
           .message = fmt::format("No new commit of {} is deployed: {}", source.address.to_string(),
                                  as_sentence(state.error)),
           .fix = "Make the repository reachable from the leader. For another token or branch, run `panal "
                  "deploy --follow` again. To stop following it, run `panal git rm " +
                  id + "`.",
           .commands = {"panal git sync"},
           .object = "repository/" + source.address.repository.name() + "/" + id,
           .since = state.error_since});

  const std::vector<Project> projects = read_projects(objects);
  std::set<std::string> busy_sources;
  std::multiset<std::string> names;
  for (const Project& project : projects) {
    if (!project.is_void()) names.insert(project.display_name());
    const GitProjectState state = state_of(project, settings->sources[project.source], host.stacks());
    if (GitProjectStatus{.state = state}.is_busy()) busy_sources.insert(project.source);
  }
  for (const Project& project : projects) {
    const std::string name = project.display_name();
    const std::string target = names.count(name) == 1 ? name : project.source + ":" + project.directory;
    Problem* problem =
        check_project(project, settings->sources[project.source], host.stacks(), target, report);
    if (problem && busy_sources.contains(project.source) && now < problem->since + kSiblingWait)
      problem->alerting = Alerting::kHeld;
  }
}

}  // namespace panal::git
