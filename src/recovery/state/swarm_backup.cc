#include "recovery/state/swarm_backup.h"

#include "base/json.h"
#include "base/version.h"
#include "model/release.h"

namespace panal {

struct BackupHeader {
  int format = 1;
  std::string version, time, cluster_id;
  uint16_t data_port = kDataPort;
  uint64_t bytes = 0;  // the size of the snapshot that follows
};
template <class A>
void fields(A& a, BackupHeader& header) {
  a("Format", header.format);
  a("Version", header.version);
  a("Time", header.time);
  a("ClusterID", header.cluster_id);
  a("DataPathPort", header.data_port);
  a("Bytes", header.bytes);
}

std::string encode_swarm_backup(const Store& store, const Membership& membership, WallTime now) {
  const std::string snapshot = store.snapshot();
  const BackupHeader header{.version = kVersion,
                            .time = rfc3339(now),
                            .cluster_id = membership.cluster_id,
                            .data_port = membership.data_port,
                            .bytes = snapshot.size()};
  return encode_json(header) + "\n" + snapshot;
}

// Parses and validates the first line of a backup. `header_end` is the position of its newline, or npos.
static Result<BackupHeader> read_header(const std::string& text, size_t header_end) {
  const auto header =
      decode_json<BackupHeader>(header_end == std::string::npos ? "" : text.substr(0, header_end));
  if (!header || header->cluster_id.empty())
    return fail(Code::kInvalid,
                "the input is not a swarm backup: use a file created by \"panal swarm backup\"");
  if (header->format != 1 || parse_release(header->version) > parse_release(kVersion))
    return fail(Code::kUnsupported, "this backup was created by a newer release (Panal " + header->version +
                                        "): upgrade this node first");
  const uint64_t bytes = text.size() - header_end - 1;
  if (bytes != header->bytes)
    return fail(Code::kInvalid, "the backup is damaged: it has " + std::to_string(bytes) +
                                    " bytes, expected " + std::to_string(header->bytes));
  return *header;
}

Result<SwarmBackup> decode_swarm_backup(std::string text) {
  const size_t header_end = text.find('\n');
  TRY(const BackupHeader header, read_header(text, header_end));
  text.erase(0, header_end + 1);
  return SwarmBackup{std::move(text), header.data_port};
}

}  // namespace panal
