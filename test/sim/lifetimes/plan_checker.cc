#include "sim/lifetimes/plan_checker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/path.h"

namespace panal::lifetime_sim {

using project::ContainerAction;

// Returns lines in the form of a plan's.
static std::set<std::string> list_file_changes(const Trial& trial) {
  std::set<std::string> lines;
  for (const auto& [path, text] : trial.after.files)
    if (trial.before.text(path) != text) lines.insert("write " + path);
  for (const auto& [path, text] : trial.before.files)
    if (!trial.after.files.contains(path)) lines.insert("delete " + path);
  return lines;
}

static std::string describe_change(const SimContainer* before, const SimContainer* after) {
  if (!after) return before ? "remove" : "";
  if (!before) return "create";
  if (before->id != after->id) return "recreate";
  if (before->pid == after->pid) return "";
  return !after->runs() ? "stop" : before->runs() ? "restart" : "start";
}

static void check_printed_steps(World& world, const Trial& trial) {
  const project::Preparation& plan = trial.outcome.plan;
  const bool is_refused = trial.outcome.ending == Ending::kRefused;
  std::set<std::string> printed, happened = list_file_changes(trial);
  if (!is_refused) {
    // The facts omit data, which a sender may provide for a mount whose source is absent.
    for (const std::string& line : plan.file_changes)
      if (name_of_file(line) != kRowsFile && name_of_file(line) != kFormatFile) printed.insert(line);
    for (const project::ContainerChange& change : plan.changes)
      printed.insert(fmt::format("{} {}", name_of(change.action), change.service));
    for (const std::string& guest : plan.guests) {
      const SimContainer* container = world.engine.find_container(guest);
      printed.insert("restart " + (container ? container->service : guest));
    }
  }
  for (const Facts* facts : {&trial.before, &trial.after})
    for (const auto& [service, container] : facts->containers)
      if (const std::string change = describe_change(trial.before.find(service), trial.after.find(service));
          !change.empty())
        happened.insert(change + " " + service);
  if (trial.before.guest && trial.before.guest->pid != trial.after.guest->pid)
    happened.insert("restart guest");
  // A service that a rollback leaves stopped is not judged.
  for (const HomeService& service : plan.release.services)
    if (service.replicas == 0) happened.erase("stop " + service.name);
  world.expect(printed == happened,
               fmt::format("the plan was {}, but this has happened: {}", printed, happened));
  for (const auto& [path, mode] : trial.before.modes)
    world.expect(!trial.after.modes.contains(path) || trial.after.modes.at(path) == mode,
                 path + " has another mode");
}

static void check_tags(World& world, const Trial& trial) {
  for (const auto& [reference, id] : trial.before.tags)
    world.expect(!trial.after.tags.contains(reference) || trial.after.tags.at(reference) == id,
                 "the tag " + reference + " has moved, although the new image has not stayed");
}

static std::set<std::string> list_networks(const SimContainer& container) {
  std::set<std::string> names;
  for (const auto& [name, endpoint] : container.networks) names.emplace(name);
  return names;
}

static void check_restored_container(World& world, const Trial& trial, const SimContainer& before) {
  const SimContainer* after = trial.after.find(before.service);
  const std::string subject = "after the undo, service " + before.service;
  world.expect(after, subject + " has no container");
  if (!after) return;
  world.expect(after->name == before.name, subject + " has the container " + after->name);
  world.expect(after->image.id == before.image.id, subject + " has another image");
  world.expect(array_at(after->config, {"Env"}) == array_at(before.config, {"Env"}),
               subject + " has other variables");
  world.expect(list_networks(*after) == list_networks(before), subject + " has other networks");

  project::Mounts mounts = after->mounts;
  // It keeps the anonymous volumes of the failed image, to which it may have to return.
  std::erase_if(mounts, [&before](const auto& entry) {
    return entry.second.is_anonymous() && !before.mounts.contains(entry.first);
  });
  // The containers of a renamed directory find their data under the new name.
  world.expect(mounts == before.mounts || !trial.before.has_compose_file, subject + " has other mounts");
  world.expect(!before.is_stopped || !after->runs(), subject + " runs, although it was stopped");
  const SimContainer* owner = world.engine.find_container(after->owner_id());
  const bool can_run = !after->has_crashed && (after->owner_id().empty() || (owner && owner->runs()));
  world.expect(!before.runs() || after->runs() || !can_run, subject + " is down");
  if (before.is_stopped) world.count("a stopped project is undone");
  if (before.networks.size() > 1 && after->id != before.id) world.count("an undo returns a network");
}

static void check_undo(World& world, const Trial& trial) {
  const bool is_first = trial.before.containers.empty() && !trial.was_deployed;
  for (const std::string& line : list_file_changes(trial)) {
    const std::string path = line.substr(line.find(' ') + 1);
    const bool may_stay = !trial.before.files.contains(path) && is_first;
    world.expect(may_stay, "the undo has not reverted this: " + line);
  }
  if (is_first && !trial.before.last_runs.empty())
    world.count("the deployment of a removed project is undone");
  check_tags(world, trial);
  if (trial.command.pulls) world.count("a pull is undone");
  if (trial.was_disturbed) return;
  for (const auto& [service, container] : trial.before.containers)
    check_restored_container(world, trial, container);
  for (const auto& [service, container] : trial.after.containers)
    world.expect(trial.before.find(service), "the undo has left the new service " + service);
}

static void check_return(World& world, const Trial& trial) {
  for (const std::string& service : trial.outcome.returned) {
    const std::vector<ServiceRun>& starts = world.engine.workloads.starts;
    const ServiceRun& newer = *std::ranges::find(starts, service, &ServiceRun::service);
    const SimContainer* now = trial.after.find(service);
    if (newer.image.id == trial.before.last_runs.at(service).image.id)
      continue;  // It has crashed for its data.
    world.expect(now && now->runs() && now->image.id == newer.image.id && now->read == newer.read,
                 "service " + service + " has not returned to the newer version with its files");
    world.count("a service returns to the newer version");
  }
}

// A container that crashes keeps those from starting that share its network.
static bool has_cause_to_fail(const World& world, const Trial& trial) {
  const auto has_crashed = [](const ServiceRun& run) { return run.has_crashed; };
  return world.disk.is_second_disk_full || trial.was_disturbed ||
         std::ranges::any_of(world.engine.workloads.starts, has_crashed);
}

void check_outcome(World& world, const Trial& trial) {
  const Outcome& outcome = trial.outcome;
  const std::string error = outcome.error ? outcome.error->message : "a service is down";
  if (outcome.ending == Ending::kRefused) {
    world.expect(!outcome.error || outcome.error->code != Code::kInternal,
                 "the preparation has failed: " + error);
    check_tags(world, trial);
  } else if (!trial.has_applied()) {
    world.expect(has_cause_to_fail(world, trial), "the command has failed without a cause: " + error);
  }
  if (outcome.undo_error)
    world.expect(world.disk.is_second_disk_full ||
                     std::ranges::any_of(trial.after.containers,
                                         [](const auto& entry) { return !entry.second.owner_id().empty(); }),
                 "the undo has failed: " + outcome.undo_error->message);
  if (outcome.ending == Ending::kUndone) check_undo(world, trial);
  if (outcome.ending == Ending::kReturned) check_return(world, trial);
  if ((trial.has_applied() || outcome.ending == Ending::kRefused) && !trial.was_disturbed)
    check_printed_steps(world, trial);
}

void check_next_plan(World& world, const Leader& leader, const Trial& trial) {
  // An adoption only warns of a file that has changed, and leaves the restart to the next deployment.
  if (!trial.was_deployed && trial.has_warned_of(kSettingsFile)) return;
  DeployCommand again = trial.command;
  again.is_dry_run = true;
  again.pulls = false;
  const Outcome next = prepare(world, leader, again);
  std::vector<std::string> steps = next.plan.file_changes;
  for (const project::ContainerChange& change : next.plan.changes)
    steps.push_back(fmt::format("{} {}", name_of(change.action), change.service));
  if (next.plan.present) steps.emplace_back("record the present");
  if (next.error) steps.push_back(next.error->message);
  world.expect(steps.empty(), fmt::format("the next plan is not empty: {}", steps));
}

// Returns the part of the release that makes containers, or why there is none.
static std::string describe_resolved(const Outcome& outcome) {
  if (outcome.error) return outcome.error->message;
  const Json release = parse_json(outcome.plan.release.content).value_or(nullptr);
  // Without Git, the files that no service uses any more are deleted.
  std::vector<std::string> writes = outcome.plan.file_changes;
  std::erase_if(writes, [](const std::string& line) { return line.starts_with("delete "); });
  return fmt::format("{} {} {} {} {}", outcome.plan.directory, writes, string_at(release, {"Services"}),
                     string_at(release, {"Networks"}), string_at(release, {"Volumes"}));
}

void check_senders_agree(World& world, const Leader& leader) {
  const std::string directory = world.directory, clone = kPersonHome + "/clone/shop";
  const Outcome at_home = prepare(world, leader, {.directory = directory, .is_dry_run = true});
  if (at_home.error) return;
  for (const auto& [path, file] : MemoryDisk::list_files(world.disk.find(directory), ""))
    if (name_of_file(path) != kRowsFile && name_of_file(path) != kFormatFile)
      world.laptop.put(clone + path, file->content, file->status.type);
  for (const Via via : {Via::kLaptop, Via::kLaptopWithGit, Via::kFollowedGit, Via::kBrowser}) {
    const DeployCommand command{
        .via = via,
        .directory = via == Via::kBrowser ? directory : clone,
        .is_dry_run = true,
        .tracks_env = true,
        .edits = {{world.compose_file, world.disk.text(directory + "/" + world.compose_file)}}};
    const std::string sent = describe_resolved(prepare(world, leader, command));
    world.expect(sent == describe_resolved(at_home),
                 fmt::format("sender {} gives {}, but the home gives {}", static_cast<int>(via), sent,
                             describe_resolved(at_home)));
  }
  world.laptop.erase(clone);
  world.count("the same source goes through every sender");
}

}  // namespace panal::lifetime_sim
