#include "agent/volumes/lineage_check.h"

#include "agent/volumes/copy_json.h"
#include "agent/volumes/lineage.h"

namespace panal {

// The request is a volume's ID, and the response the DataVersion of the node's copy.
static constexpr const char* kVolumeVersionMethod = "/panal.Node/VolumeVersion";
// After a boot, a tunnel needs a moment, and the replica may be booting too.
static constexpr Duration kAskTimeout = 5s;
static constexpr Duration kAskRetryDelay = 500ms;

LineageCheck::LineageCheck(const VolumeContext& context) : context_(context) {
  context_.transport.serve(kVolumeVersionMethod, {"manager", "worker"},
                           std::bind_front(&LineageCheck::on_request, this));
}

Task<Result<std::string>> LineageCheck::on_request(Peer peer, std::string volume_id) {
  const CopyPtr copy = context_.copies.find(volume_id);
  // The caller may have received its role first.
  if (!copy || !copy->is_inspected ||
      (peer.role != "manager" && role_of(copy->volume, peer.node_id) == VolumeRole::kNone))
    co_return fail(Code::kUnavailable, "the node does not share this volume with the caller");
  co_return encode_json(copy->version());
}

Task<Result<DataVersion>> LineageCheck::ask(std::string node_id, std::string volume_id) {
  if (const CopyPtr own = context_.copies.find(volume_id); own && node_id == context_.swarm.node_id)
    co_return own->version();
  const std::string address = context_.swarm.address_of(node_id);
  if (address.empty()) co_return fail(Code::kUnavailable, "the node's address is unknown");
  CO_TRY(const std::string response,
         co_await context_.transport.call(address, kVolumeVersionMethod, std::move(volume_id), kAskTimeout));
  co_return decode_json<DataVersion>(response);
}

// Updates `newer_replica` if the replica responds in time.
Task<void> LineageCheck::ask_replica(CopyPtr copy, std::string node_id, Term term) {
  Loop& loop = context_.loop;
  for (const MonoTime deadline = loop.now() + kAskTimeout; loop.now() < deadline && !term->is_cancelled();) {
    const auto version = co_await ask(node_id, copy->id());
    if (version && is_replica_ahead(*version, copy->version(), copy->volume.epoch)) {
      copy->newer_replica = node_id;
      copy->outdated_epoch = copy->volume.epoch;
    } else if (version && copy->newer_replica == node_id) {
      copy->newer_replica.clear();
    }
    if (version) co_return;
    (void)co_await copy->changed.wait(loop, kAskRetryDelay);
  }
}

Task<Result<>> LineageCheck::check_not_stale(CopyPtr copy, Term term) {
  // A container that has outlived the previous process shows that the disk was not replaced.
  if (copy->ownership != Ownership::kAssigned || !context_.host.users(copy->id()).empty())
    copy->may_be_stale = false;
  // The leader has promoted this copy again, with the data that it has now.
  if (!copy->newer_replica.empty() && copy->outdated_epoch != copy->volume.epoch) copy->may_be_stale = false;
  if (!copy->may_be_stale || role_of(copy->volume, copy->newer_replica) != VolumeRole::kReplica)
    copy->newer_replica.clear();
  if (!copy->may_be_stale) co_return Result<>{};

  const bool is_final = has_assignments_;
  Scope requests;
  for (const std::string& node_id : member_nodes(copy->volume))
    if (role_of(copy->volume, node_id) == VolumeRole::kReplica)
      requests.spawn(ask_replica(copy, node_id, term));
  co_await requests.join();
  if (!copy->newer_replica.empty())
    co_return fail(Code::kConflict, stale_primary_problem(context_, *copy, copy->newer_replica).message);
  if (term->is_cancelled()) co_return fail(Code::kCancelled, "the role has changed");
  if (is_final) copy->may_be_stale = false;
  co_return Result<>{};
}

void LineageCheck::on_first_assignments() {
  if (std::exchange(has_assignments_, true)) return;
  for (const auto& [id, copy] : context_.copies.all()) {
    copy->may_be_stale =
        copy->may_be_stale && copy->role() == VolumeRole::kPrimary && member_nodes(copy->volume).size() > 1;
    if (copy->may_be_stale) context_.copies.end_term(*copy);
  }
}

// The fix names no node, because only the leader knows which one has the other volumes of the services.
VolumeProblem stale_primary_problem(const VolumeContext& context, const VolumeCopy& copy,
                                    const std::string& node_id) {
  return {.kind = "stale",
          .message = "the replica on " + context.swarm.hostname_of(node_id) +
                     " has newer data than the primary, whose disk seems to have been restored from a backup",
          .fix = "panal volume failover " + copy.volume.name};
}

}  // namespace panal
