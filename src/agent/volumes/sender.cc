#include "agent/volumes/sender.h"

#include <algorithm>

#include "agent/volumes/lineage.h"
#include "agent/volumes/problems.h"
#include "agent/volumes/transfer_messages.h"
#include "agent/volumes/volume_call.h"
#include "base/backoff.h"
#include "base/log.h"

namespace panal {

using Urgency = TransferLimits::Urgency;

static constexpr Duration kMinRetryDelay = 500ms;
static constexpr Duration kMaxRetryDelay = 30s;
static constexpr Duration kSlotTimeout = 24h;
static constexpr Duration kProgressInterval = 1s;  // between the reports of a move

Urgency transfer_urgency(const VolumeCopy& copy, const std::string& node_id) {
  const VolumeOperation* move = copy.move();
  if (!move || move->target != node_id) return Urgency::kReplication;
  return move->phase == VolumeOperationPhase::kExecuting ? Urgency::kFinalCopy : Urgency::kMove;
}

// Records that the replica has `version`. An incomplete copy counts as having nothing.
static void confirm(const VolumeCopy& copy, ReplicaLink& link, const DataVersion& version) {
  link.has_responded = true;
  const SnapshotId snapshot = version.is_promotable ? version.snapshot : SnapshotId{};
  // The same snapshot still has every write up to the time when it was last current.
  if (std::exchange(link.progress.snapshot, snapshot) != snapshot)
    link.progress.synced_at = version.is_promotable ? version.time : WallTime{};
  // The latest snapshot stays current for as long as the data has not changed.
  if (version.is_promotable && version.snapshot == copy.version().snapshot)
    link.progress.synced_at = copy.synced_at();
}

static TransferOffer describe_offer(const VolumeCopy& copy, const PoolStatus& pool) {
  TransferOffer offer{copy.id(), copy.record.primary_epoch, copy.size_bytes(), !pool.supports_snapshots(),
                      copy.record.named};
  for (const auto& [node_id, link] : copy.primary.links)
    offer.replicas.push_back({node_id, link->progress.snapshot, link->progress.synced_at});
  offer.latest = copy.version();
  offer.has_damage = !copy.record.damage.empty();
  return offer;
}

static void close(ReplicaLink& link) {
  link.is_closed = true;
  link.transfer->cancel();
}

VolumeSender::VolumeSender(const VolumeContext& context, VolumeSnapshots& snapshots)
    : context_(context), snapshots_(snapshots) {
  context_.transport.serve(kSyncVolumeMethod, {"manager", "worker"},
                           std::bind_front(&VolumeSender::on_sync_request, this));
}

// Serves a replica's request for an offer. A link that does not exist yet makes an offer when it is created.
Task<Result<std::string>> VolumeSender::on_sync_request(Peer peer, std::string volume_id) {
  if (const CopyPtr copy = context_.copies.find(volume_id);
      copy && copy->primary.links.contains(peer.node_id)) {
    copy->primary.links.at(peer.node_id)->request();
    context_.copies.notify(*copy);
  }
  co_return std::string("{}");
}

Task<void> VolumeSender::run(CopyPtr copy, Term term) {
  const auto is_replica = [&](const std::string& node_id) {
    return !term->is_cancelled() && copy->ownership == Ownership::kAssigned &&
           role_of(copy->volume, node_id) == VolumeRole::kReplica;
  };
  copy->primary.inherited = copy->snapshots.unnamed();
  Scope links;
  for (bool is_first = true;; is_first = false) {
    // Close the links of nodes that are no longer replicas, and open those of new ones. Once the term has
    // ended, no node counts as a replica, so the last iteration closes all links.
    size_t changes = std::erase_if(copy->primary.links, [&](const auto& entry) {
      if (!is_replica(entry.first)) close(*entry.second);
      return entry.second->is_closed;
    });
    for (const std::string& node_id : member_nodes(copy->volume)) {
      if (!is_replica(node_id) || copy->primary.links.contains(node_id)) continue;
      const LinkPtr link = copy->primary.links[node_id] = std::make_shared<ReplicaLink>();
      link->progress.node_id = node_id;
      links.spawn(run_link(copy, link));
      ++changes;
    }
    if (changes > 0) context_.copies.notify(*copy);
    if (term->is_cancelled()) break;
    // This removes the bases of former replicas, and what an earlier process has left.
    if (is_first || changes > 0) links.spawn(snapshots_.prune(copy));
    (void)co_await copy->changed.wait(context_.loop);
  }
  co_await links.join();
}

Task<void> VolumeSender::run_link(CopyPtr copy, LinkPtr link) {
  Loop& loop = context_.loop;
  Backoff backoff(kMinRetryDelay, kMaxRetryDelay);
  while (!link->is_closed) {
    const bool is_requested = link->completed < link->requested;
    if (!is_requested || loop.now() < link->retry_at) {
      (void)co_await copy->changed.wait(
          loop, is_requested ? std::optional(link->retry_at - loop.now()) : std::nullopt);
      continue;
    }

    const uint64_t request = link->requested;
    link->transfer = std::make_shared<CancelToken>();
    link->delivered = {};
    Result<Progress> progress = Progress::kMoreToSend;
    while (progress == Progress::kMoreToSend) progress = co_await make_offer(copy, link);
    if (link->is_closed) break;

    link->attempted = request;
    if (progress) {
      link->completed = request;
      link->progress.error.clear();
      backoff.reset();
    } else {
      link->failure = progress.error();
      // Only the first failure in a row is logged.
      if (std::exchange(link->progress.error, progress.error().message).empty())
        log::warn("failed to update a replica", {{"volume", copy->volume.name},
                                                 {"node", link->progress.node_id},
                                                 {"error", link->progress.error}});
      const Duration delay = backoff.next_delay();
      // A request that arrived during the attempt is tried at once.
      if (link->requested == request) link->retry_at = loop.now() + delay;
    }
    context_.copies.notify(*copy);
    // A sealed copy is in the last phase of a move, where removing old snapshots would delay the task's start
    // on the target.
    if (!copy->is_sealed()) co_await snapshots_.prune(copy);
  }
  // The last transfer to a former replica has kept its trees until now.
  if (copy->is_primary() && !copy->is_sealed()) co_await snapshots_.prune(copy);
}

// Makes one call to the replica: sends a TransferOffer, reads what the replica has, and sends at most one
// version. Returns kMoreToSend if another call must follow.
Task<Result<VolumeSender::Progress>> VolumeSender::make_offer(CopyPtr copy, LinkPtr link) {
  const std::string& node_id = link->progress.node_id;
  // A node without snapshots can only send its data directory, and does so only for a move.
  const bool is_live = !snapshots_.check_supported();
  if (is_live && transfer_urgency(*copy, node_id) == Urgency::kReplication) co_return Progress::kCurrent;

  // The number of concurrent transfers is limited, and the most urgent one gets the next slot.
  const auto priority = [&]() -> TransferLimits::Priority {
    const Urgency urgency = transfer_urgency(*copy, node_id);
    const bool only_verifies = urgency == Urgency::kReplication && link->needs_verification &&
                               link->progress.snapshot == copy->version().snapshot;
    return {only_verifies ? Urgency::kVerification : urgency, link->progress.synced_at};
  };
  const auto slot = co_await context_.sends.acquire(priority, link->transfer, kSlotTimeout);
  if (!slot) co_return fail(Code::kCancelled, "the transfer did not start");
  const std::string address = context_.swarm.address_of(node_id);
  // A verification reports the result of one attempt.
  if (link->needs_verification) CO_TRYV(co_await drop_half_open_connection(context_.transport, address));
  CO_TRY(const auto stream,
         co_await open_volume_call(context_.transport, address, node_id, kReceiveVolumeMethod));
  VolumeCall call(context_.loop, *stream, link->transfer, kOfferTimeout);

  const TransferOffer offer = describe_offer(*copy, context_.pool.status());
  CO_TRYV(co_await call.write_message(encode_json(offer)));
  CO_TRY(const std::string response, co_await call.read_message());
  CO_TRY(const auto replica, decode_json<ReplicaContents>(response));
  if (!replica.checks_lineage) co_return fail(Code::kUnsupported, "its release is too old: upgrade it");
  link->is_ahead = replica.is_ahead;
  if (link->is_ahead) co_return fail(Code::kConflict, "it has newer data than the primary");
  confirm(*copy, *link, replica.version);
  CO_TRYV(check_delivery(link->delivered, replica));
  // A user has named or removed a snapshot during the call, so the offer is repeated. A replica can keep only
  // the snapshot that it is at, so it must see a new name before it gets newer data.
  if (offer.named != copy->record.named) co_return Progress::kMoreToSend;
  // The target of a move must be able to keep all named snapshots.
  if (transfer_urgency(*copy, node_id) != Urgency::kReplication) CO_TRYV(check_move_target(*copy, replica));

  const std::optional<Transfer> transfer = choose_transfer(*copy, *link, replica);
  if (!transfer) co_return Progress::kCurrent;
  CO_TRYV(co_await send(copy, link, call, *transfer, replica.version.snapshot));
  if (is_live) co_return Progress::kCurrent;
  // If the snapshot that was just sent has a name, the replica learns to keep it only from the next offer.
  const bool has_new_name = std::ranges::any_of(copy->record.named, [&](const KeptSnapshot& snapshot) {
    return snapshot.id == transfer->version.snapshot && std::ranges::count(replica.named, snapshot) == 0;
  });
  const bool needs_verification = link->needs_verification && !copy->is_sealed();
  co_return has_new_name || needs_verification ? Progress::kMoreToSend : Progress::kCurrent;
}

// Returns what to send next: a snapshot, the data directory, or the latest snapshot for a verification.
// Returns nullopt if the replica needs nothing.
std::optional<VolumeSender::Transfer> VolumeSender::choose_transfer(const VolumeCopy& copy,
                                                                    const ReplicaLink& link,
                                                                    const ReplicaContents& replica) const {
  const DataVersion& latest = copy.record.version;
  // Without snapshots, a move sends the data directory: first while it changes and without a version, and
  // again as the final version once it is sealed.
  if (!snapshots_.check_supported()) {
    if (copy.record.sealed_by_move == 0) return Transfer{{}, "", SendOptions::Mode::kPreCopy};
    if (replica.version.snapshot == latest.snapshot) return std::nullopt;
    return Transfer{latest, ""};
  }
  if (const auto version = next_version_to_send(copy, replica))
    return Transfer{*version, copy.snapshots.find(version->snapshot)};
  const std::string tree = copy.snapshots.find(latest.snapshot);
  if (!link.needs_verification || copy.is_sealed() || tree.empty()) return std::nullopt;
  return Transfer{latest, tree, link.verification_mode};
}

// Streams one version to the replica, and records the result in the link. `base` is the snapshot that the
// replica has, and serves as the base of an incremental transfer if this node still has its tree.
Task<Result<>> VolumeSender::send(CopyPtr copy, LinkPtr link, VolumeCall& call, Transfer transfer,
                                  SnapshotId base) {
  Loop& loop = context_.loop;
  const std::string& id = copy->id();
  const std::string base_tree = copy->snapshots.find(base);
  // The pins keep both trees from being pruned during the transfer.
  const SnapshotSet::Pin tree_pin(copy->snapshots, transfer.tree), base_pin(copy->snapshots, base_tree);
  link->sending = transfer.version.snapshot;
  transfer.version.sender_epoch = copy->record.primary_epoch;

  SendOptions options;
  options.tree =
      transfer.tree.empty() ? context_.pool.live_tree(id) : context_.pool.snapshot_tree(id, transfer.tree);
  options.mode = transfer.mode;
  if (!base_tree.empty()) options.bases.push_back(context_.pool.snapshot_tree(id, base_tree));
  options.label = encode_json(transfer.version);
  MonoTime next_report = loop.now();
  options.on_progress = [&](int64_t done_bytes, int64_t total_bytes) {
    link->copied_bytes = static_cast<uint64_t>(done_bytes);
    link->total_bytes = static_cast<uint64_t>(total_bytes);
    // Only a move reports its progress.
    if (!copy->move() || loop.now() < next_report) return;
    next_report = loop.now() + kProgressInterval;
    context_.copies.notify(*copy);
  };

  CO_TRYV(co_await call.write_message(kTransferFollows));
  call.set_timeout(kTransferTimeout);
  call.limit_writes(context_.sends);
  const MonoTime start = loop.now();
  const auto sent = co_await context_.streams.send(id, std::move(options), call, link->transfer);
  co_await call.join();
  CO_TRYV(sent);

  log::debug("sent a snapshot", {{"volume", copy->volume.name},
                                 {"node", link->progress.node_id},
                                 {"snapshot", tree_name(transfer.version.snapshot)},
                                 {"bytes", sent->data_bytes},
                                 {"duration", format_go_duration(loop.now() - start)}});
  confirm(*copy, *link, transfer.version);
  link->delivered = transfer.version.snapshot;
  link->copied_bytes = link->total_bytes;
  const bool is_verification = transfer.mode == SendOptions::Mode::kVerify ||
                               transfer.mode == SendOptions::Mode::kVerifyTrustingSender;
  // `last_duration` lengthens the interval between snapshots if transfers are slow. Only an incremental
  // transfer counts, because one that compares hashes reads all files.
  if (!is_verification && !base_tree.empty() && !sent->compared_hashes)
    link->last_duration = loop.now() - start;
  CO_TRYV(co_await handle_damage(context_, copy, link->progress.node_id, *sent));
  if (is_verification) {
    link->needs_verification = false;
    link->verified = *sent;
  }
  co_return Result<>{};
}

Task<Result<>> VolumeSender::wait_for_attempt(CopyPtr copy, LinkPtr link, uint64_t request, Duration timeout,
                                              std::function<bool()> gives_up) {
  context_.copies.notify(*copy);
  const auto has_ended = [&] {
    return link->attempted >= request || link->is_closed || (gives_up && gives_up());
  };
  if (!co_await copy->changed.wait_until(context_.loop, has_ended, timeout))
    co_return fail(Code::kTimeout, "the transfer has not finished yet");
  if (link->attempted < request) co_return fail(Code::kCancelled, "the transfer was cancelled");
  if (link->completed < request) co_return fail(link->failure);
  co_return Result<>{};
}

}  // namespace panal
