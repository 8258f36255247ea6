#include "client/backups.h"

#include "model/backups_json.h"

namespace panal::client {

template <class T>
static Result<T> decode_record(const Result<Json>& response) {
  if (!response) return fail(response.error());
  return from_json<T>(*response);
}

static Result<> ignore_response(const Result<Json>& response) {
  if (!response) return fail(response.error());
  return {};
}

Result<BackupStatus> BackupApi::status() const {
  return decode_record<BackupStatus>(client_.get("/panal/backups"));
}

Result<BackupSetupResult> BackupApi::set_target(const BackupSetup& setup) const {
  return decode_record<BackupSetupResult>(client_.post("/panal/backups/target", to_json(setup)));
}

Result<> BackupApi::remove_target() const { return client_.remove("/panal/backups/target"); }

Result<std::string> BackupApi::key() const {
  return decode_record<std::string>(client_.post("/panal/backups/key"));
}

Result<> BackupApi::pause() const { return ignore_response(client_.post("/panal/backups/pause")); }

Result<> BackupApi::resume(bool force, bool takes_over) const {
  return ignore_response(client_.post(
      Query("/panal/backups/resume").add_flag("force", force).add_flag("take-over", takes_over).target()));
}

Result<uint64_t> BackupApi::request_backup() const {
  return decode_record<uint64_t>(client_.post("/panal/backups/run"));
}

Result<uint64_t> BackupApi::request_check(bool reads_all_data) const {
  return decode_record<uint64_t>(
      client_.post(Query("/panal/backups/check").add_flag("all", reads_all_data).target()));
}

Result<std::vector<BackupSummary>> BackupApi::list(const BackupLocation& location) const {
  return decode_record<std::vector<BackupSummary>>(client_.post("/panal/backups/list", to_json(location)));
}

Result<BackupManifest> BackupApi::show(const BackupSelection& selection) const {
  return decode_record<BackupManifest>(client_.post("/panal/backups/show", to_json(selection)));
}

Result<> BackupApi::start_restore(const BackupSelection& selection) const {
  return ignore_response(client_.post("/panal/backups/restore", to_json(selection)));
}

Result<VolumeRestoreResult> BackupApi::restore_volume(const BackupSelection& selection) const {
  return decode_record<VolumeRestoreResult>(
      client_.post("/panal/backups/restore-volume", to_json(selection)));
}

Result<ItemsRestoreResult> BackupApi::restore_items(const BackupSelection& selection) const {
  return decode_record<ItemsRestoreResult>(client_.post("/panal/backups/restore-items", to_json(selection)));
}

Result<std::vector<BackupItem>> BackupApi::forget(const BackupRemoval& removal) const {
  return decode_record<std::vector<BackupItem>>(client_.post("/panal/backups/forget", to_json(removal)));
}

Result<uint64_t> BackupApi::request_removal(const BackupRemoval& removal) const {
  return decode_record<uint64_t>(client_.post("/panal/backups/remove", to_json(removal)));
}

Result<> BackupApi::dump(const BackupSelection& selection, const BodySink& sink) const {
  return client_.stream("POST", "/panal/backups/dump", sink, encode_json(selection));
}

static std::string project_restore_path(const std::string& project, const std::string& action = "") {
  return "/panal/backups/projects/" + url_encode(project) + action;
}

Result<project_restore::Status> BackupApi::project_status(const std::string& project) const {
  return decode_record<project_restore::Status>(client_.get(project_restore_path(project)));
}

Result<std::vector<project_restore::SetAsideMount>> BackupApi::list_set_aside() const {
  return decode_record<std::vector<project_restore::SetAsideMount>>(client_.get("/panal/backups/set-aside"));
}

Result<> BackupApi::remove_set_aside(const std::string& project, const std::string& id) const {
  return client_.remove("/panal/backups/set-aside/" + url_encode(project) + "?id=" + url_encode(id));
}

Result<BackedUpFiles> BackupApi::files(const BackupSelection& selection) const {
  return decode_record<BackedUpFiles>(client_.post("/panal/backups/files", to_json(selection)));
}

Result<VolumeRestoreResult> BackupApi::restore_file(const BackupSelection& selection) const {
  return decode_record<VolumeRestoreResult>(client_.post("/panal/backups/restore-file", to_json(selection)));
}

Result<project_restore::Status> BackupApi::restore_project(const std::string& project,
                                                           const project_restore::Request& request,
                                                           DryRun dry_run) const {
  return decode_record<project_restore::Status>(client_.post(
      Query(project_restore_path(project, "/restore")).add_flag("dry-run", dry_run == DryRun::kYes).target(),
      to_json(request)));
}

Result<project_restore::Status> BackupApi::undo_project(const std::string& project, DryRun dry_run) const {
  return decode_record<project_restore::Status>(client_.post(
      Query(project_restore_path(project, "/undo")).add_flag("dry-run", dry_run == DryRun::kYes).target()));
}

Result<AlertStatus> AlertApi::status() const {
  return decode_record<AlertStatus>(client_.get("/panal/alerts"));
}

Result<AlertChannel> AlertApi::add(const AlertChannel& channel) const {
  return decode_record<AlertChannel>(client_.post("/panal/alerts/channels", to_json(channel)));
}

Result<> AlertApi::remove(const std::string& id) const {
  return client_.remove("/panal/alerts/channels/" + url_encode(id));
}

Result<AlertStatus> AlertApi::test() const {
  return decode_record<AlertStatus>(client_.post("/panal/alerts/test"));
}

Result<> AlertApi::set_heartbeat(const std::string& url) const {
  return ignore_response(client_.post("/panal/alerts/heartbeat", JsonObject{{"URL", url}}));
}

Result<> AlertApi::remove_heartbeat() const { return client_.remove("/panal/alerts/heartbeat"); }

Result<> AlertApi::set_delay(const std::string& duration) const {
  return ignore_response(client_.post(Query("/panal/alerts/delay").add("value", duration).target()));
}

}  // namespace panal::client
