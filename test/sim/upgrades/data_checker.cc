#include "sim/upgrades/data_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/path.h"

namespace panal::upgrade_sim {

DataChecker::DataChecker(World& world, const Layout& layout, Programs& programs)
    : world_(world), layout_(layout), programs_(programs) {
  programs.on_start = std::bind_front(&DataChecker::check_start, this);
}

// Returns an empty string unless the path is that of a store's live file.
std::string DataChecker::find_store(const std::string& path) const {
  for (const auto& [name, store] : layout_.stores)
    if (path.starts_with(store.path) &&
        std::ranges::count(store.list_files(), path.substr(store.path.size())) > 0)
      return name;
  return "";
}

// An absent file is null.
std::vector<InodePtr> DataChecker::find_files(const std::string& name) const {
  const Store& store = layout_.stores.at(name);
  std::vector<InodePtr> files;
  for (const std::string& file : store.list_files()) files.push_back(world_.disk.find(store.path + file));
  return files;
}

DataChecker::Rows DataChecker::read_rows(const std::string& store) const {
  const InodePtr file = find_files(store).back();
  return file ? parse_rows(file->content).value_or(Rows()) : Rows();
}

void DataChecker::read_transfers() {
  for (const auto& [from, to, file, is_copy] : std::exchange(world_.mover.transfers, {})) {
    const std::string name = find_store(from);
    if (name.empty()) continue;
    const Store& store = layout_.stores.at(name);
    world_.expect(store.exclusion != Store::Exclusion::kLabel,
                  "a label excludes " + from + ", which has gone to " + to);
    batches_.back().stores.insert(name);
    departures_[file] = {name, batches_.size() - 1};
    if (is_copy) {
      copies_.insert(file);
      continue;
    }
    copies_.erase(file);  // A checkpoint may return and be set aside within one command.
    set_aside_[file] = file->content;
    for (const SimContainer& container : world_.engine.containers)
      world_.expect(!container.held.contains(layout_.name_mount(name)),
                    fmt::format("{} has moved while {} runs", from, container.name));
  }
}

void DataChecker::check_start(const SimContainer& container) {
  read_transfers();
  for (const auto& [name, store] : layout_.stores) {
    if (!container.held.contains(layout_.name_mount(name))) continue;
    const std::vector<InodePtr> files = find_files(name);
    const auto read = [](const InodePtr& file) { return file ? parse_rows(file->content) : Rows(); };
    const auto is_sound = [&](const InodePtr& file) {
      return read(file) && read(file) == read(files.back());
    };
    world_.expect(std::ranges::all_of(files, is_sound),
                  container.name + " has started on a torn copy of " + store.path);
    if (departures_.contains(files.back())) check_mixture(name, departures_.at(files.back()));
  }
}

// The store has returned. Of a row that went to it and to another store of its batch, both or neither have
// it.
void DataChecker::check_mixture(const std::string& store, const Departure& departure) {
  const Rows own = read_rows(store);
  for (const std::string& other : batches_.at(departure.batch).stores) {
    const Rows others = read_rows(other);
    for (size_t number = 0; number < programs_.rows.size(); ++number) {
      const std::vector<std::string>& stores = programs_.rows[number].stores;
      if (own.contains(number) == others.contains(number)) continue;
      const bool is_shared = std::ranges::count(stores, store) > 0 && std::ranges::count(stores, other) > 0;
      if (is_shared && !split_.contains(number))
        world_.expect(false,
                      fmt::format("a container has started on a mixture: row {} is in only one of {} and {}",
                                  number, store, other));
    }
  }
}

void DataChecker::begin_command(Rewind rewind) {
  // An unfinished exchange belongs to the command that has begun it.
  if (!has_unfinished_exchange(world_)) rewind_ = Rewind::kForbidden;
  rewind_ = std::max(rewind_, rewind);
  Batch& batch = batches_.emplace_back();
  for (const SimContainer& container : world_.engine.containers) batch.images.insert(container.image.id);
}

void DataChecker::check_acknowledged_rows() {
  std::map<std::string, Rows> live, aside;
  for (const auto& [name, store] : layout_.stores) live[name] = read_rows(name);
  for (const auto& [file, content] : set_aside_)
    aside[departures_.at(file).store].merge(parse_rows(content).value_or(Rows()));
  const auto earlier = std::exchange(absent_, {});
  for (size_t number = 0; number < programs_.rows.size(); ++number) {
    const Row& row = programs_.rows[number];
    const auto has_row = [&](const std::string& store) { return live.at(store).contains(number); };
    for (const std::string& store : row.stores) {
      if (has_row(store)) continue;
      if (std::ranges::any_of(row.stores, has_row)) split_.insert(number);
      absent_.emplace(store, number);
      if (!row.is_acknowledged || earlier.contains({store, number})) continue;
      const bool is_aside = aside[store].contains(number);
      world_.count("a person sets acknowledged rows aside");
      world_.expect(is_aside && rewind_ == Rewind::kRequested,
                    fmt::format("row {}, which {} has acknowledged, {} {}", number, row.writer,
                                is_aside ? "was rewound in" : "is lost from", store));
    }
  }
}

void DataChecker::check_copies() {
  std::set<InodePtr> present;
  for (const auto& [path, file] : world_.disk.list_all_files()) present.insert(file);
  for (const auto& [file, content] : set_aside_)
    world_.expect(present.contains(file) && file->content == content,
                  "data of " + departures_.at(file).store + " that was set aside is gone or has changed");
  std::erase_if(copies_, [&present](const InodePtr& file) { return !present.contains(file); });
  std::map<std::pair<std::string, Batch>, size_t> counts;
  for (const InodePtr& file : copies_) {
    const auto& [store, batch] = departures_.at(file);
    const size_t limit = (has_setback_ ? 3 : 1) * layout_.stores.at(store).list_files().size();
    world_.expect(++counts[{store, has_setback_ ? batches_.at(batch) : Batch()}] <= limit,
                  "copies of " + store + " pile up");
  }
}

void DataChecker::end_command() {
  read_transfers();
  if (has_unfinished_exchange(world_)) return world_.count("an exchange is left unfinished");
  for (const auto& [name, store] : layout_.stores)
    for (const InodePtr& file : find_files(name)) {
      departures_.erase(file);
      copies_.erase(file);
      set_aside_.erase(file);
    }
  check_copies();
  check_acknowledged_rows();
}

void DataChecker::note_removal(const project::DataSet& set) {
  for (const project::DataCopy& copy : set.copies)
    for (const auto& [path, file] :
         lifetime_sim::MemoryDisk::list_files(world_.disk.find(copy.directory), ""))
      set_aside_.erase(file);
}

void DataChecker::check_expiry() {
  if (!copies_.empty())
    world_.expect(false,
                  "a checkpoint of " + departures_.at(*copies_.begin()).store + " has outlived its time");
}

DataChecker::StoredRows DataChecker::list_missing_rows(size_t end) const {
  StoredRows missing = absent_;
  std::erase_if(missing, [&](const auto& entry) {
    return entry.second >= end || !programs_.rows[entry.second].is_acknowledged;
  });
  return missing;
}

void DataChecker::check_leaks() {
  const auto listed = project::list_data(world_.machine());
  world_.expect(listed.has_value(), "the data cannot be listed");
  std::vector<std::string> directories;
  for (const project::ListedData& entry : listed.value_or(std::vector<project::ListedData>()))
    for (const project::DataCopy& copy : entry.set.copies) {
      directories.push_back(copy.directory);
      world_.expect(world_.disk.exists(copy.directory + "/data"),
                    "the list has the absent " + copy.directory);
    }
  for (const auto& [path, file] : world_.disk.list_all_files()) {
    const bool is_copy =
        path.contains(kCheckpointsName) || is_within(path, lifetime_sim::kStateDirectory + "/data");
    const auto has_file = [&path](const std::string& directory) { return is_within(path, directory); };
    if (is_copy || set_aside_.contains(file))
      world_.expect(std::ranges::any_of(directories, has_file), path + " has leaked");
  }
}

}  // namespace panal::upgrade_sim
