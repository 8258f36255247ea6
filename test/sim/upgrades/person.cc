#include "sim/upgrades/person.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/check.h"
#include "base/path.h"
#include "sim/lifetimes/by_hand.h"

namespace panal::upgrade_sim {

using lifetime_sim::DeployCommand;
using lifetime_sim::kProjectName;

Person::Person(World& world)
    : world_(world),
      random_(world.random),
      layout_(Layout::draw(world)),
      programs_(world, layout_),
      checker_(world, layout_, programs_),
      faults_(world, programs_, checker_),
      leader_(world, programs_, faults_) {}

// The revision for a present state has no replicas of what was down.
bool Person::works() const {
  const auto is_up = [this](const HomeService& service) {
    return layout_.services.at(service.name).role == Role::kJob || programs_.works(service.name);
  };
  // A service that stays after an undo may be in no revision.
  const auto fails = [this](const SimContainer& container) {
    return container.project == kProjectName && (container.runs() || container.is_restarting) &&
           !programs_.works(container.service);
  };
  return leader_.is_deployed() && std::ranges::all_of(leader_.current().services, is_up) &&
         std::ranges::none_of(world_.engine.containers, fails);
}

bool Person::is_covered(const std::string& name) const {
  const Store& store = layout_.stores.at(name);
  const std::string& shared = programs_.neighbor_store;
  return store.exclusion == Store::Exclusion::kNone &&
         (shared.empty() || !is_within(layout_.stores.at(shared).path, store.path));
}

bool Person::have_migrated_only(size_t first_row,
                                const std::function<bool(const std::string&)>& has_store) const {
  return std::ranges::all_of(std::span(programs_.rows).subspan(first_row), [&has_store](const Row& row) {
    return row.schema == 0 || std::ranges::all_of(row.stores, has_store);
  });
}

// A service without a container that has run counts as upgraded.
std::set<std::string> Person::list_upgraded_families() const {
  std::set<std::string> families;
  for (const auto& [name, reference] : layout_.list_images()) {
    const SimContainer* container = world_.engine.find_service(kProjectName, name);
    const bool has_run =
        container && (container->started != WallTime() || layout_.services.at(name).role == Role::kJob);
    if (!has_run || container->image.id != world_.engine.registry.at(reference).id)
      families.insert(layout_.services.at(name).family);
  }
  return families;
}

void Person::begin_command(DataChecker::Rewind rewind) {
  checker_.begin_command(rewind);
  programs_.begin_watch();
  faults_.has_failed = faults_.is_disk_full();
}

Outcome Person::send(const DeployCommand& command) {
  const bool has_worked = works();
  begin_command(command.returns_data ? DataChecker::Rewind::kRequested : DataChecker::Rewind::kForbidden);
  Outcome outcome = lifetime_sim::send(world_, leader_, command);
  if (command.target || outcome.ending > Ending::kSucceeded) checker_.note_setback();
  checker_.end_command();

  const DataOutcome& data = outcome.data;
  const std::string kind = !command.target        ? "deployment"
                           : command.returns_data ? "rollback with data"
                                                  : "rollback";
  for (const auto& [project, set] :
       project::list_data(world_.machine()).value_or(std::vector<project::ListedData>()))
    world_.note(fmt::format("  has {:.4} {} of deployment {} {}{}", set.id, name_of(set.state),
                            set.deployment, set.list_paths(), set.was_working ? "" : ", which did not work"));
  world_.note(fmt::format("  {}; with data {}, without {}, staying {}; down: {}", name_of(outcome.ending),
                          data.with_data, data.without_data, data.staying,
                          leader_.list_down(leader_.current())));
  world_.count(fmt::format("{}: {}", kind, name_of(outcome.ending)));
  if (!data.with_data.empty()) world_.count("undo: the data returns");
  if (!data.without_data.empty()) world_.count("undo: the data stays");
  if (!data.staying.empty()) world_.count("undo: the services stay");
  if (outcome.ending == Ending::kRefused)
    world_.expect(works() || !has_worked, "a refused command has stopped a service");
  return outcome;
}

// For the commands that are no orders, and that nobody repeats.
void Person::run_once(const std::function<Result<>()>& command) {
  begin_command(DataChecker::Rewind::kForbidden);
  if (const auto result = faults_.run(command); result && !*result)
    world_.note("  failed: " + result->error().message);
  checker_.end_command();
}

void Person::publish(const std::string& family, double defect_rate) {
  static constexpr std::array kNames = {"works", "crashes", "hangs", "serves briefly", "crashes later"};
  static constexpr std::array kDefects = {Defect::kCrashes, Defect::kCrashes, Defect::kHangs,
                                          Defect::kServesBriefly, Defect::kCrashesLater};
  int& schema = schemas_[family];
  if (schema == 0 || random_.chance(0.75)) ++schema;
  for (auto& [name, service] : layout_.services) {
    if (service.family != family) continue;
    Defect defect = random_.chance(name == family ? defect_rate : defect_rate / 3) ? random_.pick(kDefects)
                                                                                   : Defect::kNone;
    // Nothing shows that a service without a port hangs.
    if (defect != Defect::kNone && !service.listens()) defect = Defect::kCrashes;
    const std::string reference = fmt::format("{}:{}", name, ++service.version);
    programs_.publish(reference, {schema, defect});
    world_.note(
        fmt::format("{} has schema {}, and {}", reference, schema, kNames.at(static_cast<size_t>(defect))));
    world_.count(fmt::format("an image {}", kNames.at(static_cast<size_t>(defect))));
  }
}

std::set<std::string> Person::list_families() const {
  std::set<std::string> families;
  for (const auto& [name, service] : layout_.services) families.insert(service.family);
  return families;
}

void Person::set_up() {
  for (const std::string& family : list_families()) publish(family, 0);
  programs_.prepare_stores();
  world_.disk.put(kDirectory + "/compose.yaml", layout_.write());
  world_.note(layout_.write());
  if (random_.chance(0.25)) {
    world_.note("compose up");
    CHECK(lifetime_sim::compose_up(world_, kDirectory));
    programs_.run_for(1min);
  }
  deploy();
  world_.expect(works(), "the first deployment has failed");
  static constexpr std::array kRates = {0.0, 0.2, 0.5, 0.7};
  faults_.rate = random_.pick(kRates);
}

void Person::upgrade() {
  for (const std::string& family : list_families())
    if (random_.chance(family == "web" ? 0.8 : 0.35)) publish(family, 0.5);
  if (layout_.services.contains("worker") && random_.chance(0.1)) {
    Service& worker = layout_.services.at("worker");
    worker.is_enabled = !worker.is_enabled;
    world_.note(worker.is_enabled ? "the worker is added" : "the worker is removed");
  }
  if (random_.chance(0.3)) ++layout_.setting;
  deploy();
}

void Person::retry() {
  world_.count("a failed upgrade is retried");
  for (const std::string& family : failure_->families)
    if (random_.chance(0.4)) publish(family, 0.6);
  deploy();
}

void Person::deploy() {
  const DeployCommand command{.directory = kDirectory, .skips_checkpoint = random_.chance(0.04)};
  world_.note(command.skips_checkpoint ? "deploy --no-checkpoint" : "deploy");
  world_.disk.put(kDirectory + "/compose.yaml", layout_.write());
  const HomeRelease base = leader_.current();
  // The undo of a first deployment leaves a revision with only the services that have stayed.
  const auto is_in_base = [&base](const auto& entry) {
    return base.find(entry.first) || !entry.second.listens();
  };
  const bool has_worked = works() && std::ranges::all_of(layout_.services, is_in_base);
  const size_t first_row = programs_.rows.size();
  const std::set<std::string> families = list_upgraded_families();
  const bool is_exchanging = has_unfinished_exchange(world_);
  const Outcome outcome = send(command);
  if (outcome.ending == Ending::kRefused) return;
  if ((families.empty() || command.skips_checkpoint) && !is_exchanging)
    world_.expect(checker_.taken_stores().empty(), "a deployment without a checkpoint has copied data");

  const bool has_data_stayed = !outcome.data.staying.empty() || !outcome.data.without_data.empty();
  const bool is_retry = failure_ && std::ranges::includes(failure_->families, families);
  if (has_worked)
    failure_ = {outcome.plan.present.value_or(base), families};
  else if (!is_retry)
    failure_.reset();
  const auto has_copy = std::bind_front(&Person::is_covered, this);
  const bool has_checkpoint =
      !command.skips_checkpoint &&
      std::ranges::any_of(layout_.stores, [&](const auto& entry) { return has_copy(entry.first); });
  if (!has_checkpoint || !have_migrated_only(first_row, has_copy)) failure_.reset();
  if (outcome.ending <= Ending::kSucceeded || (works() && !has_data_stayed)) failure_.reset();
  // The history may be short.
  if (failure_ && std::ranges::count(leader_.revisions(), failure_->base.content, &HomeRelease::content) == 0)
    failure_.reset();
  if (!failure_) return;
  failure_->is_undo_unfinished |= outcome.undo_error.has_value();
  failure_->was_retried = !has_worked;
}

// An undo that has not finished may have left no checkpoint, because the data has returned or has never
// changed.
void Person::recover() {
  const Failure failure = *std::exchange(failure_, {});
  world_.note("recover: roll back with data to the base revision");
  if (!works())
    world_.count(failure.was_retried ? "a project that is down recovers after a retry"
                                     : "a project that is down recovers");
  faults_.make_room();
  faults_.may_fail = false;
  Outcome outcome = send({.target = failure.base, .returns_data = true});
  if (outcome.ending == Ending::kRefused && failure.is_undo_unfinished)
    outcome = send({.target = failure.base});
  faults_.may_fail = true;
  world_.expect(outcome.ending == Ending::kSucceeded,
                "the rollback with data has not recovered from the failed upgrade");
}

Outcome Person::roll_back(const HomeRelease& target, bool returns_data) {
  std::vector<std::string> images;
  images.reserve(target.services.size());
  for (const HomeService& service : target.services) images.push_back(service.image);
  world_.note(fmt::format("roll back{} to {}", returns_data ? " with data" : "", images));
  const bool was_current = runs_current_release();
  const HomeRelease newer = leader_.current();
  const size_t first_row = programs_.rows.size();
  Outcome outcome = send({.target = target, .returns_data = returns_data});
  if (outcome.ending == Ending::kRefused) return outcome;
  failure_.reset();
  // A rollback takes no checkpoint.
  const bool has_migrated = !have_migrated_only(first_row, [](const std::string&) { return false; });
  if (!was_current || faults_.has_failed || has_migrated) return outcome;
  for (const std::string& name : leader_.list_down(newer))
    if (has_data(*newer.find(name)) && target.find(name) && target.find(name)->replicas > 0)
      world_.expect(false, "the rollback has left " + name + " down");
  return outcome;
}

bool Person::runs_current_release() const {
  return works() && std::ranges::all_of(leader_.current().services, [this](const HomeService& service) {
           const SimContainer* container = world_.engine.find_service(kProjectName, service.name);
           return container && container->image.id == service.image_id;
         });
}

void Person::roll_back_and_forth() {
  const std::deque<HomeRelease>& revisions = leader_.revisions();
  if (revisions.size() < 2) return;
  const HomeRelease
      newer = leader_.current(),
      target = revisions[random_.chance(0.5) ? revisions.size() - 2 : random_.below(revisions.size() - 1)];
  if (target.content.empty()) return;
  const bool was_current = runs_current_release(), returns_data = random_.chance(0.7);
  const size_t first_row = programs_.rows.size();
  const auto missing = checker_.list_missing_rows(first_row);
  const Outcome outcome = roll_back(target, returns_data);
  if (!was_current || !returns_data || outcome.ending != Ending::kSucceeded) return;
  const auto is_taken = [this](const std::string& store) { return checker_.taken_stores().contains(store); };
  if (!have_migrated_only(first_row, is_taken) || random_.chance(0.4)) return;

  programs_.run_for(1min);
  world_.count("a person goes forward to data that was set aside");
  faults_.make_room();
  faults_.may_fail = false;
  world_.expect(roll_back(newer, /*returns_data=*/true).ending == Ending::kSucceeded,
                "going forward has failed");
  faults_.may_fail = true;
  world_.expect(std::ranges::includes(missing, checker_.list_missing_rows(first_row)),
                "going forward has not returned all rows");
}

void Person::remove_data() {
  const auto listed = project::list_data(world_.machine());
  world_.expect(listed.has_value(), "the data cannot be listed");
  if (!listed || listed->empty()) return;
  const project::DataSet& set = random_.pick(*listed).set;
  world_.note(fmt::format("remove the data {} ({})", set.id, name_of(set.state)));
  world_.count(fmt::format("a person removes data: {}", name_of(set.state)));
  if (!has_unfinished_exchange(world_)) checker_.note_removal(set);
  if (set.state != project::DataSet::State::kSetAside) failure_.reset();
  run_once([&] { return project::remove_data(world_.machine(), kProjectName, set.id); });
}

void Person::remove_project() {
  world_.note("remove the project");
  world_.count("the project is removed");
  failure_.reset();
  begin_command(DataChecker::Rewind::kForbidden);
  const Result<> removed = leader_.remove();
  checker_.end_command();
  world_.expect(removed || faults_.has_failed, "the removal has failed");
}

void Person::change_surroundings() {
  const auto& [name, store] =
      *std::next(layout_.stores.begin(), static_cast<long>(random_.below(layout_.stores.size())));
  const auto& [service_name, service] =
      *std::next(layout_.services.begin(), static_cast<long>(random_.below(layout_.services.size())));
  const bool may_share = store.source.contains('/') && name != "db" && programs_.neighbor_store.empty();
  const uint64_t choice = random_.below(4);
  if (choice == 0 && may_share && !has_unfinished_exchange(world_)) {
    world_.note("another project begins to write to " + store.path);
    world_.count("another project writes to a mount");
    programs_.start_neighbor(name);
    failure_.reset();
  } else if (SimContainer* container = world_.engine.find_service(kProjectName, service_name);
             container && choice == 1) {
    world_.note("stop " + service_name);
    world_.count("a person stops a service");
    world_.engine.stop_container(*container);
  } else if (choice == 2) {
    world_.note("prune");
    world_.count("a person prunes");
    lifetime_sim::prune_system(world_);
  } else {
    run_once([this] { return project::expire_checkpoints(world_.machine()); });
  }
}

// The daemon looks for expired checkpoints again and again.
void Person::let_checkpoints_expire() {
  world_.note("eight days pass");
  failure_.reset();
  faults_.make_room();
  programs_.run_for(project::kCheckpointLifetime + 24h);
  const auto expire = [this] { return project::expire_checkpoints(world_.machine()); };
  run_once(expire);
  faults_.make_room();
  programs_.run_for(1h);
  world_.expect(expire().has_value(), "the expiry has failed");
  checker_.end_command();
  if (has_unfinished_exchange(world_)) return;
  checker_.check_leaks();
  // The checkpoint from before a failure stays until its services work.
  const auto is_up = [this](const auto& entry) {
    return entry.second.role == Role::kJob || programs_.works(entry.first);
  };
  if (runs_current_release() && std::ranges::all_of(layout_.services, is_up)) checker_.check_expiry();
}

void Person::step() {
  if (random_.chance(0.85)) faults_.make_room();
  programs_.run_for(random_.between(Duration(10s), 1h));
  const uint64_t choice = random_.below(100);
  if (failure_ && random_.chance(0.8)) {
    random_.chance(0.5) ? recover() : retry();
  } else if (choice < 50 || !leader_.is_deployed()) {
    upgrade();
  } else if (choice < 70) {
    roll_back_and_forth();
  } else if (choice < 76) {
    remove_data();
  } else if (choice < 79) {
    remove_project();
  } else if (choice < 95) {
    change_surroundings();
  } else {
    let_checkpoints_expire();
  }
}

void Person::finish() {
  if (failure_) recover();
  let_checkpoints_expire();
}

}  // namespace panal::upgrade_sim
