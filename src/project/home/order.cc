#include "project/home/order.h"

#include <algorithm>

#include "base/path.h"
#include "project/home/data_undo.h"
#include "project/home/proposal.h"
#include "project/home/steps.h"
#include "project/state/capture.h"

namespace panal::project {

namespace {

// The orders differ only in their goal:
//
//   The order                     Its release                          Its directory
//   ----------------------------  -----------------------------------  -------------------------
//   deploys                       the new one                          that of the release
//   undoes a deployment           what the node had when that began    as it was then
//   rolls back, restores or       an earlier one, or the one that the  that from which the
//   returns to the newer release  undo has replaced                    containers have last run
//
// A service that returns after an undo gets the directory that the deployment had given it.
class OrderRunner {
 public:
  OrderRunner(const Machine& machine, const Order& order, DataOutcome& outcome)
      : machine_(machine),
        order_(order),
        outcome_(outcome),
        store_(machine, order.project),
        services_(order.services),
        data_(machine, store_, order.deployment + (order.action == HomeAction::kReturn ? "/return" : ""),
              goal_.release) {}

  Result<> run() {
    TRY(const Fd lock, store_.lock());
    TRY(Ledger ledger, store_.read_ledger());
    if (!ledger.pending.empty()) {
      TRY(const Fd files_lock, store_.lock_files(ledger.root));
      TRYV(finish_writes(machine_, store_, ledger));
    }
    TRYV(data_.finish_exchange());
    is_first_ = ledger.deployment != order_.deployment;
    if (is_first_) {
      TRY(intent_, store_.read_intent(order_.action, order_.release));
    }
    TRY(last_, store_.read_last_release());
    TRYV(survey());
    goal_.obsolete = order_.obsolete;
    if (order_.action == HomeAction::kPrune) return prune();

    TRYV(choose_goal());
    TRYV(plan_and_write_files());
    const Result<> converged = converge();
    if (is_first_ && order_.action == HomeAction::kDeploy) collect();
    return converged;
  }

 private:
  Result<> survey() {
    TRY(home_, survey_home(machine_, store_, intent_ ? intent_->previous : last_));
    return {};
  }

  Result<> choose_goal() {
    goal_.intent = intent_.value_or(Intent());
    goal_.stopped = list_stopped_services(order_.release);
    goal_.goes_back = order_.action != HomeAction::kDeploy;
    if (order_.action == HomeAction::kRestore) {
      TRY(snapshot_, store_.read_snapshot());
      is_undo_ = snapshot_.deployment == order_.deployment;
    }
    if (is_undo_) return choose_undo();
    const bool returns_from_undo =
        order_.action == HomeAction::kReturn &&
        store_.read_snapshot().value_or(Snapshot()).deployment == order_.deployment;
    if (order_.action == HomeAction::kReturn && !returns_from_undo) TRYV(take_back_rollback());
    if (order_.action == HomeAction::kReturn || !is_first_)
      goal_.file_users = order_.action == HomeAction::kReturn ? services_ : std::vector<std::string>();
    // Only a restore comes without a preparation.
    goal_.restores_files = order_.action == HomeAction::kRestore && !intent_;

    TRY(Release release, read_release(order_.release));
    Result<Manifest> files = store_.read_manifest(release.manifest);
    is_manifest_lost_ = !files && files.error().code == Code::kNotFound && goal_.restores_files;
    if (!is_manifest_lost_) {
      TRY(release.files, std::move(files));
    }
    goal_.keeps_other_files = is_manifest_lost_;
    const std::string directory =
        order_.action == HomeAction::kDeploy || returns_from_undo ? release.directory : home_.directory;
    goal_.release = relocate(std::move(release), directory, home_.list_mounted_paths());
    return {};
  }

