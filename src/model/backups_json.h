// The JSON form of model/backups.h. The keys are frozen.
#pragma once
#include "model/backups.h"
#include "model/container_json.h"

namespace panal {

template <class A>
void fields(A& a, BackupCopy& c) {
  a("Snapshot", c.snapshot);
  optional_time_field(a, "Time", c.time);
  a("SizeBytes", c.size_bytes);
  a.opt("AddedBytes", c.added_bytes);
  a.opt("Warning", c.warning);
  a.opt("LostPredecessor", c.has_lost_predecessor);
  a.opt("Flaw", c.flaw);
  a.opt("FirstPass", c.is_first_pass);
  a.opt("WholeBackup", c.whole_backup);
}
template <class A>
void fields(A& a, BackupOwner& o) {
  a.opt("Service", o.service);
  a.opt("Slot", o.slot);
  a.opt("Container", o.container);
  a.opt("Left", o.has_left);
}
template <class A>
void fields(A& a, DataOrigin& o) {
  optional_time_field(a, "CreatedAt", o.created);
  a.opt("Inode", o.inode);
  a.opt("Mounts", o.mounts);
}
template <class A>
void fields(A& a, ParentDirectory& d) {
  a("Owner", d.uid);
  a("Group", d.gid);
  a("Mode", d.mode);
}
template <class A>
void fields(A& a, BackupItem& i) {
  a("Kind", i.kind);
  a("Name", i.name);
  a.opt("NodeID", i.node_id);
  a.opt("Node", i.node);
  a.opt("Labels", i.labels);
  a.opt("Options", i.options);
  a.opt("ImageID", i.image_id);
  a.opt("ImageTag", i.image_tag);
  a.opt("InUse", i.is_in_use);
  a("Repository", i.repository);
  a("Copy", i.copy);
  a.opt("Error", i.error);
  a.opt("ID", i.id);
  a.opt("Owners", i.owners);
  a.opt("Origin", i.origin);
  a.opt("Driver", i.driver);
  a.opt("File", i.is_file);
  a.opt("Empty", i.is_empty);
  a.opt("Definition", i.is_definition);
  a.opt("NodeImage", i.is_node_image);
  a.opt("LabeledLive", i.is_labeled_live);
  a.opt("Vanished", i.loss);
  a.opt("Uncovered", i.is_uncovered);
  a.opt("RealPath", i.real_path);
  a.opt("Parents", i.parents);
  optional_time_field(a, "FullyReadAt", i.fully_read);
  a.opt("Anonymous", i.is_anonymous);
  a.opt("Spool", i.is_spool);
  a.opt("SupersededBy", i.superseded_by);
}
template <class A>
void fields(A& a, BackupNode& n) {
  a.opt("ID", n.id);
  a.opt("Name", n.name);
  a.opt("Machine", n.machine);
  a.opt("Labels", n.labels);
  a.opt("Worker", n.is_worker);
  a.opt("Absent", n.is_absent);
  optional_time_field(a, "RemovedAfter", n.removed_after);
  a.opt("ContainerCount", n.container_count);
  a.opt("Containers", n.containers);
}
template <class A>
void fields(A& a, BackupGap& g) {
  a.opt("NodeID", g.node_id);
  a.opt("Node", g.node);
  a.opt("NodeDown", g.is_node_down);
  a("Message", g.message);
  a.opt("FlawedCopy", g.has_flawed_copy);
}
template <class A>
void fields(A& a, BackupManifest& m) {
  a("Format", m.format);
  a.opt("ID", m.id);
  time_field(a, "Time", m.time);
  a("Swarm", m.has_swarm);
  a.opt("Documents", m.documents);
  a("Items", m.items);
  a("Gaps", m.gaps);
  a("Uncovered", m.uncovered);
  a.opt("RetiredRepositories", m.retired_repositories);
  a.opt("Sequence", m.sequence);
  a.opt("ClusterID", m.cluster_id);
  a.opt("OtherWriter", m.other_writer);
  a.opt("Nodes", m.nodes);
  a.opt("Definitions", m.definitions);
}
template <class A>
void fields(A& a, BackupSummary& s) {
  a("ID", s.id);
  time_field(a, "Time", s.time);
  a("Complete", s.is_complete);
  a("Items", s.item_count);
  a("SizeBytes", s.size_bytes);
  a("Writer", s.writer);
  a.opt("Sequence", s.sequence);
  a.opt("Foreign", s.is_foreign);
  a.opt("Damaged", s.is_damaged);
  a.opt("Manual", s.is_manual);
  optional_time_field(a, "ExpiresAt", s.expires);
  a.opt("ExpiresAfter", s.expires_after_count);
}
template <class A>
void fields(A& a, CommonBackup& b) {
  a("ID", b.id);
  optional_time_field(a, "Until", b.until);
}
template <class A>
void fields(A& a, BackupJobLog& l) {
  a.opt("IDs", l.ids);
  a.opt("FirstSequence", l.first_sequence);
  a.opt("Hosts", l.hosts);
  a.opt("MayHaveLocks", l.may_have_locks);
  a.opt("FormerWriter", l.former_writer);
  a.opt("CloneBackups", l.clone_backups);
  a.opt("DismissedSequence", l.dismissed_sequence);
  a.opt("CommonBackups", l.common_backups);
}
template <class A>
void fields(A& a, DamagedCopies& d) {
  a("Repository", d.repository);
  a("Item", d.item);
  a("Snapshots", d.snapshots);
  a.opt("CurrentItemID", d.current_item_id);
  a.opt("Vanished", d.has_vanished);
}
template <class A>
void fields(A& a, BackupAttempt& b) {
  optional_time_field(a, "StartedAt", b.started);
  optional_time_field(a, "FinishedAt", b.finished);
  a("Error", b.error);
  a("ID", b.id);
  a("Items", b.item_count);
  a("SizeBytes", b.size_bytes);
  a("AddedBytes", b.added_bytes);
  a("Gaps", b.gaps);
  a("Uncovered", b.uncovered);
  a("Warnings", b.warnings);
  a.opt("Inconsistent", b.inconsistent);
  a.opt("TargetFull", b.is_target_full);
}
template <class A>
void fields(A& a, BackupState& s) {
  a.opt("Target", s.target);
  a("Activity", s.activity);
  a("Last", s.last);
  a("Failures", s.failures);
  optional_time_field(a, "LastWrittenAt", s.last_written);
  optional_time_field(a, "LastCompleteAt", s.last_complete);
  optional_time_field(a, "LastCheckAt", s.last_check);
  a("CheckError", s.check_error);
  a.opt("DamagedRepositories", s.damaged_repositories);
  a("ExpiryError", s.expiry_error);
  a("ServedBackup", s.served_backup);
  a("ServedCheck", s.served_check);
  a.opt("DamagedBackups", s.damaged_backups);
  a.opt("UnprunedRepositories", s.unpruned_repositories);
  a.opt("Vanished", s.vanished);
  a.opt("OtherWriter", s.other_writer);
  a.opt("ServedRemoval", s.served_removal);
  a.opt("RemovalError", s.removal_error);
  a.opt("Jobs", s.jobs);
  a.opt("DamagedCopies", s.damaged_copies);
  a.opt("DamageKnown", s.is_damage_known);
  a.opt("SpareBackups", s.spare_backups);
}
template <class A>
void fields(A& a, RestoreItem& i) {
  a("Item", i.item);
  a("Step", i.step);
  a.opt("NodeID", i.node_id);
  a.opt("Node", i.node);
  a.opt("Message", i.message);
  a.opt("Origin", i.origin);
  a.opt("NewerDataOn", i.newer_data_on);
  a.opt("FormerCopies", i.former_copies);
  a.opt("KeptOriginal", i.has_kept_original);
  a.opt("NeedsSuccessor", i.needs_successor);
}
template <class A>
void fields(A& a, FormerNode& n) {
  a("Node", n.node);
  a.opt("Awaited", n.is_awaited);
  a.opt("SuccessorID", n.successor_id);
  a.opt("Successor", n.successor);
  a.opt("HasLabels", n.has_labels);
  a.opt("Containers", n.containers);
  a.opt("Messages", n.messages);
  a.opt("Error", n.error);
}
template <class A>
void fields(A& a, RestoreState& r) {
  a("BackupID", r.backup_id);
  optional_time_field(a, "BackupTime", r.backup_time);
  a("Swarm", r.has_swarm);
  a("Items", r.items);
  a("Missing", r.missing);
  a.opt("FormerNodes", r.nodes);
  a.opt("Notes", r.notes);
  a.opt("Rehearsal", r.is_rehearsal);
  a.opt("Rollback", r.is_rollback);
  a.opt("Chosen", r.chosen_ids);
  a.opt("Replacing", r.replacing_ids);
}
template <class A>
void fields(A& a, BackupStatus& s) {
  a("Target", s.target);
  a("Keep", s.keep);
  a("Schedule", s.schedule);
  a("TimeZone", s.time_zone);
  a("Paused", s.is_paused);
  optional_time_field(a, "NextAt", s.next);
  a("State", s.state);
  a("Restore", s.restore);
  fields(a, s.coverage);
  a.opt("PauseWriters", s.pauses_writers);
}
template <class A>
void fields(A& a, BackupLocation& l) {
  a.opt("Target", l.target);
  a.opt("Credentials", l.credentials);
  a.opt("Key", l.key);
}
template <class A>
void fields(A& a, BackupRemoval& r) {
  a("Names", r.names);
  a.opt("Node", r.node);
  a.opt("Force", r.is_forced);
}

}  // namespace panal
