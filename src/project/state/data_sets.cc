#include "project/state/data_sets.h"

#include <algorithm>

#include "base/path.h"

namespace panal::project {

using State = DataSet::State;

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

DataSets list_replaceable(const DataSets& sets, const DataSet& planned) {
  DataSets replaceable;
  for (const DataSet& set : sets) {
    const auto is_peer = [&set](const DataSet& other) {
      return other.state == State::kBeforeFailure && other.images == set.images && other.overlaps(set);
    };
    const auto supersedes = [&](const DataSet& other) { return is_peer(other) && other.was_working; };
    const std::span before(sets.data(), &set), after(&set + 1, sets.data() + sets.size());
    const bool is_last_working = set.was_working && std::ranges::none_of(after, supersedes);
    const bool is_protected = set.state == State::kBeforeFailure
                                  ? std::ranges::none_of(before, is_peer) || is_last_working
                                  : set.state == State::kSetAside;
    if (!is_protected && set.overlaps(planned)) replaceable.push_back(set);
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

bool is_up(const Container& container) {
  const std::string health = string_at(container.inspected, {"State", "Health", "Status"});
  if (container.state == "exited") return int_at(container.inspected, {"State", "ExitCode"}) == 0;
  return container.is_running() && (health.empty() || health == "healthy");
}

// While a failure lasts, its checkpoint may be the only data that works.
static Result<> expire_checkpoints(const Machine& machine, const Store& store) {
  if (!machine.disk.exists(store.path() + "/data.json")) return {};
  const Result<Fd> lock = machine.disk.lock(store.path(), LockMode::kExclusiveIfFree);
  TRY(const std::vector<Exchange> exchanges, read_exchanges(machine.disk, store));
  if (!lock || !exchanges.empty()) return {};
  TRY(const std::vector<Container> containers, machine.engine.list_containers(store.project()));
  return discard_data_sets(machine, store, [&](const DataSet& set) {
    bool runs = false, is_down = false;
    for (const Container& container : containers)
      if (std::ranges::count(set.upgraded, container.service) > 0) {
        runs |= container.is_running();
        is_down |= !is_up(container);
      }
    const bool is_old = machine.now() - WallTime(Duration(set.time)) > kCheckpointLifetime;
    if (set.state == State::kBeforeFailure) return is_old && runs && !is_down;
    return is_old && set.state != State::kSetAside;
  });
}

Result<> expire_checkpoints(const Machine& machine) {
  Result<> result;
  for (const Store& store : Store(machine, "").list_others())
    if (Result<> expired = expire_checkpoints(machine, store); !expired) result = std::move(expired);
  return result;
}

}  // namespace panal::project
