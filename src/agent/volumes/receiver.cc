#include "agent/volumes/receiver.h"

#include <algorithm>

#include "agent/volumes/lineage.h"
#include "agent/volumes/problems.h"
#include "agent/volumes/retention.h"
#include "agent/volumes/sender.h"
#include "agent/volumes/transfer_messages.h"
#include "agent/volumes/volume_call.h"
#include "base/backoff.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

static constexpr Duration kAnnounceTimeout = 5s;
static constexpr Duration kMinAnnounceDelay = 1s;
static constexpr Duration kMaxAnnounceDelay = 1min;

// Validates the named snapshots of an offer, because their names become file names on this node.
static Result<> check_names(const std::vector<KeptSnapshot>& named) {
  const auto is_valid = [](const KeptSnapshot& snapshot) {
    return is_valid_snapshot_name(snapshot.name) && snapshot.id.is_set();
  };
  if (named.size() <= kMaxNamedSnapshots && std::ranges::all_of(named, is_valid)) return {};
  return fail(Code::kInvalid, "invalid list of named snapshots");
}

// A primary without damage vouches only for its latest version, so a replica with other data keeps its
// warning.
static Task<Result<>> follow_offered_damage(const VolumeContext& context, CopyPtr copy,
                                            const TransferOffer& offer) {
  const bool has_offered_data = offer.latest.snapshot.is_set() && is_ancestor(offer.latest, copy->version());
  if (!offer.has_damage && !has_offered_data) co_return Result<>{};
  co_return co_await inherit_damage(context, copy, offer.has_damage);
}

VolumeReceiver::VolumeReceiver(const VolumeContext& context, VolumeSnapshots& snapshots,
                               VolumeDivergence& divergence)
    : context_(context), snapshots_(snapshots), divergence_(divergence) {
  context_.transport.serve_stream(kReceiveVolumeMethod, {"manager", "worker"},
                                  std::bind_front(&VolumeReceiver::on_call, this));
}

Task<void> VolumeReceiver::announce(CopyPtr copy, Term term) {
  Backoff backoff(kMinAnnounceDelay, kMaxAnnounceDelay);
  while (!term->is_cancelled()) {
    const auto primary = context_.swarm.peers.find(copy->volume.primary);
    if (primary != context_.swarm.peers.end() &&
        co_await context_.transport.call(primary->second.address, kSyncVolumeMethod, copy->id(),
                                         kAnnounceTimeout))
      co_return;
    (void)co_await sleep_unless_cancelled(context_.loop, backoff.next_delay(), *term);
  }
}

// Returns the copy that the offer is for, if it is a ready replica and the peer is its primary in the offer's
// epoch. The primary may have received its assignment first, so this waits for up to kOfferWait.
Task<Result<CopyPtr>> VolumeReceiver::authorize(Peer peer, const TransferOffer& offer) {
  const MonoTime deadline = context_.loop.now() + kOfferWait;
  for (;;) {
    const CopyPtr copy = context_.copies.find(offer.volume_id);
    if (copy && offer.epoch < copy->volume.epoch)
      co_return fail(Code::kConflict,
                     "the volume has had another primary since epoch " + std::to_string(offer.epoch));
    const bool is_current = copy && offer.epoch == copy->volume.epoch;
    if (is_current && peer.node_id != copy->volume.primary)
      co_return fail(Code::kForbidden, "only the primary of a volume may update its replicas");
    const bool is_replica = is_current && copy->role() == VolumeRole::kReplica;
    if (is_replica && copy->is_ready_for_role) co_return copy;
    if (is_replica && !copy->error.empty()) co_return fail(Code::kUnavailable, copy->error);
    if (context_.loop.now() >= deadline)
      co_return fail(Code::kUnavailable, "the node is not ready to receive this volume");
    (void)co_await context_.copies.changed.wait(context_.loop, deadline - context_.loop.now());
  }
}

