// Copies a container's writable layer and its log to a staging directory while Docker runs, and moves them
// into the imported container.
#pragma once
#include "migration/host.h"
#include "migration/journal.h"
#include "migration/tree_copy.h"

namespace panal::migration {

class ContainerFiles {
 public:
  ContainerFiles(const Host& host, const Journal& journal, std::string id)
      : host_(host), journal_(journal), id_(std::move(id)), docker_(Host::connect(journal.docker_socket)) {}

  // Does the part that needs Docker's API. `container` is its current inspect output.
  Result<> read_from_docker(const Json& container);
  // Brings the copy of the writable layer up to date.
  Result<> copy_layer();
  Result<> install() const;
  // If not, reading the layer takes a commit, which must wait until the container has stopped.
  bool has_layer_directory() const { return layer_.has_value(); }

 private:
  std::string staged(const std::string& name) const {
    return journal_.staging_dir() + "/" + id_ + "/" + name;
  }
  std::string find_upper_dir(const Json& container) const;
  Result<> copy_committed_layer();
  Result<> convert_local_log(bool has_tty);
  Result<> link_json_logs(const std::string& directory) const;

  const Host& host_;
  const Journal& journal_;
  std::string id_;
  client::Client docker_;
  std::optional<TreeCopy> layer_;      // unset if the storage driver has no such directory
  std::string committed_state_;        // the container's State at its last commit
  std::optional<WallTime> log_until_;  // the time of the last converted line
};

}  // namespace panal::migration
