#include "sim/lifetimes/loss_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/path.h"
#include "base/text.h"

namespace panal::lifetime_sim {

using project::ConsequenceKind;

void LossChecker::check_data(const Trial& trial, const ServiceRun& start) {
  const auto found = trial.before.last_runs.find(start.service);
  if (found == trial.before.last_runs.end()) return;
  const ServiceRun& last = found->second;
  if (last.newest_row == 0 || start.newest_row >= last.newest_row) return;
  const auto source_of = [&start](const ServiceRun& run) {
    const auto mount = run.mounts.find(start.image.data_path);
    return mount == run.mounts.end() ? project::Mount() : mount->second;
  };
  // Once a project is removed, a directory that was renamed looks like one that was deleted.
  const bool is_removed = !trial.was_deployed && !trial.before.find(start.service);
  const bool is_on_absent_disk = is_row_on_absent_disk(world_, last.newest_row);
  if (is_removed && !is_on_absent_disk && !trial.before.with_data_in_place.contains(start.service)) return;
  if (is_removed && is_on_absent_disk) world_.count("a removed project starts without its disk");
  // The person has chosen this copy after a refusal that has named both, or has given it newer times.
  if (!start.rows.empty() && (!trial.command.chosen_directory.empty() || start.modified > last.modified))
    return;
  // A project of another name that has no such mount does not look like the same one.
  if (trial.command.project != kProjectName && !start.mounts.contains(start.image.data_path)) return;
  const bool abandons = trial.has_accepted(ConsequenceKind::kAbandonsData, start.service + ":"),
             changes = trial.has_accepted(ConsequenceKind::kChangesData, start.service + ":");
  const std::string failure = fmt::format("service {} has started without row {}, on '{}'", start.service,
                                          last.newest_row, start.rows);
  if (!is_row_anywhere(world_, last.newest_row)) {
    const bool is_expected =
        !trial.was_deployed || !start.rows.empty() || source_of(start) != source_of(last);
    world_.expect(abandons || changes || is_expected,
                  failure + ", and nothing has said that its data was deleted");
    world_.count("a service starts after its data was deleted");
    return;
  }
  world_.expect(abandons || (changes && !start.rows.empty()), failure);
  world_.expect(!abandons || trial.command.answer == Answer::kAgrees, failure + ", with --yes alone");
  world_.count(start.rows.empty() ? "a service starts empty, as agreed"
                                  : "a service starts on older data, as agreed");
  if (trial.command.target) world_.count("a rollback leaves data behind");
  if (start.image.data_path != last.image.data_path) world_.count("a new image moves its data");
}

// Panal says only once that data was deleted, even if the service does not start then.
void LossChecker::forget_deleted_rows(const Trial& trial) {
  for (auto& [service, run] : world_.engine.workloads.last_runs)
    if (trial.has_accepted(ConsequenceKind::kChangesData, service + ":") &&
        !is_row_anywhere(world_, run.newest_row))
      run.newest_row = 0;
}

void LossChecker::check_image(const Trial& trial, const SimContainer& container) {
  const auto last = trial.before.last_runs.find(container.service);
  if (trial.command.target || last == trial.before.last_runs.end() || !container.image.dockerfile.empty())
    return;
  const std::string& reference = last->second.reference;
  if (reference != string_at(container.config, {"Image"})) return;
  if (trial.command.pulls) {
    world_.expect(container.image.id == world_.engine.registry.at(reference).id,
                  "--pull has not updated " + reference);
  } else if (world_.engine.images.contains(last->second.image.id) &&
             (trial.was_deployed || trial.before.find(container.service))) {
    world_.expect(container.image.id == last->second.image.id,
                  "service " + container.service + " has another image");
    if (!trial.before.find(container.service)) world_.count("an image is kept after compose down");
  }
}

void LossChecker::check_edits(const Trial& trial) {
  for (const auto& [path, text] : trial.before.files) {
    if (trial.after.text(path) == text || !trial.before.is_edited(path) || sent_.contains(text)) continue;
    const bool is_saved =
        std::ranges::any_of(MemoryDisk::list_files(world_.disk.find(kStateDirectory + "/saved"), ""),
                            [&text](const auto& entry) { return entry.second->content == text; });
    world_.expect(is_saved && trial.has_accepted(ConsequenceKind::kOverwritesEdit, path),
                  "the edit of " + path + " is lost");
    if (trial.command.target) world_.count("a rollback replaces an edit, as agreed");
  }
}

void LossChecker::check_networks(const Trial& trial, const SimContainer& container) {
  const SimContainer* before = trial.before.find(container.service);
  if (!before || !before->networks.contains("shared") || container.networks.contains("shared")) return;
  world_.expect(
      trial.was_disturbed || trial.has_accepted(ConsequenceKind::kLosesNetwork, container.service + ":"),
      "service " + container.service + " has lost the network that was connected by hand");
}

void LossChecker::check_inputs(const Trial& trial, SimContainer& container) {
  const std::string subject = "service " + container.service;
  const SimContainer* owner = world_.engine.find_container(container.owner_id());
  world_.expect(container.owner_id().empty() || (owner && owner->pid == container.owner_pid),
                subject + " has a network namespace that has gone");
  Texts now = world_.engine.workloads.read_files(container);
  // A container may have written this file itself, so only what a deployment has written restarts it.
  if (container.mounts.contains(kSettingsTarget)) {
    const std::string& path = container.mounts.at(kSettingsTarget).source;
    if (trial.before.text(path) == trial.after.text(path) && now.contains(kSettingsTarget))
      container.read[kSettingsTarget] = now[kSettingsTarget];
  }

  world_.expect(container.read == now, subject + " runs with files that have changed");
  const SimContainer* before = trial.before.find(container.service);
  if (!before || before->id != container.id || before->read == now || !before->runs()) return;
  world_.count(trial.outcome.plan.file_changes.empty() ? "an edit at home restarts a container"
                                                       : "a sent file restarts a container");
  if (std::ranges::any_of(container.mounts,
                          [](const auto& entry) { return entry.second.source.contains("/shared/"); }))
    world_.count("a file behind a link restarts a container");
}

void LossChecker::check_directory(const Trial& trial) {
  const std::string &directory = trial.outcome.plan.directory, &chosen = trial.command.chosen_directory;
  world_.expect(trial.command.target || !is_within(directory, kToolVolume),
                "the project lives in another tool's volume");
  if (is_within(trial.before.directory, kToolVolume))
    return world_.count("a project leaves another tool's volume");
  const bool is_present = trial.was_deployed || !trial.before.containers.empty();
  if (!chosen.empty()) return world_.expect(directory == chosen, "the project is not in " + chosen);
  if (is_present && trial.before.has_compose_file && !trial.was_disturbed)
    world_.expect(directory == trial.before.directory,
                  "the project has moved from " + trial.before.directory + " to " + directory);
  if (trial.command.via != Via::kHome || trial.command.target || trial.command.directory == directory) return;
  world_.count("another directory at home sends files");
}

// What the sender has is on the node afterwards, unless the node has its own version and the command says so.
void LossChecker::check_arrival(const Trial& trial, const App& app, const Texts& offered) {
  std::set<std::string> used = app.list_used_files();
  used.insert(".env");
  for (const std::string& name : used) {
    const std::string path = trial.outcome.plan.directory + "/" + name;
    if (!offered.contains(name)) continue;
    if (trial.after.text(path) == offered.at(name)) {
      if (name == ".env" && trial.before.files.contains(path) && trial.before.text(path) != offered.at(name))
        world_.count("an edit of .env is sent");
      if (name == "common/app.env" && trial.command.via != Via::kHome)
        world_.count("a file behind a link is loaded");
      continue;
    }
    const bool is_reported =
        trial.has_accepted(ConsequenceKind::kWithholdsChange, path) || trial.has_warned_of(path);
    world_.expect(trial.after.is_edited(path) && is_reported,
                  "the sender's version of " + path + " has not arrived");
  }
}

void LossChecker::check_service(const Trial& trial, const AppService& wanted, const SimContainer& container) {
  const std::string &directory = trial.outcome.plan.directory, subject = "service " + container.service;
  world_.expect(read_variable(container, "SETTING") == std::to_string(wanted.setting),
                subject + " has another setting");
  world_.expect(wanted.image.empty() || string_at(container.config, {"Image"}) == wanted.image,
                subject + " has another image reference");
  const std::string env = trial.after.text(directory + "/.env"), token = read_variable(container, "TOKEN");
  if (wanted.has_token && token_.empty())
    world_.expect(env == "TOKEN=" + token + "\n" || (env.empty() && token.empty()),
                  subject + " lacks the value in .env");
  if (wanted.has_token && !token_.empty()) {
    world_.expect(token == token_, subject + " lacks the stored variable");
    if (!trial.was_deployed && !trial.command.token) world_.count("a stored variable outlives a removal");
    if (!env_.empty() && !env.empty() && env != env_ && !trial.command.token) {
      world_.expect(trial.has_accepted(ConsequenceKind::kWithholdsChange, "TOKEN"),
                    "a stored variable hides an edit of .env");
      world_.count("a stored variable hides an edit of .env");
    }
  }
  if (wanted.has_env_file)
    world_.expect(trial.after.text(directory + "/common/app.env") ==
                      "VALUE=" + read_variable(container, "VALUE") + "\n",
                  subject + " lacks the value in its env file");
  if (wanted.data.empty()) return;
  const std::string source = wanted.data.starts_with('.')   ? directory + wanted.data.substr(1)
                             : wanted.data.starts_with('~') ? kPersonHome + wanted.data.substr(1)
                             : wanted.data.starts_with('/') ? wanted.data
                                                            : trial.command.project + "_" + wanted.data;
  world_.expect(container.mounts.contains("/data") && container.mounts.at("/data").source == source,
                subject + " does not mount " + source);
  if (wanted.data.starts_with('~') && trial.command.via == Via::kFollowedGit)
    world_.count("a commit mounts ~");
}

void LossChecker::check_source(const Trial& trial, const Texts& offered) {
  const std::string text = trial.after.text(trial.outcome.plan.directory + "/" + world_.compose_file);
  const App* app = world_.apps.read(text);
  world_.expect(app && (!offered.contains(world_.compose_file) || offered.at(world_.compose_file) == text),
                "the node lacks the sender's Compose file");
  if (!app) return;
  if (world_.compose_file != "compose.yaml" && trial.command.via == Via::kLaptop)
    world_.count("a Compose file without an extension is sent");
  check_arrival(trial, *app, offered);
  for (const auto& [name, wanted] : app->services) {
    const SimContainer* container = trial.after.find(name);
    world_.expect(container && container->runs(), "service " + name + " does not run");
    if (container) check_service(trial, wanted, *container);
  }
}

void LossChecker::note_going_back(const HomeRelease& release) {
  token_ = tokens_[release.content];
  env_.clear();
}

void LossChecker::follow_token(const Trial& trial) {
  const project::Preparation& plan = trial.outcome.plan;
  if (trial.command.target) return note_going_back(plan.release);

  // Panal need not remember the variable of a project that has neither a revision nor data.
  const bool must_remember = trial.was_deployed || (is_removed_ && !trial.before.with_data_in_place.empty());
  if (!must_remember) {
    token_ = string_at(parse_json(plan.release.content).value_or(nullptr), {"StoredVariables", "TOKEN"});
    is_removed_ = false;
    env_.clear();
  }
  const std::string token = trial.command.token.value_or(token_);
  if (plan.present) tokens_.try_emplace(plan.present->content, trial.was_deployed ? token_ : token);
  tokens_[plan.release.content] = token;
  if (trial.has_applied() || (plan.present && !trial.was_deployed)) token_ = token;
  is_removed_ &= !trial.has_applied();
}

void LossChecker::check(const Trial& trial) {
  if (trial.outcome.ending == Ending::kRefused) return;
  Texts offered = trial.command.edits;
  for (const auto& [name, text] : trial.command.edits)
    sent_.insert(trial.before.text(trial.command.directory + "/" + name));
  if (trial.command.via != Via::kHome || trial.command.directory != trial.outcome.plan.directory)
    for (const auto& [name, file] : list_offered_files(world_, trial.command)) offered[name] = file->content;
  for (const auto& [name, text] : offered) sent_.insert(text);
  follow_token(trial);
  if (!trial.was_disturbed)
    for (const ServiceRun& start : world_.engine.workloads.starts) check_data(trial, start);
  forget_deleted_rows(trial);
  check_edits(trial);
  for (const auto& [path, text] : trial.after.files)
    if (trial.command.target && trial.before.text(path) != text) sent_.insert(text);
  // An adoption restarts nothing, and says so.
  for (SimContainer& container : world_.engine.containers)
    if (!trial.was_deployed && trial.has_warned_of("since " + container.name))
      container.read = world_.engine.workloads.read_files(container);
  if (!trial.has_applied()) {
    env_.clear();
    return;
  }

  check_directory(trial);
  if (!trial.command.target) check_source(trial, offered);
  env_ = trial.command.target ? "" : trial.after.text(trial.outcome.plan.directory + "/.env");
  for (const HomeService& service : trial.outcome.plan.release.services) {
    SimContainer* container = world_.engine.find_service(trial.command.project, service.name);
    if (!container || !container->runs()) continue;
    if (!trial.was_disturbed) check_image(trial, *container);
    check_networks(trial, *container);
    check_inputs(trial, *container);
  }
  const auto is_intact = [](const Facts& facts) {
    return facts.guest && facts.guest->runs() && facts.find("db") &&
           facts.guest->owner_pid == facts.find("db")->pid;
  };
  if (!is_intact(trial.before) || trial.was_disturbed) return;
  world_.expect(is_intact(trial.after) || trial.has_accepted(ConsequenceKind::kLosesNetwork, "guest"),
                "the container of another project has lost its network namespace");
  if (trial.before.guest->pid != trial.after.guest->pid) world_.count("another project's container rejoins");
}

}  // namespace panal::lifetime_sim
