#include "client/cluster_volumes.h"

#include "base/json.h"

namespace panal::client {

VolumeReplica VolumeReplica::decode(const Json& json) {
  VolumeReplica out{
      .node = string_at(json, {"Node"}), .state = string_at(json, {"State"}), .lag_seconds = {}};
  if (find_at(json, {"LagSeconds"})) out.lag_seconds = int_at(json, {"LagSeconds"});
  return out;
}

VolumeFailover VolumeFailover::decode(const Json& json) {
  return {.volume = string_at(json, {"Volume"}),
          .node = string_at(json, {"Node"}),
          .node_id = string_at(json, {"NodeID"}),
          .lost_since = parse_rfc3339(string_at(json, {"LostSince"}))};
}

RemovedVolume RemovedVolume::decode(const Json& json) {
  return {.name = string_at(json, {"Name"}),
          .former_name = string_at(json, {"FormerName"}),
          .removed = parse_rfc3339(string_at(json, {"RemovedAt"})),
          .expires = parse_rfc3339(string_at(json, {"ExpiresAt"})),
          .nodes = strings_at(json, {"Nodes"}),
          .size_bytes = int_at(json, {"SizeBytes"})};
}

ClusterVolumeInfo ClusterVolumeInfo::decode(const Json& json) {
  ClusterVolumeInfo out{
      .name = string_at(json, {"Name"}),
      .state = string_at(json, {"Status", "State"}),
      .message = string_at(json, {"Status", "Message"}),
      .primary = string_at(json, {"Status", "Primary"}),
      .size_bytes = int_at(json, {"Status", "SizeBytes"}),
      .replicas = decode_list<VolumeReplica>(json, {"Status", "Replicas"}),
      .warnings = strings_at(json, {"Status", "Warnings"}),
      .primary_id = string_at(json, {"Status", "PrimaryID"}),
      .snapshot_bytes = int_at(json, {"Status", "SnapshotBytes"}),
      .size_limit_bytes = int_at(json, {"Status", "SizeLimitBytes"}),
      .has_backup_schedule = !string_at(json, {"Options", "backup"}).empty(),
      .last_backup = std::max(parse_rfc3339(string_at(json, {"Status", "LastBackupAt"})),
                              parse_rfc3339(string_at(json, {"Status", "LastOffsiteBackupAt"})))};
  if (const Json* failover = find_at(json, {"Status", "NextFailover"}))
    out.next_failover = VolumeFailover::decode(*failover);
  for (const Json& copy : array_at(json, {"Status", "Diverged"}))
    out.warnings.push_back("the local volume " + string_at(copy, {"Volume"}) + " on " +
                           string_at(copy, {"Node"}) + " has writes that a failover left behind");
  return out;
}

static Query volume_query(const std::string& volume, std::string_view action) {
  return Query(object_path("volumes", volume, action));
}

Result<std::vector<ClusterVolumeInfo>> ClusterVolumeApi::list() const {
  return decode_list_response<ClusterVolumeInfo>(client_.get("/panal/cluster-volumes"));
}

Result<DoctorReport> ClusterVolumeApi::problems() const {
  TRY(const Json response, client_.get("/panal/volume-problems"));
  return from_json<DoctorReport>(response);
}

Result<std::vector<RemovedVolume>> ClusterVolumeApi::list_removed() const {
  return decode_list_response<RemovedVolume>(client_.get("/panal/removed-volumes"));
}

Result<std::string> ClusterVolumeApi::undelete(const std::string& volume, const std::string& new_name) const {
  TRY(const Json response,
      client_.post(volume_query(volume, "undelete").add_if_set("name", new_name).target()));
  return string_at(response, {"Name"});
}

Result<> ClusterVolumeApi::purge(const std::string& volume, bool force) const {
  return client_.remove(
      Query(object_path("volumes", volume)).add_flag("force", force).add_flag("purge", true).target());
}

Result<> ClusterVolumeApi::dismiss(const std::string& volume, const std::string& node) const {
  TRYV(client_.post(volume_query(volume, "dismiss").add_if_set("node", node).target()));
  return {};
}

Result<std::vector<VolumeFailover>> ClusterVolumeApi::preview_failover(const std::string& volume,
                                                                       const std::string& node) const {
  return decode_list_response<VolumeFailover>(
      client_.get(volume_query(volume, "failover").add_if_set("node", node).target()));
}

Result<ClusterVolumeInfo> ClusterVolumeApi::move(const std::string& volume, const std::string& node,
                                                 Wait wait) const {
  Query query = volume_query(volume, "move");
  query.add_if_set("node", node).add_flag("detach", wait == Wait::kNo);
  return decode_response<ClusterVolumeInfo>(client_.post(query.target()));
}

Result<ClusterVolumeInfo> ClusterVolumeApi::fail_over(const std::string& volume,
                                                      const std::string& node) const {
  return decode_response<ClusterVolumeInfo>(
      client_.post(volume_query(volume, "failover").add_if_set("node", node).target()));
}

Result<> ClusterVolumeApi::adopt(const std::string& volume, const std::string& node,
                                 const Json& options) const {
  TRYV(client_.post(volume_query(volume, "adopt").add_if_set("node", node).target(),
                    JsonObject{{"DriverOpts", options}}));
  return {};
}

}  // namespace panal::client
