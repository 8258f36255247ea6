#include "client/volume_data.h"

#include "client/frames.h"

namespace panal::client {

VolumeSnapshot VolumeSnapshot::decode(const Json& json) {
  return {.name = string_at(json, {"Name"}),
          .created = parse_rfc3339(string_at(json, {"CreatedAt"})),
          .size_bytes = int_at(json, {"SizeBytes"}),
          .group = strings_at(json, {"Group"})};
}

VolumeBackup VolumeBackup::decode(const Json& json) {
  return {.file = string_at(json, {"File"}),
          .swarm_id = string_at(json, {"SwarmID"}),
          .volume_id = string_at(json, {"VolumeID"}),
          .volume = string_at(json, {"Volume"}),
          .created = parse_rfc3339(string_at(json, {"CreatedAt"})),
          .is_own = bool_at(json, {"Own"}),
          .has_checksums = bool_at(json, {"HasChecksums"}),
          .file_count = int_at(json, {"Files"}),
          .size_bytes = int_at(json, {"SizeBytes"})};
}

VolumeRestore VolumeRestore::decode(const Json& json) {
  return {.previous = string_at(json, {"Previous"}),
          .is_created = bool_at(json, {"Created"}),
          .group = strings_at(json, {"Group"}),
          .warnings = strings_at(json, {"Warnings"})};
}

ReplicaVerification ReplicaVerification::decode(const Json& json) {
  return {.node = string_at(json, {"Node"}),
          .repaired_files = int_at(json, {"RepairedFiles"}),
          .repaired_primary_files = int_at(json, {"RepairedPrimaryFiles"}),
          .error = string_at(json, {"Error"})};
}

static const char* collection_of(const SnapshotChoice& snapshot) {
  return snapshot.is_for_group ? "group-snapshots" : "snapshots";
}

static Result<Json> post_archive(const Client& client, const std::string& path, int archive_fd) {
  std::string body;
  const auto collect = [&](std::string_view data) {
    body += data;
    return true;
  };
  TRYV(client.upload("POST", path, archive_fd, collect, {{"Content-Type", "application/octet-stream"}}));
  return parse_json(body);
}

Result<VolumeSnapshot> VolumeDataApi::create_snapshot(const SnapshotChoice& snapshot) const {
  Query request = query(collection_of(snapshot));
  request.add_if_set("name", snapshot.name).add_flag("skip-hooks", snapshot.skips_hooks);
  return decode_response<VolumeSnapshot>(client_.post(request.target()));
}

Result<std::vector<VolumeSnapshot>> VolumeDataApi::list_snapshots() const {
  return decode_list_response<VolumeSnapshot>(client_.get(query("snapshots").target()));
}

Result<> VolumeDataApi::remove_snapshot(const SnapshotChoice& snapshot) const {
  return client_.remove(object_path("volumes", volume_) +
                        object_path(collection_of(snapshot), snapshot.name));
}

Result<> VolumeDataApi::back_up(const SnapshotChoice& snapshot, const BodySink& sink) const {
  Query request = query("backup");
  request.add_if_set("snapshot", snapshot.name).add_flag("skip-hooks", snapshot.skips_hooks);
  request.add_flag("multiplex", true);

  constexpr size_t kMaxErrorBytes = 64 << 10;
  FrameReader frames;
  std::string error;
  Result<> streamed = client_.stream("POST", "/panal" + request.target(), [&](std::string_view data) -> bool {
    while (const auto chunk = frames.next_chunk(data)) {
      if (chunk->stream == StreamId::kSystemError)
        error += chunk->payload;
      else if (!sink(chunk->payload))
        return false;
    }
    return error.size() < kMaxErrorBytes;
  });
  if (!error.empty()) return fail(Code::kInternal, error);
  return streamed;
}

Result<std::vector<VolumeBackup>> VolumeDataApi::list_backups() const {
  return decode_list_response<VolumeBackup>(client_.get(query("backups").target()));
}

Result<std::vector<ReplicaVerification>> VolumeDataApi::verify(bool trusts_primary) const {
  return decode_list_response<ReplicaVerification>(
      client_.post(query("verify").add_flag("trust-primary", trusts_primary).target()));
}

Result<VolumeRestore> VolumeDataApi::restore(const Query& request) const {
  return decode_response<VolumeRestore>(client_.post(request.target()));
}

Result<VolumeRestore> VolumeDataApi::restore_snapshot(const SnapshotChoice& snapshot) const {
  return restore(query("restore").add(snapshot.is_for_group ? "group-snapshot" : "snapshot", snapshot.name));
}

Result<VolumeRestore> VolumeDataApi::restore_local_volume(const std::string& source,
                                                          const std::string& node) const {
  return restore(query("restore").add("from", source).add_if_set("node", node));
}

Result<VolumeRestore> VolumeDataApi::restore_stored_backup(const std::string& file) const {
  return restore(query("restore").add("backup", file));
}

Result<VolumeRestore> VolumeDataApi::restore_backup(int backup_fd) const {
  return decode_response<VolumeRestore>(post_archive(client_, query("restore").target(), backup_fd));
}

Result<VolumeBackup> check_volume_backup(const Client& client, int backup_fd) {
  return decode_response<VolumeBackup>(post_archive(client, "/panal/backup-check", backup_fd));
}

}  // namespace panal::client
