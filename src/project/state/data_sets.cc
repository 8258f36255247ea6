#include "project/state/data_sets.h"

#include <algorithm>

#include "base/path.h"

namespace panal::project {

using State = DataSet::State;

static constexpr Duration kTrialAfterRestart = 1min;
static constexpr std::array kExitCodesOfStop = {0, 137, 143};

template <class A>
void fields(A& a, Exchange& exchange) {
  a("Incoming", exchange.incoming);
  a("Outgoing", exchange.outgoing);
  a("Vacated", exchange.is_vacated);
}

bool DataSet::overlaps(const DataSet& other) const {
  return std::ranges::find_first_of(copies, other.copies, {}, &DataCopy::path, &DataCopy::path) !=
         copies.end();
}

bool DataSet::covers(const DataSet& other) const {
  return std::ranges::all_of(other.copies, [this](const DataCopy& copy) {
    return std::ranges::count(copies, copy.path, &DataCopy::path) > 0;
  });
}

uint64_t DataSet::count_bytes() const {
  uint64_t total = 0;
  for (const DataCopy& copy : copies) total += copy.size_bytes;
  return total;
}

std::vector<std::string> DataSet::list_paths() const {
  std::vector<std::string> paths;
  paths.reserve(copies.size());
  for (const DataCopy& copy : copies) paths.push_back(copy.path);
  return paths;
}

// The daemon looks only at whether these files exist.
template <class T>
static Result<> write_list(Disk& disk, const std::string& path, const std::vector<T>& list) {
  if (!list.empty()) return write_state(disk, path, encode_json(list));
  return disk.exists(path) ? disk.remove_all(path) : Result<>{};
}

Result<DataSets> read_data_sets(const Disk& disk, const Store& store) {
  return read_state<DataSets>(disk, store.path() + "/data.json");
}

Result<> write_data_sets(Disk& disk, const Store& store, const DataSets& sets) {
  return write_list(disk, store.path() + "/data.json", sets);
}

Result<std::vector<Exchange>> read_exchanges(const Disk& disk, const Store& store) {
  return read_state<std::vector<Exchange>>(disk, store.path() + "/exchange.json");
}

Result<> write_exchanges(Disk& disk, const Store& store, const std::vector<Exchange>& exchanges) {
  return write_list(disk, store.path() + "/exchange.json", exchanges);
}

Images list_recorded_images(const HomeState& home) {
  Images images;
  if (home.previous)
    for (const ResolvedService& service : home.previous->services) images[service.name] = service.image_id;
  return images;
}

static bool is_awaited(const HomeState& home, const std::string& service) {
  for (const auto& [name, containers] : home.containers)
    for (const compose::Dependency& dependency : containers.front().dependencies)
      if (dependency.service == service && dependency.condition == compose::Condition::kCompleted)
        return true;
  return false;
}

// A rollback gives a one-time command a container, but does not run it, so its last run says nothing. Any
// other container that has never run may be left from an interrupted upgrade.
Images find_data_images(const HomeState& home, const Images& recorded) {
  Images images;
  const auto add = [&](const std::string& service) {
    const Container& run = *home.find_last_run(service);
    const std::string declared = recorded.contains(service) ? recorded.at(service) : run.image_id;
    const std::string present =
        home.containers.contains(service) ? home.containers.at(service).front().image_id : "";
    const bool is_outdated = run.id.empty() && (is_awaited(home, service) || present == declared);
    images[service] = !is_outdated ? run.image_id : present.empty() ? declared : present;
  };
  for (const auto& [service, containers] : home.containers) add(service);
  for (const auto& [service, record] : home.last_runs) add(service);
  return images;
}

bool is_up(const Container& container) {
  const std::string health = string_at(container.inspected, {"State", "Health", "Status"});
  if (container.state == "exited") return int_at(container.inspected, {"State", "ExitCode"}) == 0;
  return container.is_running() && (health.empty() || health == "healthy");
}

// A container that keeps crashing is up for a while after each restart.
static bool may_be_failing(const Container& container, WallTime now) {
  const Duration trial = int_at(container.inspected, {"RestartCount"}) > 0 ? kTrialAfterRestart
                                                                           : Duration(HomeService().monitor);
  if (container.is_active()) return !is_up(container) || now - container.started < trial;
  return std::ranges::count(kExitCodesOfStop, int_at(container.inspected, {"State", "ExitCode"})) == 0;
}

// One with a restart policy may have been stopped between two crashes.
static bool is_stopped(const Container& container) {
  const std::string policy = string_at(container.inspected, {"HostConfig", "RestartPolicy", "Name"});
  const bool restarts = policy == "always" || policy == "unless-stopped";
  return container.state == "created" || (restarts && !container.is_active());
}

// None of them may fail, and neither an upgraded one nor a database may be stopped or absent. A job shows
// nothing, because its container outlasts a rollback.
bool has_working_clients(const DataSet& set, const HomeState& home, WallTime now) {
  bool runs = false;
  for (const auto& [name, id] : set.images) {
    if (is_awaited(home, name)) continue;
    const bool is_needed =
        std::ranges::count(set.upgraded, name) + std::ranges::count(set.databases, name) > 0;
    if (!home.containers.contains(name)) {
      const bool is_deployed = home.previous && home.previous->find(name);
      if (is_needed && is_deployed) return false;
      continue;
    }
    for (const Container& container : home.containers.at(name)) {
      const bool is_database = std::ranges::count(set.databases, name) > 0;
      const bool is_missed = is_database ? !container.is_active() : is_needed && is_stopped(container);
      if (is_missed || may_be_failing(container, now)) return false;
      runs |= container.is_running();
    }
  }
  return runs;
}

bool may_be_failing(const std::string& service, const HomeState& home, WallTime now) {
  return home.containers.contains(service) && may_be_failing(home.containers.at(service).front(), now);
}

static bool has_failing_client(const DataSet& set, const HomeState& home, WallTime now) {
  return std::ranges::any_of(set.upgraded, [&](const auto& name) { return may_be_failing(name, home, now); });
}

// An undo marks the checkpoint of its deployment only if it can write, and if a new image has run. So it
// takes the current release to show that the upgrade after a checkpoint has succeeded.
DataSets list_replaceable(const DataSets& sets, const DataSet& planned, const Images& recorded,
                          const HomeState& home, WallTime now) {
  const bool is_failing = has_failing_client(planned, home, now);
  const auto has_succeeded = [&](const DataSet& set) {
    const auto is_undone = [&](const std::string& name) {
      return recorded.contains(name) && set.images.contains(name) && recorded.at(name) == set.images.at(name);
    };
    return set.state == State::kCheckpoint && set.overlaps(planned) &&
           std::ranges::none_of(set.upgraded, is_undone);
  };
  const auto returns_to = [&planned](const DataSet& set) {
    return std::ranges::any_of(planned.upgraded, [&](const std::string& name) {
      return set.images.contains(name) && set.images.at(name) == planned.newer_images.at(name);
    });
  };
  const auto precedes_failure = [&](const DataSet& set) {
    if (set.state != State::kCheckpoint) return set.state == State::kBeforeFailure;
    // The next upgrade may be a person's answer to a release that has passed, and then failed.
    if (is_failing || returns_to(set)) return true;
    return !has_succeeded(set) && !(planned.was_working && planned.images == set.images);
  };
  DataSets replaceable;
  for (const DataSet& set : sets) {
    if (set.state == State::kSetAside || !set.overlaps(planned)) continue;
    const auto is_peer = [&](const DataSet& other) {
      return precedes_failure(other) && other.images == set.images && other.covers(set);
    };
    const auto supersedes = [&](const DataSet& other) { return is_peer(other) && other.was_working; };
    const std::span before(sets.data(), &set), after(&set + 1, sets.data() + sets.size());
    const bool is_first = std::ranges::none_of(before, is_peer);
    const bool is_last_working = set.was_working && std::ranges::none_of(after, supersedes);
    const bool is_overcome = planned.was_working && std::ranges::any_of(after, has_succeeded);
    if (!precedes_failure(set) || is_overcome || !(is_first || is_last_working)) replaceable.push_back(set);
  }
  return replaceable;
}

// A set whose removal was interrupted must not return. The record of a copy on an absent disk stays.
Result<> discard_data_sets(const Machine& machine, const Store& store,
                           const std::function<bool(const DataSet&)>& is_selected) {
  TRY(DataSets sets, read_data_sets(machine.disk, store));
  std::set<std::string> ids;
  for (DataSet& set : sets)
    if (is_selected(set)) {
      ids.insert(set.id);
      set.state = State::kIncomplete;
    }
  TRYV(write_data_sets(machine.disk, store, sets));
  for (DataSet& set : sets) {
    if (!ids.contains(set.id)) continue;
    for (const DataCopy& copy : set.copies) TRYV(machine.mover.discard(copy.directory));
    std::erase_if(set.copies, [&machine](const DataCopy& copy) {
      return machine.disk.exists(copy.directory.substr(0, copy.directory.rfind('/')));
    });
  }
  std::erase_if(sets, [](const DataSet& set) { return set.copies.empty(); });
  return write_data_sets(machine.disk, store, sets);
}

Result<std::vector<ListedData>> list_data(const Machine& machine) {
  std::vector<ListedData> listed;
  for (const Store& store : Store(machine, "").list_others()) {
    TRY(DataSets sets, read_data_sets(machine.disk, store));
    for (DataSet& set : sets)
      if (set.state != State::kIncomplete) listed.push_back({store.project(), std::move(set)});
  }
  return listed;
}

Result<> remove_data(const Machine& machine, const std::string& project, const std::string& id) {
  const Store store(machine, project);
  TRY(const DataSets sets, read_data_sets(machine.disk, store));
  if (std::ranges::count(sets, id, &DataSet::id) == 0)
    return fail(Code::kNotFound, "the project " + project + " has no data with the ID " + id);
  TRY(const Fd lock, store.lock());
  TRY(const std::vector<Exchange> exchanges, read_exchanges(machine.disk, store));
  if (!exchanges.empty())
    return fail(Code::kConflict,
                "an exchange of the project's data is unfinished: deploy it or roll it back first");
  return discard_data_sets(machine, store, [&id](const DataSet& set) { return set.id == id; });
}

// While a failure lasts, its checkpoint may be the only data that works.
static Result<> expire_checkpoints(const Machine& machine, const Store& store) {
  if (!machine.disk.exists(store.path() + "/data.json")) return {};
  const Result<Fd> lock = machine.disk.lock(store.path(), LockMode::kExclusiveIfFree);
  TRY(const std::vector<Exchange> exchanges, read_exchanges(machine.disk, store));
  if (!lock || !exchanges.empty()) return {};
  TRY(const HomeState home, survey_home(machine, store, {}));
  return discard_data_sets(machine, store, [&](const DataSet& set) {
    const bool is_old = machine.now() - WallTime(Duration(set.time)) > kCheckpointLifetime;
    if (set.state == State::kBeforeFailure) return is_old && has_working_clients(set, home, machine.now());
    const bool is_needed = set.state == State::kCheckpoint && has_failing_client(set, home, machine.now());
    return is_old && !is_needed && set.state != State::kSetAside;
  });
}

Result<> expire_checkpoints(const Machine& machine) {
  Result<> result;
  for (const Store& store : Store(machine, "").list_others())
    if (Result<> expired = expire_checkpoints(machine, store); !expired) result = std::move(expired);
  return result;
}

}  // namespace panal::project
