// The primary's end of replication. For each link, it brings the replica up to date whenever that is
// requested, and retries with a backoff. It sends nothing while the replica is current.
#pragma once
#include "agent/volumes/decisions.h"
#include "agent/volumes/snapshots.h"

namespace panal {

class VolumeCall;

class VolumeSender {
 public:
  VolumeSender(const VolumeContext& context, VolumeSnapshots& snapshots);

  // Keeps a ReplicaLink for each replica and for the target of a move, until the term ends.
  Task<void> run(CopyPtr copy, Term term);
  // Wakes the link, waits until it has made an attempt for the request, and returns its error. It also fails
  // once `gives_up` returns true, which is checked whenever the copy changes.
  Task<Result<>> wait_for_attempt(CopyPtr copy, LinkPtr link, uint64_t request, Duration timeout,
                                  std::function<bool()> gives_up = nullptr);

 private:
  struct Transfer {
    DataVersion version;
    std::string tree;  // empty for the data directory
    SendOptions::Mode mode = SendOptions::Mode::kCopy;
  };
  enum class Progress { kCurrent, kMoreToSend };

  Task<void> run_link(CopyPtr copy, LinkPtr link);
  Task<Result<Progress>> make_offer(CopyPtr copy, LinkPtr link);
  std::optional<Transfer> choose_transfer(const VolumeCopy& copy, const ReplicaLink& link,
                                          const ReplicaContents& replica) const;
  Task<Result<>> send(CopyPtr copy, LinkPtr link, VolumeCall& call, Transfer transfer, SnapshotId base);
  Task<Result<std::string>> on_sync_request(Peer peer, std::string volume_id);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
};

// Returns how urgent a transfer to `node_id` is.
TransferLimits::Urgency transfer_urgency(const VolumeCopy& copy, const std::string& node_id);

}  // namespace panal
