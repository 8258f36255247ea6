// The calls on volumes of the `panal` driver. They are a Panal extension, so Docker fails them with
// kNotFound.
//
// The primary is the node on which containers use a volume. Replicas are its copies on other nodes.
#pragma once
#include <optional>

#include "client/client.h"
#include "client/decode.h"
#include "model/doctor_report.h"

namespace panal::client {

struct VolumeReplica {
  std::string node;
  std::string state;
  std::optional<int64_t> lag_seconds;  // unset until the replica is complete

  static VolumeReplica decode(const Json& json);
};

struct VolumeFailover {
  std::string volume, node, node_id;
  std::optional<WallTime> lost_since;  // unset if it loses nothing

  static VolumeFailover decode(const Json& json);
};

struct ClusterVolumeInfo {
  std::string name;
  std::string state;
  std::string message;
  std::string primary;
  int64_t size_bytes = 0;
  std::vector<VolumeReplica> replicas;
  std::vector<std::string> warnings;  // includes one for each local volume that a failover left behind
  std::string primary_id = {};
  int64_t snapshot_bytes = 0;
  int64_t size_limit_bytes = 0;  // 0: none
  bool has_backup_schedule = false;
  std::optional<WallTime> last_backup = {};
  std::optional<VolumeFailover> next_failover = {};  // unset if no replica could take over

  static ClusterVolumeInfo decode(const Json& json);
};

struct RemovedVolume {
  std::string name, former_name;
  std::optional<WallTime> removed, expires;
  std::vector<std::string> nodes;
  int64_t size_bytes = 0;

  static RemovedVolume decode(const Json& json);
};

// An empty node lets the daemon choose one.
class ClusterVolumeApi {
 public:
  enum class Wait { kUntilDone, kNo };

  explicit ClusterVolumeApi(const Client& client) : client_(client) {}

  Result<std::vector<ClusterVolumeInfo>> list() const;
  Result<DoctorReport> problems() const;
  Result<std::vector<RemovedVolume>> list_removed() const;
  // Returns the volume's name. An empty `new_name` stands for the name before the removal.
  Result<std::string> undelete(const std::string& volume, const std::string& new_name) const;
  // Deletes a volume, or one that was removed before, without a delay. With `force`, it need not exist.
  Result<> purge(const std::string& volume, bool force) const;
  // Stops the reports of data that a service has left in a `local` volume.
  Result<> dismiss(const std::string& volume, const std::string& node) const;
  // Returns what fail_over() would do to each volume that is affected.
  Result<std::vector<VolumeFailover>> preview_failover(const std::string& volume,
                                                       const std::string& node) const;
  // Makes `node` the volume's primary without losing data. The volume's services move with it.
  Result<ClusterVolumeInfo> move(const std::string& volume, const std::string& node, Wait wait) const;
  // Promotes the replica on `node` while the primary is down.
  Result<ClusterVolumeInfo> fail_over(const std::string& volume, const std::string& node) const;
  // Converts the local volume of this name on `node` to a cluster volume with these driver options.
  Result<> adopt(const std::string& volume, const std::string& node, const Json& options) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