// Serves one offer of a primary. See kReceiveVolumeMethod for the messages.
Task<Result<>> VolumeReceiver::on_call(Peer peer, RpcStream& stream) {
  const auto reception = std::make_shared<CancelToken>();
  Result<std::string> request;
  {
    VolumeCall call(context_.loop, stream, reception, kOfferWait);
    request = co_await call.read_message();
  }
  CO_TRYV(request);
  CO_TRY(const auto offer, decode_json<TransferOffer>(*request));
  CO_TRYV(check_names(offer.named));
  CO_TRY(const CopyPtr copy, co_await authorize(peer, offer));

  record_offered_progress(context_.copies, *copy, offer.replicas);

  // The primary makes one offer at a time, so an earlier call belongs to a connection that it has given up.
  if (const auto earlier = std::exchange(copy->replica.reception, reception)) earlier->cancel();
  const Term term = copy->term;
  term->on_cancel(reception.get(), [reception] { reception->cancel(); });
  auto result = co_await serve_offer(copy, offer, stream, reception);
  term->remove_callback(reception.get());

  const bool is_out_of_space = !result && result.error().is(kPoolFull);
  // Any other failure says nothing about the free space.
  if (result || is_out_of_space) copy->replica.is_out_of_space = is_out_of_space;
  context_.copies.notify(*copy);
  co_return result;
}

// Waits for a transfer slot, reports this replica's contents, and receives a version if the primary
// sends one. `reception` is cancelled by a newer offer and by the end of the term.
Task<Result<>> VolumeReceiver::serve_offer(CopyPtr copy, const TransferOffer& offer, RpcStream& stream,
                                           Term reception) {
  const auto priority = [&] {
    return TransferLimits::Priority{transfer_urgency(*copy, copy->node_id), copy->version().time};
  };
  const auto slot = co_await context_.receives.acquire(priority, reception, kOfferWait);
  if (!slot) co_return fail(Code::kUnavailable, "the node is busy receiving other volumes");
  const auto lock = co_await copy->mutex.lock(context_.loop);
  if (reception->is_cancelled()) co_return fail(Code::kCancelled, "the transfer was cancelled");

  CO_TRYV(co_await prepare_directory(copy, offer));
  // A primary before 0.9.0 does not say what it has.
  const bool has_lineage = offer.latest.snapshot.is_set();
  // A user has chosen this replica's data over the primary's, and the failover may still wait for a lease.
  const bool is_chosen =
      copy->volume.failover_target == copy->node_id && !is_ancestor(copy->version(), offer.latest);
  const bool is_ahead =
      has_lineage && (is_chosen || is_replica_ahead(copy->version(), offer.latest, offer.epoch));
  if (!is_ahead) {
    if (has_lineage) CO_TRYV(co_await divergence_.save_unless_contained(copy, offer.latest));
    // Only now does the replica follow this primary. One that is ahead keeps its data, and so its warning.
    CO_TRYV(co_await follow_offered_damage(context_, copy, offer));
    // A replica never returns to older data, so it must not go on without a named snapshot.
    if (const auto followed = co_await snapshots_.sync_named_snapshots(copy, offer.named); !followed)
      co_return fail(wrap("keep a named snapshot", followed.error()));
  }

  VolumeCall call(context_.loop, stream, reception, kOfferTimeout);
  const ReplicaContents state{copy->version(), copy->record.named, snapshots_.check_supported().has_value(),
                              /*checks_lineage=*/true, is_ahead};
  CO_TRYV(co_await call.write_message(encode_json(state)));
  if (is_ahead) co_return Result<>{};
  // The primary ends the call if this replica needs nothing.
  if (co_await call.read_message() != kTransferFollows) co_return Result<>{};
  // A primary without snapshots sends its live data directory. That changes the files without giving them a
  // version, so the recorded one no longer applies.
  if (offer.is_live)
    CO_TRYV(co_await context_.copies.update(copy, [](CopyRecord& record) { record.version = {}; }));
  CO_TRYV(co_await keep_fallback(copy, offer));
  CO_TRYV(co_await receive(copy, call, reception));
  CO_TRYV(co_await follow_offered_damage(context_, copy, offer));
  // A move must not wait for this, and the target's first snapshot records the checksums.
  if (transfer_urgency(*copy, copy->node_id) == TransferLimits::Urgency::kReplication)
    checksums_.spawn(record_checksums(copy));
  co_return Result<>{};
}