  // A rollback with data that has failed leaves the release that worked, with the data that it had. What that
  // sets aside has another deployment, so a repeated order does not exchange it again.
  Result<> take_back_rollback() {
    // The rollback has removed the services that its release lacks.
    for (const HomeService& service : order_.release.services) {
      const auto found = home_.containers.find(service.name);
      const bool is_missing = found == home_.containers.end() || found->second.front().state == "created";
      if (is_missing && !service.must_complete && !has_name(services_, service.name))
        services_.push_back(service.name);
    }
    TRY(DataSets sets, read_data_sets(machine_.disk, store_));
    // A leader of 0.22 names only the services that have failed.
    for (const DataSet& set : sets)
      for (const auto& [name, id] : set.images)
        if (set.deployment.starts_with(order_.deployment + "/") || set.deployment == order_.deployment)
          if (order_.release.find(name) && !has_name(services_, name)) services_.push_back(name);
    std::erase_if(sets, [this](const DataSet& set) {
      return set.deployment != order_.deployment || set.state != DataSet::State::kSetAside;
    });
    if (sets.empty()) return {};
    TRYV(data_.exchange(sets, home_));
    return survey();
  }

  Result<> choose_undo() {
    TRY(const bool has_changed, undo_data(machine_, store_, order_, home_, last_, snapshot_, outcome_));
    if (has_changed) TRYV(survey());
    for (const std::string& service : snapshot_.staying) {
      std::erase(goal_.obsolete, service);
      if (!has_name(services_, service)) services_.push_back(service);
    }
    goal_.release = snapshot_.release;
    TRY(goal_.release.files, store_.read_manifest(goal_.release.manifest));
    goal_.keeps_other_files = true;
    goal_.intent.tags = snapshot_.tags;
    goal_.stopped = snapshot_.stopped;
    for (const std::string& service : order_.services)
      if (!goal_.release.find(service)) goal_.obsolete.push_back(service);
    return home_.ledger.directory == goal_.release.directory ? Result<>{} : revert_files_before_leaving();
  }

  // The deployment has written its files into the directory to which it has moved the project.
  Result<> revert_files_before_leaving() {
    const Goal goal{.release = {.directory = home_.ledger.directory,
                                .root = home_.ledger.root,
                                .files = goal_.release.files},
                    .keeps_other_files = true};
    TRY(const Fd files_lock, store_.lock_files(goal.release.root));
    TRY(Plan plan, make_plan(machine_, store_, home_, goal));
    TRYV(prepare_writes(machine_, store_, goal.release, plan));
    home_.ledger = std::move(plan.ledger);
    TRYV(store_.write_ledger(home_.ledger));
    return finish_writes(machine_, store_, home_.ledger);
  }

  // Nothing is stopped for a release that cannot start, or whose plan has a consequence that nobody has seen.
  Result<> check_plan() const {
    for (const ResolvedService& service : goal_.release.services)
      if (is_first_ || has_name(order_.services, service.name))
        TRYV(check_has_image(machine_.engine, service, order_.release));
    if (!is_first_) return {};
    if (!plan_.obstacles.empty()) return fail(plan_.obstacles.front());
    const auto replaces = [](const auto& entry) { return !entry.second.recreate.empty(); };
    if (is_manifest_lost_ && std::ranges::any_of(plan_.services, replaces))
      return fail(Code::kNotFound, "the node no longer has the files of that revision");
    for (const Consequence& consequence : plan_.consequences)
      if (std::ranges::count(goal_.intent.accepted, consequence) == 0 &&
          (!goal_.restores_files || consequence.abandons_data()))
        return fail(Code::kConflict,
                    "nobody has agreed to this, so run the command again: " + consequence.text);
    return {};
  }

