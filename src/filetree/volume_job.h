// What the daemon and the volume commands of panal-unpack send each other. The job is a JSON argument. The
// reports are JSON lines on a socket, because standard input and output carry the data.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "io/volume_streams.h"
#include "model/id_map.h"

namespace panal {

inline constexpr int kVolumeReportFd = 3;

// This directory exists only while a volume has a received version or a partial transfer.
inline std::string replica_state_path(const std::string& state_dir) { return state_dir + "/replica"; }
// This directory has the blocks that senders have recovered from replicas, until VolumePool::repair() applies
// them. Each file is named like the clones that it repairs, and has its blocks at their offsets.
inline std::string repairs_path(const std::string& state_dir) { return state_dir + "/repairs"; }

template <class A>
void fields(A& a, IdRange& r) {
  a("container_id", r.container_id);
  a("host_id", r.host_id);
  a("count", r.count);
}
template <class A>
void fields(A& a, VolumeTree& t) {
  a("manifest_path", t.manifest_path);
  a("content_dir", t.content_dir);
  a("live_dir", t.live_dir);
}
template <class A>
void fields(A& a, PathList& l) {
  a("count", l.count);
  a("paths", l.paths);
}

struct VolumeJob {
  IdMap ids;
  std::string state_dir;
  VolumeTree tree;           // What to read. For `receive`, the snapshot with the latest checksums.
  std::string target;        // The directory or file to write, or the archive whose label is read.
  std::string label_base64;  // The label of a transfer or a backup.

  // For `send`.
  std::vector<VolumeTree> bases;
  // These select SendOptions::Mode::kPreCopy, kVerify and kVerifyTrustingSender. With none, it is kCopy.
  bool is_pre_copy = false, verifies = false, trusts_sender = false;
};
template <class A>
void fields(A& a, VolumeJob& j) {
  a("uids", j.ids.uids);
  a("gids", j.ids.gids);
  a("state_dir", j.state_dir);
  a("tree", j.tree);
  a("target", j.target);
  a("bases", j.bases);
  a("label", j.label_base64);
  a("pre_copy", j.is_pre_copy);
  a("verify", j.verifies);
  a("trust_sender", j.trusts_sender);
}

// The last report of a command has its result.
struct VolumeJobReport {
  // Asks the daemon to grow the volume pool (io/volume_pool.h). The command waits for one byte in response.
  int64_t reserve_bytes = 0;
  int64_t done_bytes = 0, total_bytes = 0;

  bool is_disk_full = false;  // Carries the error reason kPoolFull to the daemon.
  bool is_conflict = false;   // Carries the error code kConflict, which has no exit status.
  std::string label_base64;   // Of a replica's files or of an archive.
  SendResult sent;
  BackupResult backup;
};
template <class A>
void fields(A& a, VolumeJobReport& r) {
  a.opt("reserve", r.reserve_bytes);
  a.opt("done", r.done_bytes);
  a.opt("total", r.total_bytes);
  a.opt("disk_full", r.is_disk_full);
  a.opt("conflict", r.is_conflict);
  a.opt("label", r.label_base64);
  a.opt("data_bytes", r.sent.data_bytes);
  a.opt("compared_hashes", r.sent.compared_hashes);
  a.opt("damaged_count", r.sent.damaged_count);
  a.opt("damaged_paths", r.sent.damaged_paths);
  a("repairable", r.sent.repairable);
  a("unrecovered", r.sent.unrecovered);
  a("undecided", r.sent.undecided);
  a.opt("file_count", r.backup.file_count);
  a.opt("size", r.backup.size_bytes);
  a.opt("panal_backup", r.backup.is_panal_backup);
  a("damaged_in_backup", r.backup.damaged);
}

}  // namespace panal
