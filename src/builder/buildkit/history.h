// Owns the records that `buildx history` lists. Each finished build is stored as <dir>/<key>, and its
// progress as <dir>/<key>.told. Records expire by age and count unless they are pinned.
#pragma once
#include <map>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "buildkit.pb.h"
#include "io/loop.h"

namespace panal {

class BuildHistory {
 public:
  BuildHistory(Loop& loop, std::string dir) : loop_(loop), dir_(std::move(dir)) {}

  // Returns all records by build reference, including running builds.
  const std::map<std::string, buildkit::BuildRecord>& records();
  void record_started(buildkit::BuildRecord record);
  Task<void> record_finished(buildkit::BuildRecord record, std::vector<std::string> progress);
  // Returns the recorded progress of a finished build, or kNotFound.
  Task<Result<std::vector<std::string>>> read_progress(std::string ref);
  Task<Result<>> set_pinned(std::string ref, bool pinned);
  Task<Result<>> remove(std::string ref);
  // Notified when a record is added, changed or removed, but not when it expires.
  Event& changed() { return changed_; }

 private:
  Task<Result<>> store(buildkit::BuildRecord record, std::vector<std::string> progress);
  void remove_expired();
  void remove_record(const std::string& ref);
  std::string record_path(const std::string& ref) const;

  Loop& loop_;
  std::string dir_;
  bool loaded_ = false;
  std::map<std::string, buildkit::BuildRecord> records_;
  Event changed_;
};

}  // namespace panal