  Result<> take_snapshot() {
    std::set<std::string> names;
    snapshot_ = {.deployment = order_.deployment,
                 .last = last_,
                 .was_deployed = home_.is_deployed,
                 .skips_checkpoint = goal_.intent.skips_checkpoint};
    for (const auto& [service, containers] : home_.containers) {
      if (!goal_.release.find(service) && !has_name(goal_.obsolete, service)) continue;
      names.insert(service);
      const auto is_stopped = [this](const Container& container) {
        return has_name(order_.stopped, container.id);
      };
      if (std::ranges::all_of(containers, is_stopped)) snapshot_.stopped.push_back(service);
    }
    TRY(snapshot_.release,
        capture_release(machine_, home_, names, home_.previous.value_or(goal_.release), goal_.release));
    snapshot_.tags = plan_.tags;
    for (const HomeService& service : order_.release.services) snapshot_.tags[service.image];
    for (auto& [reference, id] : snapshot_.tags) {
      TRY(id, machine_.engine.find_image_id(reference));
    }
    TRY(snapshot_.last_runs, store_.read_last_runs());
    // The undo gives a stopped service a container that has never run, and whose removal leaves no record.
    for (const std::string& service : snapshot_.stopped)
      if (const Container* run = home_.find_last_run(service); run->started != WallTime())
        snapshot_.last_runs[service] = run->encode_last_run();
    snapshot_.records = relocate(home_.ledger, snapshot_.release.directory).files;

    std::vector<std::string> changed;
    bool is_new = names.empty() && snapshot_.records.empty();
    for (const auto& [path, step] : plan_.files)
      if (step.is_change() && !goal_.intent.seeds.contains(path)) {
        changed.push_back(path);
        is_new &= step.before.empty();
      }
    // The files of a first deployment stay, because they may have the passwords of the data that it has made.
    if (is_new) snapshot_.records = plan_.ledger.files;
    Manifest files = is_new ? Manifest() : observe_files(machine_.disk, changed);
    files.merge(list_outdated_shared_files());
    TRY(snapshot_.release.manifest, store_files(machine_, store_, files));
    return store_.write_snapshot(snapshot_);
  }

  // Another project may have written the new version of such a file, which these containers get only now.
  Manifest list_outdated_shared_files() const {
    if (!home_.previous || home_.previous->root == home_.previous->directory) return {};
    Manifest files = store_.read_manifest(home_.previous->manifest).value_or(Manifest());
    std::erase_if(files, [this](const auto& entry) {
      const auto record = plan_.ledger.files.find(entry.first);
      return is_within(entry.first, home_.previous->directory) || record == plan_.ledger.files.end() ||
             record->second.version == entry.second.version || entry.second.is_observed;
    });
    for (auto& [path, file] : files) file.is_observed = true;
    return files;
  }

  // The data that a rollback has exchanged may have other files, and it is then too late for a refusal.
  Result<> plan(bool takes_checkpoints) {
    const bool deploys = order_.action == HomeAction::kDeploy;
    if (order_.action != HomeAction::kRestore) snapshot_ = store_.read_snapshot().value_or(Snapshot());
    const bool has_snapshot = snapshot_.deployment == order_.deployment, has_begun = deploys && has_snapshot;
    // The deployment may have failed before its checkpoint, so a return to its release is an upgrade too.
    const bool upgrades = deploys || (order_.action == HomeAction::kReturn && has_snapshot);
    if (has_begun) home_.is_deployed = snapshot_.was_deployed;
    if (has_begun && !is_first_) {
      Images& images = goal_.base_images.emplace();
      for (const HomeService& service : snapshot_.last.services) images[service.name] = service.image_id;
    }
    const bool is_waived = goal_.release.waives_checkpoints ||
                           (has_snapshot ? snapshot_.skips_checkpoint : goal_.intent.skips_checkpoint);
    goal_.takes_checkpoints = takes_checkpoints && upgrades && !is_waived;
    TRY(const DataSets sets, read_data_sets(machine_.disk, store_));
    bool has_exchanged = false;
    for (const DataSet& set : sets) {
      if (set.deployment != order_.deployment || set.state != DataSet::State::kSetAside) continue;
      has_exchanged = true;
      if (!is_undo_)
        for (const auto& [name, id] : set.images) outcome_.with_data.push_back(name);
    }
    if (has_exchanged) goal_.intent.data_sets.clear();
    TRY(plan_, make_plan(machine_, store_, home_, goal_));
    if (deploys && !has_begun) TRYV(take_snapshot());
    return has_exchanged ? Result<>{} : check_plan();
  }

