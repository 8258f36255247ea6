#include "project/home/data_undo.h"

#include <algorithm>

#include "base/path.h"
#include "project/model/clients.h"
#include "project/model/requests.h"
#include "project/plan/data_return.h"

namespace panal::project {

namespace {

using State = DataSet::State;
enum class Verdict { kUntouched, kServicesStay, kDataStays, kDataReturns };

class DataUndo {
 public:
  DataUndo(const Machine& machine, const Store& store, const Order& order, const HomeState& home,
           const HomeRelease& newer, Snapshot& snapshot)
      : machine_(machine),
        store_(store),
        order_(order),
        home_(home),
        newer_(newer),
        snapshot_(snapshot),
        steps_(machine, store, order.deployment, snapshot.release) {}

  Result<bool> run(DataOutcome& outcome) {
    TRYV(discard_data_sets(machine_, store_, [this](const DataSet& set) {
      return set.deployment == order_.deployment && set.state == State::kIncomplete;
    }));
    TRY(DataSets sets, read_data_sets(machine_.disk, store_));
    DataSets returning;
    bool has_changed = false;
    for (DataSet& set : sets) {
      if (set.deployment != order_.deployment || set.state != State::kCheckpoint) continue;
      TRY(Verdict verdict, judge(set));
      // A service may begin to serve until it has stopped.
      if (verdict == Verdict::kDataReturns) {
        has_changed = true;
        TRYV(steps_.stop(set.upgraded));
        TRY(const bool may_return, is_unpromised(set, /*has_stopped=*/true));
        if (!may_return) verdict = Verdict::kDataStays;
      }
      if (verdict == Verdict::kServicesStay) TRYV(keep_newer(set.upgraded));
      if (verdict == Verdict::kDataReturns)
        returning.push_back(set);
      else if (verdict != Verdict::kUntouched)
        set.state = State::kBeforeFailure;
    }
    TRYV(write_data_sets(machine_.disk, store_, sets));
    if (!returning.empty()) TRYV(steps_.exchange(returning, home_));
    TRYV(describe(outcome));
    return has_changed;
  }

 private:
  std::vector<const Container*> list_containers(const std::vector<std::string>& services) const {
    std::vector<const Container*> containers;
    for (const std::string& name : services)
      if (home_.containers.contains(name))
        for (const Container& container : home_.containers.at(name)) containers.push_back(&container);
    return containers;
  }

  static bool is_new(const DataSet& set, const Container& run) {
    return !set.images.contains(run.service) || set.images.at(run.service) != run.image_id;
  }

  Duration find_monitor(const std::string& service) const {
    const HomeService* declared = newer_.find(service);
    return Duration(declared ? declared->monitor : HomeService().monitor);
  }

  // A helper without a port has not worked beside a service that has failed, but it has if all of them run.
  Result<bool> has_worked(const DataSet& set) const {
    bool is_all_up = !has_name(set.upgraded, order_.failed_service), has_running = false;
    for (const Container* container : list_containers(set.upgraded)) {
      is_all_up &= is_up(*container) && is_new(set, *container);
      if (has_name(set.databases, container->service) || !is_new(set, *container)) continue;
      const Duration monitor = find_monitor(container->service);
      TRY(const Conduct conduct, machine_.engine.observe(container->id));
      if (conduct.longest_service > 0s && conduct.longest_service >= monitor) return true;
      has_running |= container->is_running();
      // After a cancellation, a server may still be migrating.
      is_all_up &= !order_.failed_service.empty() ||
                   object_at(container->inspected, {"Config", "ExposedPorts"}).empty();
      is_all_up &= !container->is_running() || machine_.now() - container->started >= monitor;
    }
    return is_all_up && has_running;
  }

