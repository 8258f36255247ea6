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

class KitHistory {
 public:
  KitHistory(Loop& loop, std::string dir) : loop_(loop), dir_(std::move(dir)) {}

  /// By reference, also those that run.
  const std::map<std::string, kit::BuildRecord>& all();
  void begun(kit::BuildRecord record);
  Task<void> ended(kit::BuildRecord record, std::vector<std::string> told);
  /// What was shown of a build that has ended; kNotFound: there is none.
  Task<Result<std::vector<std::string>>> told(std::string ref);
  Task<Result<>> pin(std::string ref, bool pinned);
  Task<Result<>> remove(std::string ref);
  /// Something has begun, ended or gone.
  Event& changed() { return changed_; }

 private:
  Task<Result<>> store(kit::BuildRecord record, std::vector<std::string> told);
  void drop_old();
  void drop(const std::string& ref);
  std::string path(const std::string& ref) const;

  Loop& loop_;
  std::string dir_;
  bool loaded_ = false;
  std::map<std::string, kit::BuildRecord> records_;
  Event changed_;
};

}  // namespace panal
