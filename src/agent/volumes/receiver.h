// A replica's end of replication. It accepts data only from the node that its own assignment names as the
// primary, and only for that epoch. It saves its own data first unless the primary's descends from it. A new
// term cancels a transfer before the data changes its role.
#pragma once
#include "agent/volumes/divergence.h"

namespace panal {

class VolumeCall;
struct TransferOffer;

class VolumeReceiver {
 public:
  VolumeReceiver(const VolumeContext& context, VolumeSnapshots& snapshots, VolumeDivergence& divergence);

  // Asks the primary for an offer, and retries until that succeeds or the term ends.
  Task<void> announce(CopyPtr copy, Term term);
  auto join() { return checksums_.join(); }

 private:
  Task<Result<>> on_call(Peer peer, RpcStream& stream);
  Task<Result<CopyPtr>> authorize(Peer peer, const TransferOffer& offer);
  Task<Result<>> serve_offer(CopyPtr copy, const TransferOffer& offer, RpcStream& stream, Term reception);
  Task<Result<>> prepare_directory(CopyPtr copy, const TransferOffer& offer);
  Task<Result<>> keep_fallback(CopyPtr copy, const TransferOffer& offer);
  Task<Result<>> receive(CopyPtr copy, VolumeCall& call, Term reception);
  Task<void> record_checksums(CopyPtr copy);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  VolumeDivergence& divergence_;
  Scope checksums_;
};

// The only writers of VolumeCopy::received. A replica stores its version atomically with its files, as the
// label of a transfer. The caller holds the copy's mutex.
//
// An empty label means that the files are no received version, so that the record describes them.
void set_received(VolumeCopy& copy, const std::string& label);
// Completes an interrupted update, and reads the label. After a failure, the copy has no version.
Task<Result<>> recover_received(const VolumeContext& context, CopyPtr copy);
// Discards the label and any partial transfer. Call it before anything but a transfer changes the files.
Task<Result<>> forget_received(const VolumeContext& context, CopyPtr copy);

}  // namespace panal