  // A long copy must not hold up the other projects of the repository, so the plan is made again after it.
  Result<> plan_and_write_files() {
    TRY(Fd files_lock, store_.lock_files(goal_.release.root));
    TRYV(plan(/*takes_checkpoints=*/true));
    TRY(checkpoints_,
        goal_.takes_checkpoints ? data_.select_due(plan_.checkpoints, services_, home_) : DataSets());
    if (!checkpoints_.empty() || !plan_.returning.empty()) {
      files_lock = Fd();
      TRYV(checkpoints_.empty() ? data_.exchange(plan_.returning, home_, goal_.intent.working_sets)
                                : data_.begin_checkpoints(checkpoints_));
      TRY(files_lock, store_.lock_files(goal_.release.root));
      TRYV(survey());
      TRYV(plan(/*takes_checkpoints=*/false));
    }
    return write_files();
  }

  Result<> write_files() {
    TRYV(prepare_writes(machine_, store_, goal_.release, plan_));

    ledger_ = plan_.ledger;
    if (is_first_) ledger_.begun = machine_.now().time_since_epoch().count();
    ledger_.deployment = order_.deployment;
    if (is_undo_) ledger_.files = snapshot_.records;
    // Without its manifest, it is unknown which of the restored files are the release's.
    if (is_manifest_lost_)
      std::erase_if(ledger_.files, [this](const auto& entry) {
        return !ledger_.pending.contains(entry.first) &&
               machine_.disk.read_version(entry.first) != entry.second.version;
      });
    for (const auto& [reference, id] : intent_.value_or(Intent()).tags) ledger_.images[id] = reference;
    // Someone else has stopped a guest of an earlier deployment.
    std::erase_if(ledger_.guests, [this](const Guest& guest) {
      return is_first_ && !bool_at(machine_.engine.inspect(Resource::kContainer, guest.id).value_or(nullptr),
                                   {"State", "Running"});
    });
    for (const Guest& guest : plan_.guests)
      if (std::ranges::count(ledger_.guests, guest.id, &Guest::id) == 0) ledger_.guests.push_back(guest);
    for (const auto& [reference, id] : plan_.tags) TRYV(machine_.engine.tag(id, reference));
    TRYV(store_.write_ledger(ledger_));
    // Until the ledger names the deployment, a repeated order must find the state that its plan was made for.
    const HomeRelease& applied = is_undo_ ? snapshot_.last : order_.release;
    if (order_.action != HomeAction::kReturn && !applied.content.empty())
      TRYV(store_.write_last_release(applied));
    if (intent_) TRYV(store_.remove_intent(order_.action, order_.release));
    return finish_writes(machine_, store_, ledger_);
  }

  // The leader repeats an order that a restart of the daemon has interrupted.
  bool has_finished(const std::string& service) const {
    const HomeService* declared = order_.release.find(service);
    const auto has_succeeded = [this](const Container* container) {
      return container->state == "exited" && int_at(container->inspected, {"State", "ExitCode"}) == 0 &&
             container->started.time_since_epoch().count() >= ledger_.begun;
    };
    if (order_.action != HomeAction::kDeploy || !declared || !declared->must_complete) return false;
    const ServiceStep& step = plan_.services.at(service);
    return !step.makes_containers() && std::ranges::all_of(step.keep, has_succeeded);
  }

  // A service starts if the goal has it running, unless the leader withholds it or it has already finished.
  std::vector<std::string> select_started(std::vector<std::string> services) const {
    std::erase_if(services, [this](const std::string& name) {
      const ResolvedService* service = goal_.release.find(name);
      const bool should_run = service && service->replicas > 0 && !has_name(goal_.stopped, name);
      return !should_run || has_name(order_.withheld, name) || has_finished(name);
    });
    return services;
  }

