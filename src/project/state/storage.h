// Finds out where the data of a mount is, how large it is, and which containers use it.
#pragma once
#include "project/state/data_sets.h"

namespace panal::project {

// `source` is as in Mount. A volume whose data is not in a local directory counts as a share. Returns a place
// without a path if there is nothing.
Result<Place> locate_data(const Machine& machine, const std::string& source);
// Whether the system keeps files of its own at the path or below it.
bool is_system_path(const Machine& machine, const std::string& path);

constexpr uint64_t kMaxPlainCopyBytes = 1'000'000'000, kMaxDatabaseCopyBytes = 20'000'000'000;
constexpr size_t kMaxCopiedEntries = 1'000'000;

struct DataSurvey {
  uint64_t size_bytes = 0;
  bool has_files = false;
  bool is_large = false;      // It exceeds a limit above.
  bool has_database = false;  // in its first three levels
  bool has_server_database = false;
  std::vector<std::string> mount_points = {}, restore_files = {};  // relative
};
enum class Extent { kUpToLimit, kUpToDatabaseLimit, kWhole };
// It enters neither the `excluded` paths, which are relative, nor another file system, nor what a restore
// has staged or set aside.
DataSurvey survey_data(const Disk& disk, const std::string& path, const std::vector<std::string>& excluded,
                       Extent extent);

enum class Use { kWrites, kWritesOrHolds };  // The second also counts a read-only mount.
// Whether the container has a mount in the part of the live data that the copy covers, or writes to one
// above.
Result<bool> uses_data(const Machine& machine, const Container& container, const DataCopy& copy, Use use);
// Returns the active containers that use the set's mounts. Outside the project, only those count that write
// to a mount itself or below it, unlike a file manager that mounts the whole disk.
Result<std::vector<Container>> list_data_users(const Machine& machine, const std::string& project,
                                               const DataSet& set, Use use);

}  // namespace panal::project
