#include "swarm/stacks/home_turn.h"

#include <fmt/core.h>

#include "base/text.h"
#include "model/cluster_state.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/first_start.h"
#include "swarm/stacks/home_progress.h"

namespace panal::stacks {

static constexpr Duration kMaxUndoRetryDelay = 30s;

Command HomeTurn::store_progress(HomeProgress progress) const {
  Command command = move_deployment(input_.context, input_.history.meta.id, deployment_, deployment_.state);
  command.transition->home = std::move(progress);
  return command;
}

// A change of a verdict is no progress, so only the end of a run moves the deadline.
std::optional<Command> HomeTurn::observe() {
  const StackHistory& history = input_.history;
  if (!deployment_.is_active() || !deployment_.current_plan().home) return std::nullopt;
  const Store& store = input_.context.store;
  const Node* node = find_home_node(store, *history.home);
  const Result<HomeResponse> absence = fail(Code::kNotFound, "it is no longer in the swarm");
  const std::string key = fmt::format("{}/{}/{}/{}", deployment_.id, deployment_.home.runs.size(),
                                      is_awaited(), join(list_first_starts(history, deployment_), ","));
  const Result<HomeResponse>* response =
      node ? input_.poll_home(*node, history.meta.id, key,
                              [&] { return make_home_request(store, history, deployment_, *node); })
           : &absence;
  if (!response) return Command();
  if (!*response) error_ = response->error();
  if (*response)
    for (const HomeContainer& container : (*response)->containers)
      if (const ContainerStatus status = container.facts.status;
          status != ContainerStatus::kNotStarted && status != ContainerStatus::kStopped)
        started_.insert(container.facts.service);
  is_refused_ = !node || (error_ && error_->code == Code::kForbidden);
  is_lost_ = is_refused_ || !is_node_serving(*node);

  const HomeSilence silence = is_lost_ ? HomeSilence::kLasting : HomeSilence::kTransient;
  auto [progress, left_down] = *response
                                   ? observe_home(history, deployment_, **response, input_.context.now)
                                   : HomeObservation{observe_silent_home(history, deployment_, silence)};
  if (progress == deployment_.home) return std::nullopt;
  const bool has_run_ended = deployment_.home.open_run() && !progress.open_run();
  const bool is_undone =
      has_run_ended && deployment_.undo && progress.runs.back().action == HomeAction::kRestore;
  Command command = store_progress(std::move(progress));
  if (has_run_ended) command.transition->deadline = input_.context.now + kProgressTimeout;
  if (!is_undone) return command;

  const HomeResult& result = *(*response)->result;
  if (!result.output.empty() && list_failed_attempts(deployment_).empty())
    command.transition->failure.output = result.output;
  if (result.error.empty() && !left_down.empty())
    command.transition->warnings = {"these services did not run before the deployment, and stay down: " +
                                    join(left_down, ", ")};
  return command;
}

Command HomeTurn::wait() {
  const std::string node = "the server " + input_.history.home->hostname;
  Judgment judgment{.failure = {error_ ? node + " does not respond: " + error_->message
                                       : node + " has not finished its step"}};
  for (const auto& [service, verdict] : deployment_.home.verdicts)
    if (verdict.state == HomeState::kJob || verdict.state == HomeState::kStarting)
      judgment = to_judgment(input_.history, service, verdict);
  judgment = judge_.with_deadlines(std::move(judgment), /*service=*/"");
  if (!judgment.has_failed() && !is_refused_) return {};

  // An undo awaits a running job, so its verdict must stay.
  const HomeRun* run = deployment_.home.open_run();
  if (!run || run->action == HomeAction::kDeploy)
    return fail_deployment(input_.context, input_.history.meta.id, deployment_, judgment.failure);
  HomeProgress progress = deployment_.home;
  const std::string& reason = judgment.failure.message;
  progress.runs.back().error = reason;
  progress.runs.back().ended = input_.context.now;
  if (run->action == HomeAction::kRestore)
    for (const std::string& service : run->services)
      progress.verdicts[service] = {HomeState::kFailed, reason};
  return store_progress(std::move(progress));
}

std::optional<DeploymentFailure> HomeTurn::find_failure() const {
  const HomeRun* run = deployment_.home.find_run(HomeAction::kDeploy);
  if (!run || run->error.empty()) return std::nullopt;
  return DeploymentFailure{run->error};
}

Command HomeTurn::begin(HomeRun run, std::vector<std::string> warnings) const {
  HomeProgress progress = deployment_.home;
  if (progress.open_run()) progress.runs.back().ended = input_.context.now;
  const bool is_restoration = run.action == HomeAction::kRestore;
  if (is_restoration) progress.verdicts.clear();
  progress.runs.push_back(std::move(run));
  Command command = store_progress(std::move(progress));
  command.transition->warnings = std::move(warnings);
  if (is_restoration) command.author.restored_revision = deployment_.current_plan().restored_revision;
  if (is_restoration && !deployment_.undo) command.author.user = deployment_.user;
  return command;
}

// The cause of an error may pass, as with a full disk. A later deployment takes over instead.
std::optional<Command> HomeTurn::repeat_undo(const Decision& decision) const {
  const WallTime now = input_.context.now;
  const std::vector<const HomeRun*> attempts = list_failed_attempts(deployment_);
  if (attempts.empty() || !input_.history.queue.empty() ||
      has_elapsed(now, attempts.front()->ended, kUndoRetryPeriod))
    return std::nullopt;
  // The first error of a silent home is the leader's own, after a long wait.
  if (error_ && (is_lost_ || attempts.size() == 1)) return std::nullopt;

  // Only an earlier version that has run can have refused the newer one's data.
  const HomeRun& last = *attempts.back();
  const auto has_run = [this](const std::string& service) { return started_.contains(service); };
  if (last.action == HomeAction::kRestore && std::ranges::any_of(decision.returning_at_home, has_run))
    return std::nullopt;
  const Duration delay =
      std::min<Duration>(1s * (1 << std::min<size_t>(attempts.size(), 5)), kMaxUndoRetryDelay);
  return has_elapsed(now, last.ended, delay) ? begin({last.action, last.services, last.obsolete}) : Command();
}

// An undo that has left a service at the new release has not restored the project.
void HomeTurn::describe_data(Decision& decision) const {
  const HomeRun* run = deployment_.home.find_run(HomeAction::kRestore);
  if (!run || !deployment_.undo) return;
  const DataOutcome& data = run->data;
  const std::string& project = input_.history.meta.id;
  const std::string command =
      fmt::format("panal stack rollback --data {} {}", project, deployment_.base_revision);
  std::vector<std::string> causes;
  if (!decision.failure.message.empty()) causes.push_back(decision.failure.message);
  if (!data.with_data.empty())
    decision.warnings.push_back(
        fmt::format("the data of {} has returned to its checkpoint, and what the failed version left is set "
                    "aside: see \"panal stack data ls {}\"",
                    join(data.with_data, ", "), project));
  if (!data.without_data.empty()) {
    const std::string text = fmt::format("the data of {} has stayed, because a client may have written to it",
                                         join(data.without_data, ", "));
    if (decision.result == DeploymentResult::kFailed)
      causes.push_back(text);
    else
      decision.warnings.push_back(fmt::format("{}; to return it too, run \"{}\"", text, command));
  }
  // The change may have had no checkpoint, or that may have left out a mount.
  const HomeService* failed = find_home_service(input_.history, decision.failure.service);
  const bool has_data = failed && uses_storage(*failed);
  if (has_data && data.without_data.empty() && data.staying.empty() && decision.returning_at_home.empty())
    decision.warnings.push_back(
        fmt::format("the failed version may have changed data that no checkpoint has: if there is a backup, "
                    "\"panal backup restore --project {}\" returns that",
                    project));
  if (!data.staying.empty()) {
    decision.result = DeploymentResult::kFailed;
    causes.push_back(fmt::format("the new release of {} stays, because a part of it has worked on the data",
                                 join(data.staying, ", ")));
  }
  if (causes.size() > (decision.failure.message.empty() ? 0 : 1))
    causes.push_back(fmt::format("to return to the earlier release and its data, run \"{}\"", command));
  decision.failure.message = join(causes, "; ");
}

std::optional<Command> HomeTurn::finish(Decision& decision) const {
  if (!deployment_.is_active() || !deployment_.current_plan().home) return std::nullopt;
  if (std::optional<Command> repetition = repeat_undo(decision)) return repetition;
  if (!decision.returning_at_home.empty()) {
    const HomeRun* run = deployment_.home.find_run(HomeAction::kReturn);
    if (!run) return begin({HomeAction::kReturn, decision.returning_at_home});
    if (!run->error.empty()) decision.failure.message += "; the newer version has failed too: " + run->error;
  }
  describe_data(decision);
  if (deployment_.current_plan().restored_revision) return std::nullopt;

  std::vector<std::string> obsolete = find_obsolete_at_home(input_.history, deployment_);
  const HomeRun* run = deployment_.home.find_run(HomeAction::kPrune);
  if (obsolete.empty() || (run && run->error.empty())) return std::nullopt;
  if (!run && decision.result == DeploymentResult::kSucceeded)
    return begin({HomeAction::kPrune, {}, std::move(obsolete)}, std::move(decision.warnings));
  decision.warnings.push_back("the containers of " + join(obsolete, ", ") + " are only stopped" +
                              (run ? ": " + run->error : ", because the deployment has not succeeded"));
  return std::nullopt;
}

std::vector<std::string> HomeTurn::list_returned_services() const {
  const HomeRun* run = deployment_.home.find_run(HomeAction::kReturn);
  return run && run->error.empty() ? run->services : std::vector<std::string>();
}

}  // namespace panal::stacks
