// Owns the records that `buildx history` lists. Each finished build is stored as <dir>/<key>, and its
// progress as <dir>/<key>.told. Records expire by age and count unless they are pinned.
#pragma once
#include <map>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "buildkit.pb.h"
#include "io/loop.h"
#include "io/rpc/grpc.h"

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

// ---- The gRPC methods behind `buildx history`

// Streams the records. Filters are ignored because the client applies them too. Without `early_exit`, the
// stream continues with changes.
Task<RpcStatus> serve_list_history(Loop& loop, BuildHistory& history, IncomingCall& call);
// Removes, pins or unpins one record. A request to finalize a record changes nothing.
Task<RpcStatus> serve_update_history(BuildHistory& history, IncomingCall& call);
// Streams the recorded progress of a finished build.
Task<RpcStatus> replay_build_status(BuildHistory& history, IncomingCall& call, std::string ref);

}  // namespace panal