  // A connection to the database that outlasts the upgraded services is that of a client that no file names.
  Result<bool> is_unpromised(const DataSet& set, bool has_stopped) const {
    const WallTime time{Duration(set.time)};
    for (const std::string& name : set.others)
      if (const Container* run = home_.find_last_run(name);
          run && (run->is_active() || (run->started > time && !is_up(*run))))
        return false;
    for (const std::string& name : set.upgraded) {
      const Container* run = home_.find_last_run(name);
      // The daemon has forgotten a container that someone has removed.
      if (run && run->started > time && run->id.empty()) return false;
    }
    for (const Container* container : list_containers(set.upgraded)) {
      if (has_name(set.databases, container->service)) continue;
      const bool is_replaced = is_new(set, *container);
      TRY(const Conduct conduct,
          is_replaced ? machine_.engine.observe(container->id)
                      : Conduct{.may_have_served = container->is_active() || container->started > time});
      if (conduct.may_have_served) return false;
    }
    for (const Container* container :
         list_containers(has_stopped ? set.databases : std::vector<std::string>())) {
      TRY(const Conduct conduct, machine_.engine.observe(container->id));
      if (conduct.has_connections) return false;
    }
    return true;
  }

  Result<Verdict> judge(const DataSet& set) const {
    const auto has_run = [&](const std::string& name) {
      const Container* run = home_.find_last_run(name);
      return run && run->started != WallTime() && is_new(set, *run);
    };
    if (std::ranges::none_of(set.upgraded, has_run)) return Verdict::kUntouched;
    TRY(const bool stays, has_worked(set));
    if (stays || has_name(snapshot_.staying, set.upgraded.front())) return Verdict::kServicesStay;
    TRY(const bool may_return, is_unpromised(set, /*has_stopped=*/false));
    TRY(const std::string obstacle, find_exchange_obstacle(machine_, store_.project(), set));
    return may_return && !set.must_stay && obstacle.empty() ? Verdict::kDataReturns : Verdict::kDataStays;
  }

  // The services keep their definitions, images and tags, and the files that they mount. So do those
  // that they name, if the undo would remove them or leave them stopped.
  Result<> keep_newer(std::vector<std::string> services) {
    if (has_name(snapshot_.staying, services.front())) return {};
    TRY(Release newer, read_release(newer_));
    Release& release = snapshot_.release;
    const auto named = find_named_services(newer);
    for (size_t next = 0; next < services.size() && named.contains(services[next]); ++next)
      for (const std::string& other : named.at(services[next]))
        if ((!release.find(other) || has_name(snapshot_.stopped, other)) && !has_name(services, other))
          services.push_back(other);
    TRY(Manifest files, store_.read_manifest(release.manifest));
    for (const ResolvedService& service : newer.services) {
      if (!has_name(services, service.name)) continue;
      std::erase_if(release.services, [&](const ResolvedService& old) { return old.name == service.name; });
      release.services.push_back(service);
      std::erase(snapshot_.stopped, service.name);
      snapshot_.last_runs.erase(service.name);
      const Json request = parse_request(service.request);
      snapshot_.tags.erase(string_at(request, {"Image"}));
      for (const auto& [target, mount] : list_mounts(request)) {
        if (!mount.is_path()) continue;
        for (const std::string& path : list_below(files, mount.source)) files.erase(path);
        for (const std::string& path : list_below(home_.ledger.files, mount.source))
          snapshot_.records[path] = home_.ledger.files.at(path);
      }
    }
    order_by_owners(release.services);
    release.networks.merge(newer.networks);
    release.volumes.merge(newer.volumes);
    TRY(release.manifest, store_.add_manifest(files));
    snapshot_.staying.insert(snapshot_.staying.end(), services.begin(), services.end());
    return store_.write_snapshot(snapshot_);
  }

  Result<> describe(DataOutcome& outcome) const {
    TRY(const DataSets sets, read_data_sets(machine_.disk, store_));
    outcome = {.staying = snapshot_.staying};
    for (const DataSet& set : sets)
      for (const std::string& name : set.upgraded) {
        if (set.deployment != order_.deployment || has_name(outcome.staying, name)) continue;
        if (set.state == State::kSetAside) outcome.with_data.push_back(name);
        if (set.state == State::kBeforeFailure) outcome.without_data.push_back(name);
      }
    return {};
  }

  const Machine& machine_;
  const Store& store_;
  const Order& order_;
  const HomeState& home_;
  const HomeRelease& newer_;
  Snapshot& snapshot_;
  const DataSteps steps_;
};

}  // namespace

Result<bool> undo_data(const Machine& machine, const Store& store, const Order& order, const HomeState& home,
                       const HomeRelease& newer, Snapshot& snapshot, DataOutcome& outcome) {
  return DataUndo(machine, store, order, home, newer, snapshot).run(outcome);
}

}  // namespace panal::project
