#include "access/bind_policy.h"

#include <algorithm>

#include "access/denials.h"
#include "base/path.h"
#include "base/text.h"
#include "model/bind_grant.h"
#include "swarm/spec/backup_label.h"

namespace panal::access {

// A grant from release 0.11.0 may exceed what is grantable.
static std::optional<std::string> find_granted_path(const Rights& rights, const BindGrant& needed) {
  for (const std::string& text : rights.grants().binds)
    if (const BindGrant grant = BindGrant::parse(text);
        is_within(needed.path, grant.path) &&
        needed.access <= std::min(grant.access, grantable_access(grant.path)))
      return grant.path;
  return std::nullopt;
}

static std::unexpected<Error> deny_bind(const Rights& rights, const BindGrant& needed) {
  std::string what = "the bind mount of " + needed.path;
  const BindGrant reading{needed.path, PathAccess::kRead};
  const PathAccess limit = grantable_access(needed.path);
  if (needed.access == PathAccess::kWrite &&
      (limit == PathAccess::kRead || find_granted_path(rights, reading)))
    what += " is not read-only";
  if (needed.access > limit || needed.path.ends_with(".sock")) return rights.deny_without_admin(what);
  if (needs_review(needed))
    return rights.deny(what + "; a grant of this path may give control of the host, so use one below /srv");
  return rights.deny(what, "bind", needed.text());
}

Result<std::string> check_bind(const Rights& rights, const Mount& mount) {
  const std::string source = clean_absolute_path(mount.source);
  if (!mount.propagation.empty() && mount.propagation != "rprivate" && mount.propagation != "private")
    return rights.deny_without_admin("the propagation " + mount.propagation + " of the bind mount " + source);
  if (mount.source.contains("{{"))
    return rights.deny_without_admin("a template in the bind mount " + mount.source);
  // A write grant comes first, so that the user's symbolic links cannot leave it.
  if (auto path = find_granted_path(rights, {source, PathAccess::kWrite})) return std::move(*path);
  const bool can_write = !mount.read_only || mount.ro_non_recursive;
  const BindGrant needed{source, can_write ? PathAccess::kWrite : PathAccess::kRead};
  if (auto path = find_granted_path(rights, needed)) return std::move(*path);
  return deny_bind(rights, needed);
}

// The label of the containers overrides that of the service.
static std::string effective_backup_label(const ServiceSpec& spec, const char* key) {
  std::string value;
  for (const Labels* labels : {&spec.task.container.labels, &spec.labels})
    if (value.empty() && labels->contains(key)) value = labels->at(key);
  return value;
}

// Returns the paths on the host. The label may also name a mount by its target.
static std::set<std::string> backed_up_paths(const ServiceSpec& spec) {
  const std::string list = effective_backup_label(spec, kBackedUpBindsLabel);
  std::set<std::string> listed;
  for (const std::string& entry : split(list, ','))
    if (!trim(entry).empty()) listed.insert(clean_absolute_path(std::string(trim(entry))));

  std::set<std::string> sources, unmounted = listed;
  for (const Mount& mount : spec.task.container.mounts) {
    if (mount.type != "bind") continue;
    const std::string source = clean_absolute_path(mount.source), target = clean_absolute_path(mount.target);
    if (listed.contains(source) || listed.contains(target)) sources.insert(source);
    unmounted.erase(target);
  }
  sources.merge(unmounted);
  return sources;
}

Result<> check_backed_up_binds(const Rights& rights, const ServiceSpec& spec, const Service* current) {
  Denials denials;
  const std::set<std::string> before = current ? backed_up_paths(current->spec) : std::set<std::string>();
  const std::set<std::string> after = backed_up_paths(spec);
  const std::string label = std::string("the label ") + kBackedUpBindsLabel;
  // A restore writes to these paths.
  for (const std::string& path : after)
    if (!before.contains(path) && !find_granted_path(rights, {path, PathAccess::kWrite}))
      denials.add(rights.deny_without_admin(label + " lists " + path + ", to which the user may not write"));
  for (const Mount& mount : spec.task.container.mounts)
    if (const std::string source = clean_absolute_path(mount.source);
        mount.type == "bind" && before.contains(source) && !after.contains(source))
      denials.add(
          rights.deny("only the role admin can end the backups of " + source + ": keep it in " + label));
  if (!before.empty() && !after.empty() && skips_backups(spec) && !skips_backups(current->spec))
    denials.add(rights.deny("only the role admin can end the backups of " + *before.begin() +
                            ": remove panal.backup=skip"));
  // Only a node knows what an entry matches, and that also depends on the other mounts.
  for (const char* key : {kBackupExcludeLabel, kBackupSpoolLabel})
    if (const std::string list = effective_backup_label(spec, key);
        !before.empty() && !after.empty() && !list.empty() &&
        (list != effective_backup_label(current->spec, key) ||
         spec.task.container.mounts != current->spec.task.container.mounts))
      denials.add(
          rights.deny("only the role admin can end the backups of " + *before.begin() + ": remove " + key));
  return denials.result();
}

}  // namespace panal::access