Task<void> VolumeReceiver::record_checksums(CopyPtr copy) {
  if (const auto recorded = co_await context_.pool.record_checksums(copy->id()); !recorded)
    log::warn("failed to record the checksums of a replica",
              {{"volume", copy->volume.name}, {"error", recorded.error().message}});
}

// Keeps the data as the fallback if the transfer would otherwise leave the group without a common instant,
// and marks the copy as receiving.
Task<Result<>> VolumeReceiver::keep_fallback(CopyPtr copy, const TransferOffer& offer) {
  const DataVersion current = copy->version();
  const bool is_in_group = !offer.latest.group.empty() && snapshots_.check_supported();
  DataVersion fallback = is_in_group ? common_version(context_.copies, *copy) : DataVersion{};
  // During the first transfers of a group, the other members may yet arrive at this version.
  if (is_in_group && !fallback.is_promotable && current.is_promotable) fallback = current;
  if (fallback.snapshot != copy->record.fallback.snapshot) {
    const SnapshotSet::Pin pin(copy->snapshots, tree_name(current.snapshot));
    if (fallback.is_promotable) CO_TRYV(co_await snapshots_.keep_received(copy, tree_name(current.snapshot)));
    CO_TRYV(co_await context_.copies.update(copy, [&](CopyRecord& record) { record.fallback = fallback; }));
    co_await snapshots_.prune(copy);
  }
  copy->replica.is_receiving = true;
  co_return Result<>{};
}

// Creates the directory of a new replica. Fails with kPoolFull if the offered data would not fit.
Task<Result<>> VolumeReceiver::prepare_directory(CopyPtr copy, const TransferOffer& offer) {
  if (copy->has_directory) co_return Result<>{};
  const auto free_bytes = static_cast<uint64_t>(context_.pool.status().free_bytes);
  if (offer.size_bytes > free_bytes)
    co_return fail(Code::kUnavailable, kPoolFull,
                   "the volume needs " + human_size(static_cast<double>(offer.size_bytes)) +
                       ", but the node has only " + human_size(static_cast<double>(free_bytes)) + " free");
  CO_TRYV(co_await context_.pool.create(copy->id()));
  copy->has_directory = true;
  co_return Result<>{};
}

// Applies the replication stream of the call, and takes the copy's new version from the stream's label. After
// a failure, it completes the interrupted update, so that the version matches the files again.
Task<Result<>> VolumeReceiver::receive(CopyPtr copy, VolumeCall& call, Term reception) {
  call.set_timeout(kTransferTimeout);
  call.limit_reads(context_.receives);
  const auto label = co_await context_.streams.receive(copy->id(), call, reception);
  if (label) {
    set_received(*copy, *label);
  } else if (!co_await recover_received(context_, copy) && copy->is_ready_for_role) {
    context_.copies.end_term(*copy);  // The reconciler reports the error, and retries.
  }
  copy->replica.is_receiving = false;
  context_.copies.notify(*copy);
  co_await call.join();
  CO_TRYV(label);
  co_return Result<>{};
}

void set_received(VolumeCopy& copy, const std::string& label) {
  if (label.empty())
    copy.received.reset();
  else
    copy.received = decode_json<DataVersion>(label).value_or(DataVersion{});
}

Task<Result<>> recover_received(const VolumeContext& context, CopyPtr copy) {
  const auto label = co_await context.streams.recover(copy->id());
  if (!label) {
    copy->received = DataVersion{};
    co_return fail(wrap("complete an interrupted update", label.error()));
  }
  set_received(*copy, *label);
  co_return Result<>{};
}

Task<Result<>> forget_received(const VolumeContext& context, CopyPtr copy) {
  CO_TRYV(co_await context.streams.detach(copy->id()));
  copy->received.reset();
  co_return Result<>{};
}

}  // namespace panal
