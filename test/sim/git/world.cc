#include "sim/git/world.h"

#include <fmt/core.h>

#include <algorithm>

namespace panal::git_sim {

static constexpr Duration kTicketLifetime = 30s;

std::string directory_of(const std::string& project) { return "apps/" + project; }

std::vector<std::string> inputs_of(const std::string& project) {
  std::vector<std::string> paths = {directory_of(project) + "/compose.yaml",
                                    directory_of(project) + "/config"};
  if (project < "c") paths.emplace_back("shared.env");
  return paths;
}

std::string content_of(const GitTree& tree, const std::string& project) {
  if (!tree.contains(inputs_of(project)[0])) return "";
  std::string content;
  for (const std::string& path : inputs_of(project))
    for (const auto& [file, version] : tree)
      if (file.starts_with(path)) content += version + " ";
  return content;
}

void World::report(const std::string& text) {
  trace("VIOLATION: " + text);
  if (violation.empty()) violation = text;
}

void World::trace(const std::string& text) const {
  if (is_verbose)
    fmt::print("{:9.3f} {}\n", std::chrono::duration<double>(timeline.now.time_since_epoch()).count(), text);
}

void World::pass(Duration duration) {
  constexpr uint64_t kMaxEvents = 200'000;
  const MonoTime until = timeline.now + duration;
  for (uint64_t count = 0; timeline.step(until);)
    if (++count == kMaxEvents) return report("the poller spins");
}

void World::notify(bool has_object_changes) const {
  for (const auto& observer : observers) observer(has_object_changes);
}

void World::push(GitTree tree, std::string commit) {
  const auto index = static_cast<int64_t>(pushes.size());
  if (commit.empty()) commit = fmt::format("{:07}", index);
  for (auto& [project, known] : facts)
    if (pushes.empty() || content_of(tree, project) != content_of(head().tree, project)) {
      known.causes.insert(index);
      trace(fmt::format("commit {} gives {} the content {}", commit, project, content_of(tree, project)));
    }
  pushes.push_back({"", commit, index, std::move(tree)});
}

// ---- The swarm

std::string World::join_queue(const std::string& project) {
  const std::string ticket = std::to_string(random.next());
  stacks[project].queue.push_back({ticket, ""});
  loop.call_after(kTicketLifetime, [this, project, ticket] { leave_queue(project, ticket); });
  return ticket;
}

void World::leave_queue(const std::string& project, const std::string& ticket) {
  std::erase_if(stacks[project].queue,
                [&ticket](const QueuedDeployment& place) { return place.id == ticket; });
  notify(/*has_object_changes=*/false);
}

bool World::begin_deployment(const std::string& project, const std::string& ticket) {
  StackHistory& history = stacks[project];
  if (std::ranges::count(history.queue, ticket, &QueuedDeployment::id) == 0) return false;
  if (history.active_deployment()) report(project + " is deployed while its last deployment is open");
  history.deployments.push_back(
      {.id = ticket, .base_revision = history.latest(), .result = DeploymentResult::kOpen});
  leave_queue(project, ticket);
  loop.call_after(kTicketLifetime, [this, project, ticket] {
    if (stacks[project].find_deployment(ticket)->state == DeploymentState::kSending)
      end_deployment(project, DeploymentResult::kRestored);
  });
  return true;
}

void World::add_revision(const std::string& project, const std::string& deployment) {
  StackHistory& history = stacks[project];
  history.revisions.push_back(
      {.number = history.latest() + 1, .time = loop.wall_now(), .deployment = deployment});
  history.specs = {{.spec = {}, .first_revision = 1}};
}

void World::hand_over(const std::string& project, const git::Checkout& checkout) {
  ProjectFacts& known = facts[project];
  const std::string content = content_of(checkout.tree, project);
  trace(fmt::format("deploying {} of commit {} to {}", content, checkout.commit, project));
  if (checkout.time < known.last_push && content != known.last_deployed)
    report(project + " gets an older push after a newer one");
  const bool has_cause = known.causes.upper_bound(known.last_push) != known.causes.end();
  if (content == known.last_deployed && !has_cause && known.request_count-- <= 0)
    report(project + " is deployed again without a change");
  known.last_deployed = content;
  known.last_push = std::max(known.last_push, checkout.time);

  StackDeployment& deployment = stacks[project].deployments.back();
  deployment.state = DeploymentState::kWatching;
  deployment.plan.judged = {project};
  add_revision(project, deployment.id);
  const auto kind = static_cast<FileKind>(content[0]);
  loop.call_after(random.between(1s, kind == FileKind::kSlow ? 20min : 30s), [=, this] {
    if (kind != FileKind::kFailing) {
      facts[project].running = content;
      facts[project].is_changed_by_hand = false;
    }
    end_deployment(project,
                   kind == FileKind::kFailing ? DeploymentResult::kRestored : DeploymentResult::kSucceeded);
  });
}

void World::end_deployment(const std::string& project, DeploymentResult result) {
  trace(fmt::format("the deployment of {} has ended: {}", project, name_of(result)));
  StackDeployment& deployment = stacks[project].deployments.back();
  deployment.result = result;
  deployment.state =
      result == DeploymentResult::kSucceeded ? DeploymentState::kSucceeded : DeploymentState::kRolledBack;
  notify(/*has_object_changes=*/false);
}

}  // namespace panal::git_sim
