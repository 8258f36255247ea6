// Builds of the last days, as `buildx history` lists them, with what their clients were told: <dir>/<key> and
// <dir>/<key>.told. The oldest go first; pinned ones stay.
#pragma once
#include <map>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "io/loop.h"
#include "kit.pb.h"

namespace panal {

class BuildHistory {
 public:
  BuildHistory(Loop& loop, std::string dir) : loop_(loop), dir_(std::move(dir)) {}

  /// By reference, also those that run.
  const std::map<std::string, kit::BuildRecord>& records();
  void record_started(kit::BuildRecord record);
  Task<void> record_finished(kit::BuildRecord record, std::vector<std::string> progress);
  /// What was shown of a build that has ended; kNotFound: there is none.
  Task<Result<std::vector<std::string>>> read_progress(std::string ref);
  Task<Result<>> set_pinned(std::string ref, bool pinned);
  Task<Result<>> remove(std::string ref);
  /// Something has begun, ended or gone.
  Event& changed() { return changed_; }

 private:
  Task<Result<>> store(kit::BuildRecord record, std::vector<std::string> progress);
  void remove_expired();
  void remove_files(const std::string& ref);
  std::string record_path(const std::string& ref) const;

  Loop& loop_;
  std::string dir_;
  bool loaded_ = false;
  std::map<std::string, kit::BuildRecord> records_;
  Event changed_;
};

}  // namespace panal