  Result<> converge() {
    ContainerSteps steps(machine_, order_.project, home_, goal_, plan_);
    TRYV(order_.action == HomeAction::kDeploy ? steps.set_obsolete_aside() : steps.remove_obsolete());
    TRYV(data_.finish_checkpoints(checkpoints_));
    TRYV(steps.converge(services_));
    TRYV(data_.end_exchange());
    for (const std::string& service : services_)
      if (plan_.services.contains(service)) ledger_.inputs[service] = plan_.services.at(service).inputs;
    TRYV(store_.write_ledger(ledger_));
    if (is_undo_) TRYV(store_.write_last_runs(snapshot_.last_runs));
    if (order_.release.content.empty()) TRYV(remove_networks());

    Result<> result = steps.start(select_started(services_));
    std::vector<std::string> resumed = select_started(order_.resumed);
    std::erase_if(resumed, [this](const std::string& name) { return !home_.containers.contains(name); });
    if (result) result = steps.start(resumed);
    const Result<> rejoined = rejoin_guests(machine_.engine, ledger_.guests);
    TRYV(store_.write_ledger(ledger_));
    return result ? rejoined : result;
  }

  // What stays by a failure goes after the next deployment.
  void collect() {
    if (!intent_) return;
    intent_->manifests.push_back(snapshot_.release.manifest);
    store_.collect(intent_->manifests);
    std::vector<std::string> ids;
    std::erase_if(ledger_.images, [&](const auto& entry) {
      const Result<Json> image = machine_.engine.inspect(Resource::kImage, entry.first);
      const std::vector<std::string> tags = strings_at(image.value_or(nullptr), {"RepoTags"});
      // An image that someone has given a name of their own is theirs.
      const bool is_own =
          tags.empty() || (tags.size() == 1 && machine_.engine.find_image_id(entry.second) == entry.first);
      if (image && is_own) ids.push_back(entry.first);
      return image && (image->is_null() || !is_own);
    });
    for (const auto& [reference, id] : snapshot_.tags) std::erase(ids, id);
    for (const std::string& id : intent_->images) std::erase(ids, id);
    if (!ids.empty()) (void)machine_.engine.release_images(ids);
    (void)store_.write_ledger(ledger_);
  }

  // As with `compose down`, a network stays while another container uses it.
  Result<> remove_networks() const {
    TRY(const std::vector<std::string> networks, machine_.engine.list_networks(order_.project));
    for (const std::string& name : networks) (void)machine_.engine.remove(Resource::kNetwork, name);
    return {};
  }

  // An order without a release removes the project, with the services of its files that no release has had.
  Result<> prune() {
    const bool is_removal = order_.release.content.empty();
    if (is_removal) {
      goal_.release = home_.previous.value_or(Release());
      const Result<compose::Project> source = compose::load_recorded_project(goal_.release.inputs);
      for (const auto& [service, containers] : home_.containers)
        if (containers.front().compose_files == home_.compose_files ||
            (source && source->defines_service(service)))
          goal_.obsolete.push_back(service);
    }
    TRYV(ContainerSteps(machine_, order_.project, home_, goal_, plan_).remove_obsolete());
    if (!is_removal) return {};
    TRYV(data_.end_exchange());
    TRYV(remove_networks());
    TRY(const HomeState left, survey_home(machine_, store_, {}));
    return store_.clear(/*has_data=*/left.previous || !left.last_runs.empty());
  }

  const Machine& machine_;
  const Order& order_;
  DataOutcome& outcome_;
  const Store store_;
  std::vector<std::string> services_;  // those of the order, and the ones that share their data
  HomeRelease last_;
  bool is_first_ = false, is_undo_ = false, is_manifest_lost_ = false;
  std::optional<Intent> intent_;
  Snapshot snapshot_;
  HomeState home_;
  Goal goal_;
  Plan plan_;
  Ledger ledger_;
  const DataSteps data_;
  DataSets checkpoints_;  // that this order takes
};

}  // namespace

Result<> carry_out_order(const Machine& machine, const Order& order, DataOutcome& data) {
  return OrderRunner(machine, order, data).run();
}

}  // namespace panal::project
