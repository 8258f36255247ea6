// The checkpoints of a project, and its data that was set aside. Later releases must keep reading the keys.
#pragma once
#include "project/state/survey.h"

namespace panal::project {

constexpr Duration kCheckpointLifetime = std::chrono::days(7);

using Images = std::map<std::string, std::string>;  // the IDs, by service

struct DataCopy {
  std::string source = {};             // as in Mount
  std::string path = {};               // of the live data, without links
  std::string directory = {};          // as in CopyJob
  std::vector<std::string> kept = {};  // the relative paths that are neither copied nor exchanged
  uint64_t size_bytes = 0;
};

// The data that some services share, as it was at one moment. Its copies return together or not at all.
struct DataSet {
  enum class State {
    kIncomplete,
    kCheckpoint,
    kBeforeFailure,  // The deployment after it has failed, and the live data may be that of its images.
    kSetAside,       // Only a person removes it.
  };
  std::string id = {}, deployment = {};
  State state = State::kIncomplete;
  int64_t time = 0;  // in Unix nanoseconds
  std::vector<DataCopy> copies = {};
  Images images = {};                      // with which its clients ran
  Images newer_images = {};                // to which they were upgraded afterwards
  bool was_working = true;                 // The clients worked on it.
  std::vector<std::string> replaced = {};  // the IDs of the sets whose place a planned one takes. Not stored.

  // These decide the undo of its deployment.
  std::vector<std::string> upgraded = {};   // the clients that get another image, or are new
  std::vector<std::string> others = {};     // the remaining clients that can promise a write
  std::vector<std::string> databases = {};  // the servers that only the clients are known to use
  bool must_stay = false;                   // It lacks a database, or one of the others has run since.

  bool overlaps(const DataSet& other) const;
  bool covers(const DataSet& other) const;
  uint64_t count_bytes() const;
  std::vector<std::string> list_paths() const;
};
using DataSets = std::vector<DataSet>;  // the oldest first

// An exchange that has begun. The daemon starts no container of the project while it is stored.
struct Exchange {
  DataSet incoming = {}, outgoing = {};  // with their copies in the same order
  bool is_vacated = false;               // All live data has left.
};

Result<DataSets> read_data_sets(const Disk& disk, const Store& store);
Result<> write_data_sets(Disk& disk, const Store& store, const DataSets& sets);
Result<std::vector<Exchange>> read_exchanges(const Disk& disk, const Store& store);
Result<> write_exchanges(Disk& disk, const Store& store, const std::vector<Exchange>& exchanges);

// Returns the images of the home's current release.
Images list_recorded_images(const HomeState& home);
// Returns the images to which the live data belongs, which are mostly those that have last run.
Images find_data_images(const HomeState& home, const Images& recorded);
// Whether the set's clients show that they work on the live data.
bool has_working_clients(const DataSet& set, const HomeState& home, WallTime now);
// Returns the sets whose place a planned checkpoint takes. Until an upgrade succeeds, two of those with the
// same images stay: the first one before a failure, and the last one on which the clients have worked.
DataSets list_replaceable(const DataSets& sets, const DataSet& planned, const Images& recorded,
                          const HomeState& home, WallTime now);
// The caller holds the store's lock.
Result<> discard_data_sets(const Machine& machine, const Store& store,
                           const std::function<bool(const DataSet&)>& is_selected);
// Whether the container runs and is healthy, or has finished.
bool is_up(const Container& container);
bool may_be_failing(const std::string& service, const HomeState& home, WallTime now);

// These three are for the daemon and for people.
struct ListedData {
  std::string project = {};
  DataSet set = {};
};
// Returns the complete sets of all projects on the machine, also of removed ones.
Result<std::vector<ListedData>> list_data(const Machine& machine);
Result<> remove_data(const Machine& machine, const std::string& project, const std::string& id);
// Removes the checkpoints of all projects that are older than their lifetime.
Result<> expire_checkpoints(const Machine& machine);

inline constexpr auto kDataStateNames =
    std::to_array<std::string_view>({"incomplete", "checkpoint", "before-failure", "set-aside"});
inline std::string_view name_of(DataSet::State state) { return kDataStateNames[static_cast<size_t>(state)]; }
inline bool from_name(std::string_view name, DataSet::State& state) {
  return find_enum(kDataStateNames, name, state);
}
template <class A>
void fields(A& a, DataCopy& copy) {
  a("Source", copy.source);
  a("Path", copy.path);
  a("Directory", copy.directory);
  a.opt("Kept", copy.kept);
  a("Size", copy.size_bytes);
}
template <class A>
void fields(A& a, DataSet& set) {
  a("ID", set.id);
  a("Deployment", set.deployment);
  a("State", set.state);
  a("Time", set.time);
  a("Copies", set.copies);
  a("Images", set.images);
  a.opt("NewerImages", set.newer_images);
  a("WasWorking", set.was_working);
  a.opt("Upgraded", set.upgraded);
  a.opt("Others", set.others);
  a.opt("Databases", set.databases);
  a.opt("MustStay", set.must_stay);
}
template <class A>
void fields(A& a, ListedData& listed) {
  a("Project", listed.project);
  fields(a, listed.set);
}

}  // namespace panal::project
