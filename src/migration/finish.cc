#include "migration/finish.h"

#include "migration/docker_root.h"
#include "migration/files.h"
#include "migration/host_paths.h"
#include "migration/layout.h"
#include "migration/old_copies.h"
#include "migration/plan.h"
#include "migration/report.h"
#include "migration/survey_reader.h"
#include "migration/volume_data.h"

namespace panal::migration {

static Result<Inventory> read_serving_panal(const Host& host) {
  if (!host.is_panal_responding())
    return fail(Code::kUnavailable, "Panal's daemon does not respond: see 'panal doctor'");
  return read_inventory(host.panal(), Scope::kHost);
}

static Result<DockerFiles> classify_remaining_files(const Journal& journal) {
  DockerRoot root{.path = trace_path(journal.docker_root).back(),
                  .panal_root = journal.data_root,
                  .volumes = journal.copied_volumes,
                  .used_paths = journal.used_paths};
  for (const std::string& object : journal.skipped)
    if (object.starts_with("volume/")) root.volumes.insert(object.substr(object.find('/') + 1));
  return classify_docker_files(root);
}

// Releases before 0.16.0 migrated to such data roots.
static Result<> check_data_root_lasts(const HostSurvey& survey) {
  if (const auto directory = find_deleted_parent(survey.data_root))
    return fail(Code::kConflict, "the data root would be deleted with " + *directory +
                                     ": run 'panal migrate back', save what you need from " +
                                     survey.data_root + ", and migrate again with another --data-root");
  for (const std::string& path : survey.unmounted)
    if (is_within(survey.data_root + "/volumes", path))
      return fail(Code::kConflict, path +
                                       " is not mounted, and would hide the data root after the next boot: "
                                       "remove its entry in /etc/fstab or its mount unit");
  return {};
}

Result<HostSurvey> prepare_finish(const Host& host, Journal& journal) {
  TRYV(check_data_root(journal));
  TRYV(host.run({"check-finish"}));
  TRY(const Inventory panal, read_serving_panal(host));
  if (const std::string root = string_at(panal.info, {"DockerRootDir"});
      !is_same_inode(root, journal.data_root))
    return fail(Code::kConflict, "Panal uses " + root + ", but the volumes have moved to " +
                                     journal.data_root + ": correct data-root in /etc/panal/daemon.json");
  journal.used_paths = find_used_paths(panal, journal.docker_root);
  TRY(HostSurvey survey, read_survey(host, journal, panal));
  TRYV(check_data_root_lasts(survey));
  // A file system that is mounted inside a volume is not Docker's.
  const std::string volumes = trace_path(journal.docker_dir("volumes")).back();
  for (const std::string& path : survey.mount_points)
    if (is_within(path, volumes)) journal.used_paths.insert(path);
  TRY(const auto changed_copies, find_changed_copies(journal));
  for (const ChangedCopy& copy : changed_copies)
    journal.used_paths.insert(volumes + copy.directory.substr(journal.docker_dir("volumes").size()));
  TRYV(classify_remaining_files(journal));
  return survey;
}

Result<> verify_finish(const Host& host, const Journal& journal, const HostSurvey& before) {
  TRY(const Inventory panal, read_serving_panal(host));
  TRY(const HostSurvey after, read_survey(host, journal, panal));
  return as_result(find_losses(before, after));
}

Result<> finish_migration(const Host& host, Journal& journal) {
  TRY(const DockerFiles files, classify_remaining_files(journal));
  TRYV(journal.advance(Phase::kFinishing));
  host.report("Deleting Docker's data in " + journal.docker_root);
  for (const std::string& path : files.own) TRYV(remove_tree(path));
  // A mount point stays, and so does a directory with other files.
  for (const std::string& path : files.directories) ::rmdir(path.c_str());
  for (const std::string& path : files.foreign)
    if (path != journal.data_root)
      host.report("Keeping " + path +
                  ", which is in use, has changed since the migration, or is not Docker's own");
  TRYV(host.run({"finish", journal.containerd_socket}));
  TRYV(remove_tree(journal.staging_dir()));
  return journal.remove();
}

// The packages delete the default root, whichever one dockerd has used.
Result<std::vector<std::string>> find_purge_risks(const Host& host) {
  const std::string purged = trace_path("/var/lib/docker").back();
  TRY(const Inventory panal, read_serving_panal(host));
  const std::string data_root = string_at(panal.info, {"DockerRootDir"});
  TRY(DockerFiles files,
      classify_docker_files(
          {.path = purged, .panal_root = data_root, .used_paths = find_used_paths(panal, purged)}));
  std::vector<std::string> risks;
  const auto is_data_root = [&data_root](const std::string& path) { return is_same_inode(path, data_root); };
  if (std::erase_if(files.foreign, is_data_root) > 0 || is_within(trace_path(data_root).back(), purged))
    risks.push_back("Panal's data root " + data_root +
                    ", with all volumes. Docker is disabled, and may stay installed. To purge it, first stop "
                    "all containers, panal.socket and panal.service, and unmount that disk. Afterwards, "
                    "mount it at the same path. The guide \"Coming from Docker\" has the commands.");
  if (!files.foreign.empty())
    risks.push_back(summarize_names(files.foreign) + ". First move these files elsewhere.");
  return risks;
}

Result<std::vector<std::string>> list_removal_effects(const Host& host) {
  HostSurvey survey;
  if (host.run({"is-docker-installed"})) {
    TRY(survey.units, read_units(host));
  }
  return find_removal_effects(survey);
}

}  // namespace panal::migration
