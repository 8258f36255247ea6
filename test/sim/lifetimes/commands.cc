#include "sim/lifetimes/commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/path.h"
#include "sim/lifetimes/by_hand.h"
#include "sim/lifetimes/plan_checker.h"

namespace panal::lifetime_sim {

static std::string describe_command(const DeployCommand& command) {
  constexpr std::array kSenders = {"at home", "from a laptop", "from a laptop with Git", "from Git",
                                   "in the browser"};
  std::string text =
      command.target
          ? "roll back"
          : fmt::format("deploy {} in {}", kSenders.at(static_cast<size_t>(command.via)), command.directory);
  if (!command.chosen_directory.empty()) text += " --directory " + command.chosen_directory;
  if (command.token) text += command.token->empty() ? " --env-rm TOKEN" : " --env TOKEN=" + *command.token;
  return text + (command.pulls ? " --pull" : "") + (command.answer == Answer::kOnlyYesFlag ? " --yes" : "");
}

Outcome Commands::run(const DeployCommand& command) {
  world_.note(describe_command(command));
  Workloads& workloads = world_.engine.workloads;
  workloads.starts.clear();
  const std::deque<HomeRelease> earlier = leader_.revisions();
  const bool was_deployed = leader_.is_deployed() && command.project == kProjectName;
  const bool may_be_disturbed = world_.engine.during_build != nullptr;
  const Facts before = Facts::observe(world_, command.project);
  const Outcome outcome = send(world_, leader_, command);
  const bool was_disturbed = may_be_disturbed && !std::exchange(world_.engine.during_build, nullptr);
  const Facts after = Facts::observe(world_, command.project);
  const std::string ending(name_of(outcome.ending));
  world_.note("  " + ending);
  world_.count((command.target ? "rollback: " : "deployment: ") + ending);

  const Trial trial{command, outcome, before, after, was_deployed, was_disturbed};
  check_outcome(world_, trial);
  losses_.check(trial);
  history_.check(trial, earlier);
  if (trial.has_applied() && command.project == kProjectName) {
    world_.directory = outcome.plan.directory;
    if (world_.random.chance(0.6) && !was_disturbed) check_next_plan(world_, leader_, trial);
  }
  if (outcome.ending == Ending::kRefused || trial.has_applied()) return outcome;
  for (const auto& [path, text] : before.files)
    if (before.is_edited(path) && after.text(path) == text) world_.disk.written.erase(path);
  if (!outcome.returned.empty()) world_.directory = outcome.plan.directory;
  // What an undo has left down has not run since the state that it has returned to.
  for (const auto& [service, run] : std::map(workloads.last_runs)) {
    const SimContainer* container = world_.engine.find_service(command.project, service);
    const bool has_started = container && container->started != WallTime();
    if (command.target || has_started) continue;
    workloads.last_runs.erase(service);
    if (!before.last_runs.contains(service)) continue;
    ServiceRun& restored = workloads.last_runs[service] = before.last_runs.at(service);
    if (!is_row_anywhere(world_, restored.newest_row)) restored.newest_row = 0;
  }
  // The containers of a renamed directory stay with their data.
  if (!outcome.returned.empty() || before.has_compose_file) return outcome;
  for (const auto& [service, container] : after.containers)
    if (container.started != WallTime() &&
        (!before.find(service) || before.find(service)->id != container.id))
      world_.directory = container.directory();
  return outcome;
}

void Commands::remove() {
  world_.note("remove the project");
  if (world_.engine.find_service(kProjectName, "tools"))
    world_.count("a removal includes a profile's container");
  const std::deque<HomeRelease> revisions = leader_.revisions();
  const Result<> removed = leader_.remove();
  world_.expect(removed.has_value(), "the removal has failed");
  history_.check_removal(revisions);
  losses_.note_removal();
  backup_.reset();
}

void Commands::back_up() {
  if (backup_) return;
  world_.note("back up");
  backup_ = {leader_.current(), world_.directory, Facts::observe(world_, kProjectName).files};
}

void Commands::restore() {
  if (!backup_ || backup_->directory != world_.directory || !world_.disk.exists(world_.directory)) return;
  world_.note("restore the backup");
  for (const auto& [path, text] : backup_->files)
    if (is_within(path, backup_->directory) && world_.disk.read_link(path).empty() &&
        name_of_file(path) != "shared") {
      if (world_.disk.text(path) != text) world_.disk.written.erase(path);
      world_.disk.put(path, text);
    }
  compose_down(world_);
  (void)compose_up(world_, backup_->directory);  // The order starts what this has not.
  const auto is_same = [this](const HomeRelease& kept) { return kept.content == backup_->release.content; };
  if (std::ranges::none_of(leader_.revisions(), is_same)) {
    history_.note_restore(backup_->release);
    world_.count("a backup of an expired revision is restored");
  }
  losses_.note_going_back(backup_->release);
  (void)leader_.restore(backup_->release);  // The next deployment must be right whatever this has done.
  backup_.reset();
}

}  // namespace panal::lifetime_sim
