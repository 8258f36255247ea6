#include "cli/migrate/node/finish.h"

#include "cli/migrate/node/volume_data.h"

namespace panal::cli::migrate {

std::vector<std::string> list_left_behind(const Journal& journal) {
  std::set<std::string> objects = journal.skipped;
  for (const std::string& volume : find_unmoved_volumes(journal)) objects.insert("volume/" + volume);
  return {objects.begin(), objects.end()};
}

Result<> finish_migration(const Host& host, Journal& journal) {
  TRYV(journal.advance(Phase::kFinishing));
  host.report("Deleting Docker's data in " + journal.docker_root);
  // Docker's root may be a directory that has other files, too.
  std::vector<std::string> names = {
      "before-panal", "btrfs",   "buildkit", "containerd", "engine-id", "fuse-overlayfs",
      "image",        "network", "overlay2", "plugins",    "rootfs",    "runtimes",
      "swarm",        "tmp",     "trust",    "vfs",        "zfs"};
  if (!journal.has_views) names.insert(names.end(), {"containers", "volumes"});
  for (const std::string& name : names) TRYV(remove_tree(journal.docker_root + "/" + name));
  TRYV(host.run({"finish", journal.containerd_socket}));
  TRYV(remove_tree(journal.staging_dir()));
  return Journal::remove();
}

}  // namespace panal::cli::migrate
