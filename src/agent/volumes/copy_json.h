// The JSON encoding of agent/volumes/copy.h, for the record's file and for messages between nodes. Include
// this header only in .cc files.
#pragma once
#include <array>

#include "agent/volumes/copy.h"
#include "model/cluster_volume_json.h"
#include "model/enum_names.h"

namespace panal {

inline constexpr std::array<std::string_view, 3> kOwnershipNames = {"assigned", "orphaned", "standalone"};
inline std::string_view name_of(Ownership value) { return kOwnershipNames[static_cast<size_t>(value)]; }
inline bool from_name(std::string_view name, Ownership& value) {
  return find_enum(kOwnershipNames, name, value);
}

template <class A>
void fields(A& a, Branch& b) {
  a("ID", b.id);
  a("Parent", b.parent);
}
template <class A>
void fields(A& a, DataVersion& v) {
  a("Snapshot", v.snapshot);
  optional_time_field(a, "Time", v.time);
  a.opt("SizeBytes", v.size_bytes);
  a.opt("Promotable", v.is_promotable);
  a.opt("SenderEpoch", v.sender_epoch);
  a.opt("Lineage", v.lineage);
  a.opt("Group", v.group);
}
template <class A>
void fields(A& a, KeptSnapshot& s) {
  a("Name", s.name);
  a("Snapshot", s.id);
  optional_time_field(a, "Time", s.time);
  a.opt("Rule", s.rule);
}
template <class A>
void fields(A& a, CopyRecord& r) {
  a("Volume", r.volume);
  a("Ownership", r.ownership);
  a.opt("NodeID", r.node_id);
  a.opt("PrimaryEpoch", r.primary_epoch);
  a.opt("SealedBy", r.sealed_by_move);
  a.opt("WasStandalone", r.was_standalone);
  a.opt("Adopting", r.is_adopting);
  a("Version", r.version);
  if (A::kReading || r.fallback.is_promotable) a("Fallback", r.fallback);
  a.opt("NamedSnapshots", r.named);
  a.opt("Damage", r.damage);
  a.opt("Restored", r.was_restored);
  a.opt("SavingTo", r.saving_to);
  a.opt("Diverged", r.diverged);
  optional_time_field(a, "LastBackup", r.last_backup);
  optional_time_field(a, "LastVerified", r.last_verified);
}

}  // namespace panal
