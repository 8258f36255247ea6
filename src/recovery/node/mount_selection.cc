#include "recovery/node/mount_selection.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "recovery/node/standalone.h"

namespace panal {
namespace {

class MountSelector {
 public:
  MountSelector(const BackupEngine& engine, const MountUsers& users, const ReservedPaths& reserved,
                const BackupCoverage& settings)
      : engine_(engine), users_(users), reserved_(reserved), settings_(settings) {}

  void add(const Container& container) {
    const NamedMounts listed =
        find_listed_binds(users_.label_of(container, kBackupBindsLabel), container, engine_.volumes);
    if (!is_ended_task(container)) check_labels(container, listed);
    for (const MountPoint& mount : container.mounts) {
      const Volume* volume =
          mount.type == "volume" ? engine_.volumes.find(mount.name).value_or(nullptr) : nullptr;
      if (volume && volume->anonymous)
        add_anonymous_volume(container, mount, *volume);
      else if (mount.type == "bind" || (volume && !host_path_of(mount, engine_.volumes).empty()))
        add_path(container, mount, volume, listed.items.contains(item_name_of(mount)));
    }
  }

  MountSelection finish() {
    for (auto& [name, mount] : selection_.mounts) {
      mount.facts.is_labeled |= is_sent_file(mount);
      mount.facts.is_restricted = !unrestricted_.contains(name);
      mount.facts.is_skipped = users_.mode_of(mount.item) == BackupMode::kSkip;
    }
    return std::move(selection_);
  }

 private:
  // No person keeps these files on this machine, and the containers cannot start without them. They must not
  // bring along any data that the settings leave out.
  bool is_sent_file(const MountCandidate& mount) const {
    const std::string& path = mount.item.name;
    const auto overlaps = [&path](const std::string& other) {
      return is_within(path, other) || is_within(other, path);
    };
    return reserved_.is_in_project(path) && std::ranges::none_of(writable_project_paths_, overlaps);
  }

  static std::string owner_of(const Container& container) {
    if (!container.managed_by_swarm) return "container " + clean_path(container.name);
    return "service " + label_value(container.config.labels, "com.docker.swarm.service.name");
  }

  void check_labels(const Container& container, const NamedMounts& listed) {
    const auto report = [&](const std::string& entry, const char* key, std::string_view reason) {
      selection_.uncovered.insert(
          fmt::format("{} in the label {} of {}: {}", entry, key, owner_of(container), reason));
    };
    for (const auto& [entry, error] : listed.errors) report(entry, kBackupBindsLabel, error);
    for (const char* key : {kBackupExcludeLabel, kBackupSpoolLabel})
      for (const auto& [entry, error] : users_.mounts_in_label(container, key).errors)
        report(entry, key, error);
    for (const std::string& name : users_.mounts_in_label(container, kBackupExcludeLabel).items)
      if (!users_.is_excluded({.name = name}))
        report(name, kBackupExcludeLabel,
               "this has no effect, because another container or the volume's label asks for it");
    const std::string project = label_value(container.config.labels, "com.docker.compose.project");
    const bool has_release =
        is_valid_name(project, 1) &&
        engine_.restic.files.exists(engine_.data_root + "/project-state/" + project + "/release.json");
    if (!has_release && has_setup_files(engine_.containers, container))
      selection_.uncovered.insert(fmt::format(
          "the files that were copied into {} before its start: keep their source, such as its Compose file",
          owner_of(container)));
  }

  MountCandidate& add_user(const MountPoint& mount, const Volume* volume) {
    const std::string name = item_name_of(mount);
    MountCandidate& candidate = selection_.mounts[name];
    candidate.item = {.kind = volume ? BackupKind::kLocalVolume : BackupKind::kBind, .name = name};
    if (volume) candidate.item.labels = volume->labels;
    if (volume && volume->options.contains("device")) candidate.item.options = volume->options;
    candidate.facts.has_container = true;
    candidate.facts.is_writable |= mount.rw;
    return candidate;
  }

  void add_anonymous_volume(const Container& container, const MountPoint& mount, const Volume& volume) {
    MountCandidate& candidate = add_user(mount, &volume);
    unrestricted_.insert(volume.name);
    if (candidate.facts.place == MountPlace::kAnonymousVolume) return;
    const bool is_lasting =
        is_restorable(container) && volume.driver == "local" && candidate.item.options.empty();
    candidate.item.is_anonymous = true;
    candidate.facts.place = is_lasting ? MountPlace::kAnonymousVolume : MountPlace::kTemporaryVolume;
    candidate.description =
        fmt::format("the anonymous volume at {} in {}", mount.destination, owner_of(container));
    candidate.is_reported |= !is_ended_task(container);
  }

  void add_path(const Container& container, const MountPoint& mount, const Volume* volume, bool is_listed) {
    MountCandidate& candidate = add_user(mount, volume);
    const std::string source = candidate.item.host_path();
    const MountPlace place = candidate.facts.place = reserved_.locate(source);
    const bool is_restricted = !mount.rw && !users_.is_admins_mount(container, mount);
    if (!is_restricted) unrestricted_.insert(candidate.item.name);
    if (mount.rw && reserved_.is_in_project(source)) writable_project_paths_.insert(source);
    // A label that was corrected must not keep the backups partial.
    candidate.facts.is_labeled |=
        is_listed && !(place == MountPlace::kAboveDataRoot && is_ended_task(container));

    if (candidate.is_reported) return;
    candidate.description = candidate.item.description() + " of " + owner_of(container);
    if (volume) candidate.description = fmt::format("volume {} of {}", volume->name, owner_of(container));
    // A scheduled job has only tasks that have ended.
    const bool is_current = !is_ended_task(container) || (settings_.includes_all && !is_restricted);
    candidate.is_reported = is_current && (is_listed || may_have_user_files(source, place, mount.rw));
  }

  bool may_have_user_files(const std::string& source, MountPlace place, bool is_writable) const {
    if (place == MountPlace::kSystemPath)
      return is_writable && (is_within(source, reserved_.data_root) || is_within(source, "/var/lib/docker"));
    if (place == MountPlace::kOperatingSystem) return is_writable;
    return place != MountPlace::kHostFacility && source != "/";
  }

  const BackupEngine& engine_;
  const MountUsers& users_;
  const ReservedPaths& reserved_;
  const BackupCoverage& settings_;
  MountSelection selection_;
  std::set<std::string> unrestricted_, writable_project_paths_;
};

}  // namespace

MountSelection select_mounts(const BackupEngine& engine, const MountUsers& users,
                             const ReservedPaths& reserved, const BackupCoverage& settings) {
  MountSelector selector(engine, users, reserved, settings);
  for (const LivePtr& live : users.all())
    if (is_workload(live->record)) selector.add(live->record);
  return selector.finish();
}

}  // namespace panal
