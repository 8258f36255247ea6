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
}
template <class A>
void fields(A& a, BackupGap& g) {
  a.opt("NodeID", g.node_id);
  a.opt("Node", g.node);
  a.opt("NodeDown", g.is_node_down);
  a("Message", g.message);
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
}
template <class A>
void fields(A& a, BackupSummary& s) {
  a("ID", s.id);
  time_field(a, "Time", s.time);
  a("Complete", s.is_complete);
  a("Items", s.item_count);
  a("SizeBytes", s.size_bytes);
  a("Writer", s.writer);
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
}
template <class A>
void fields(A& a, RestoreItem& i) {
  a("Item", i.item);
  a("Step", i.step);
  a.opt("NodeID", i.node_id);
  a.opt("Node", i.node);
  a.opt("Message", i.message);
}
template <class A>
void fields(A& a, RestoreState& r) {
  a("BackupID", r.backup_id);
  optional_time_field(a, "BackupTime", r.backup_time);
  a("Swarm", r.has_swarm);
  a("Items", r.items);
  a("Missing", r.missing);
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
}
template <class A>
void fields(A& a, BackupLocation& l) {
  a.opt("Target", l.target);
  a.opt("Credentials", l.credentials);
  a.opt("Key", l.key);
}
template <class A>
void fields(A& a, BackupSetup& s) {
  fields(a, s.location);
  a.opt("Keep", s.keep);
  a.opt("Schedule", s.schedule);
  a.opt("TimeZone", s.time_zone);
}
template <class A>
void fields(A& a, BackupSetupResult& r) {
  a("Key", r.key);
  a("Warnings", r.warnings);
}
template <class A>
void fields(A& a, BackupSelection& s) {
  fields(a, s.location);
  a.opt("ID", s.id);
  optional_time_field(a, "Before", s.before);
  a.opt("Name", s.name);
  a.opt("Node", s.node);
  a.opt("NewName", s.new_name);
  a.opt("Path", s.path);
  a.opt("ListenAddr", s.listen);
  a.opt("AdvertiseAddr", s.advertise);
  a.opt("DataPathAddr", s.data_path);
}
template <class A>
void fields(A& a, VolumeRestoreResult& r) {
  a("Name", r.name);
  a("Node", r.node);
  optional_time_field(a, "Time", r.time);
  a("Previous", r.saved_as);
  a.opt("Warning", r.warning);
}

}  // namespace panal
