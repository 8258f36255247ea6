// Replaces the data of a `local` volume or a bind mount. The new data is staged on the same file system, and
// the present data is only renamed, so nothing is lost and no step but the first takes long.
//
// A bind mount's directory stays, because it may be a mount point or a shell's working directory. The names
// of the files show how far a replacement has come, so each step can be repeated with the same stamp.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

// Downloads a directory into the empty `dir`. Adds the files that it has skipped, and warnings, to `reply`.
Task<Result<>> extract_item(const BackupEngine& engine, const NodeRequest& request, const BackupItem& item,
                            Repository& repository, std::string dir, NodeReply& reply);
Result<> check_space(const std::string& dir, int64_t size_bytes);

class DataReplacement {
 public:
  // The request has the item, and outlives the object. An empty stamp selects a new one.
  static Task<Result<DataReplacement>> open(const BackupEngine& engine, const NodeRequest& request);

  const std::string& path() const { return path_; }
  // Fails if the replacement could not work. Returns the paths below a bind mount that stay in place.
  Task<Result<std::vector<std::string>>> inspect() const;
  // Whether a running container could tamper with the staged data.
  bool is_exposed() const;
  Task<Result<>> check_has_space() const;
  Task<Result<>> stage(Repository& repository, NodeReply& reply) const;
  // No container may use the item. It sets `saved_as` and `saved_origin`.
  Task<Result<>> exchange(std::vector<std::string> kept, NodeReply& reply) const;
  // Returns the previous data to its place, however far exchange() has come, and keeps what it finds there.
  Task<Result<>> revert(std::vector<std::string> kept, NodeReply& reply) const;
  Task<Result<bool>> has_previous_data() const;
  Task<void> remove_staged() const;
  // Clears `saved_as` if that has nothing.
  Task<void> remove_previous_if_empty(NodeReply& reply) const;

 private:
  DataReplacement(const BackupEngine& engine, const NodeRequest& request)
      : engine_(engine), request_(request), item_(request.transfers.front().item), stamp_(request.stamp) {}

  bool is_volume() const { return item_.host_path().empty(); }
  std::string staged_path() const { return prefix_ + kStagedSuffix + "-" + stamp_; }
  std::string partial_path() const { return prefix_ + kStagedSuffix + ".part"; }
  // Returns a path, or the name of a volume.
  std::string name_for(std::string suffix) const;
  template <class Work>
  auto on_disk(Work work) const {
    return engine_.restic.shares.access_all({UserPath::tree(path_)}, std::move(work));
  }
  Task<Result<>> locate();
  Task<Result<bool>> has_path(std::string path) const;
  Task<void> remove_partial() const;
  Task<Result<>> move_in(std::string incoming, std::string suffix, std::vector<std::string> kept,
                         NodeReply& reply) const;

  const BackupEngine& engine_;
  const NodeRequest& request_;
  const BackupItem& item_;
  std::string stamp_;
  std::string path_;    // of the data, without symbolic links
  std::string prefix_;  // of the paths beside it, or inside it if it is a mount point
};

}  // namespace panal
