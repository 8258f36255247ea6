#include "sim/lifetimes/history_checker.h"

#include <algorithm>

namespace panal::lifetime_sim {

static const std::string kContentDirectory = kStateDirectory + "/content";

static std::string read_manifest_digest(const HomeRelease& release) {
  return string_at(parse_json(release.content).value_or(nullptr), {"Manifest"});
}

void HistoryChecker::check_revisions_are_whole() {
  for (const HomeRelease& release : leader_.revisions()) {
    if (restored_.contains(release.origin)) continue;
    for (const HomeService& service : release.services)
      world_.expect(world_.engine.images.contains(service.image_id),
                    "a kept revision has lost " + service.image);
    const std::string digest = read_manifest_digest(release);
    if (digest.empty()) continue;
    const Json files = parse_json(world_.disk.text(kContentDirectory + "/" + digest)).value_or(nullptr);
    world_.expect(files.is_object(), "a kept revision has lost its list of files");
    for (const auto& [path, file] : object_at(files, {}))
      if (const std::string version = string_at(file, {"Version"}); !version.empty())
        world_.expect(world_.disk.exists(kContentDirectory + "/" + version.substr(1)),
                      "a kept revision has lost " + std::string(path));
  }
}

// The revisions that expire with a deployment lose their content with the next one.
void HistoryChecker::check_nothing_else_stays(const Trial& trial, const std::deque<HomeRelease>& earlier) {
  std::string roots = world_.disk.text(kStateDirectory + "/before.json") + trial.outcome.plan.release.origin;
  if (trial.outcome.plan.present) roots += trial.outcome.plan.present->origin;
  for (const HomeRelease& release : earlier) roots += release.origin;
  for (const auto& [path, intent] :
       MemoryDisk::list_files(world_.disk.find(kStateDirectory + "/intents"), ""))
    if (world_.host.now - intent->status.modified <= 24h) roots += intent->content;
  const InodesByPath stored = MemoryDisk::list_files(world_.disk.find(kContentDirectory), "");
  std::string needed = roots;
  for (const auto& [path, file] : stored)
    if (roots.contains(path.substr(1))) needed += file->content;
  for (const auto& [path, file] : stored)
    world_.expect(needed.contains(path.substr(1)), "no revision needs the stored content " + file->content);
}

void HistoryChecker::check_rollback(const Trial& trial) {
  const HomeRelease& target = *trial.command.target;
  if (const std::optional<Error>& error = trial.outcome.error; error && !restored_.contains(target.origin))
    world_.expect(error->code != Code::kNotFound,
                  "a kept revision cannot be rolled back to: " + error->message);
  if (!trial.has_applied()) return;
  for (const auto& [service, container] : trial.after.containers)
    world_.expect(
        !target.find(service) || read_variable(container, "DATA") == kLiteralPath || service == "tools",
        "the rollback has changed a value that looks like a path");
  for (const auto& [service, earlier] : known_[target.content]) {
    const SimContainer* now = trial.after.find(service);
    if (!target.find(service)) continue;
    world_.expect(now && now->image.id == earlier.image.id &&
                      array_at(now->config, {"Env"}) == array_at(earlier.config, {"Env"}),
                  "service " + service + " differs from the revision that it was rolled back to");
  }
  if (string_at(parse_json(target.content).value_or(nullptr), {"Directory"}) != trial.outcome.plan.directory)
    world_.count("a rollback follows a move");
}

void HistoryChecker::check(const Trial& trial, const std::deque<HomeRelease>& earlier) {
  if (trial.command.project != kProjectName) return;
  const Outcome& outcome = trial.outcome;
  // The revision for the present has the files of the current one.
  if (outcome.plan.present && !earlier.empty() && restored_.contains(earlier.back().origin) &&
      read_manifest_digest(*outcome.plan.present) == read_manifest_digest(earlier.back()))
    note_restore(*outcome.plan.present);
  check_revisions_are_whole();
  if (trial.command.target) return check_rollback(trial);
  if (outcome.ending != Ending::kSucceeded) return;
  if (outcome.plan.present && !trial.was_disturbed)
    known_[outcome.plan.present->content] = trial.before.containers;
  known_[outcome.plan.release.content] = trial.after.containers;
  if (!outcome.was_killed) check_nothing_else_stays(trial, earlier);
}

void HistoryChecker::check_removal(const std::deque<HomeRelease>& revisions) {
  for (const SimContainer& container : world_.engine.containers) {
    const auto has_it = [&container](const HomeRelease& release) { return release.find(container.service); };
    const bool is_own = container.directory() == world_.directory || container.service == "tools" ||
                        std::ranges::any_of(revisions, has_it);
    world_.expect(container.project != kProjectName || !is_own,
                  "the removal has left the container " + container.name);
  }
  world_.expect(!world_.disk.exists(kContentDirectory), "the removal has left copies of the project's files");
}

}  // namespace panal::lifetime_sim
