// The calls with which a primary updates its replicas. Include this header only in .cc files.
#pragma once
#include "agent/volumes/copy_json.h"
#include "agent/volumes/decisions.h"
#include "swarm/volumes/report_json.h"

namespace panal {

// The primary sends a TransferOffer, and the replica responds with its ReplicaContents. The primary then
// either ends the call, or sends kTransferFollows and one stream of VolumeStreams.
constexpr const char* kReceiveVolumeMethod = "/panal.Node/ReceiveVolume";
constexpr const char* kTransferFollows = "transfer";
// A replica that has started or changed its role sends the volume's ID, so that the primary makes an offer.
constexpr const char* kSyncVolumeMethod = "/panal.Node/SyncVolume";

// A replica waits this long for its own assignment, and again for a free slot.
constexpr Duration kOfferWait = 10s;
constexpr Duration kOfferTimeout = 3 * kOfferWait;
// A transfer is silent while one side hashes or applies files.
constexpr Duration kTransferTimeout = 30min;

// Describes the primary's data.
struct TransferOffer {
  std::string volume_id;
  uint64_t epoch = 0;
  uint64_t size_bytes = 0;  // A new replica rejects the offer if it has less free space.
  bool is_live = false;     // The primary has no snapshots, and sends its data directory.
  std::vector<KeptSnapshot> named;
  std::vector<ReplicaProgress> replicas = {};  // See ReplicaTerm::progress_from_primary.
  DataVersion latest = {};
  bool has_damage = false;  // The primary has found damage that is not resolved.
};
template <class A>
void fields(A& a, TransferOffer& o) {
  a("ID", o.volume_id);
  a("Epoch", o.epoch);
  a.opt("SizeBytes", o.size_bytes);
  a.opt("Live", o.is_live);
  a.opt("NamedSnapshots", o.named);
  a.opt("Replicas", o.replicas);
  a("Latest", o.latest);
  a.opt("HasDamage", o.has_damage);
}

template <class A>
void fields(A& a, ReplicaContents& s) {
  a("Version", s.version);
  a.opt("NamedSnapshots", s.named);
  a.opt("SupportsSnapshots", s.supports_snapshots);
  a.opt("ChecksLineage", s.checks_lineage);
  a.opt("Ahead", s.is_ahead);
}

}  // namespace panal
