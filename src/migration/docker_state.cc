#include "migration/docker_state.h"

#include "base/fd.h"
#include "base/text.h"
#include "migration/docker_root.h"
#include "migration/files.h"
#include "migration/old_copies.h"
#include "model/docker_marker.h"

namespace panal::migration {

static constexpr std::array kViewDirectories = {"containers", "volumes"};

static Result<> move_container_directories(const std::string& from, const std::string& to) {
  TRYV(make_dirs(to));
  TRY(const auto names, read_names(from));
  for (const std::string& name : names)
    if (is_container_directory(name)) TRYV(rename_path(from + "/" + name, to + "/" + name));
  return {};
}

Result<> disable_docker() {
  return write_file_atomic(kDockerDisabledFile,
                           "Docker does not start while this file exists. See 'panal migrate'.\n", 0644);
}

Result<> stop_docker(const Host& host, const Journal& journal, const std::vector<std::string>& bridges,
                     const std::vector<std::string>& bridges_to_delete) {
  TRYV(host.run({"stop-docker", journal.docker_exec_root, join(bridges, " "), join(bridges_to_delete, " ")}));
  return {};
}

Result<> set_docker_state_aside(const Journal& journal) {
  if (!journal.has_views) {
    TRYV(set_old_copies_aside(journal));
    const std::string containers = journal.docker_root + "/containers";
    if (!is_same_mount(containers, journal.docker_root)) return {};
    return move_container_directories(containers, journal.set_aside_dir() + "/containers");
  }
  TRYV(make_dirs(journal.set_aside_dir()));
  for (const std::string name : kViewDirectories)
    if (!may_exist(journal.set_aside_dir() + "/" + name))
      TRYV(rename_path(journal.docker_root + "/" + name, journal.set_aside_dir() + "/" + name));
  return {};
}

Result<> restore_docker_state(const Journal& journal) {
  for (const std::string name : kViewDirectories) {
    const std::string original = journal.docker_root + "/" + name, aside = journal.docker_dir(name);
    if (aside == original) continue;
    if (!journal.has_views) {
      TRYV(move_container_directories(aside, original));
      ::rmdir(aside.c_str());
      continue;
    }
    // A bind mount creates its source if the view is missing.
    TRY(const bool is_taken, has_data(original));
    if (is_taken) TRYV(rename_path(original, original + ".panal-" + std::to_string(::time(nullptr))));
    TRYV(rename_path(aside, original));
  }
  ::rmdir(journal.set_aside_dir().c_str());
  return restore_old_copies(journal);
}

// A containerd that dockerd runs itself has its socket and its data in Docker's directories.
static Result<std::string> find_containerd_root(const Host& host, const Journal& journal) {
  if (is_within(trace_path(journal.containerd_socket).back(), trace_path(journal.docker_exec_root).back()))
    return journal.docker_root + "/containerd/daemon";
  return host.run({"find-containerd-root", journal.containerd_socket});
}

// containerd recreates its database when it starts, so only a snapshot shows that it has the containers'
// files.
static Result<bool> has_containerd_snapshots(const std::string& root) {
  TRY(const auto names, read_names(root));
  for (const std::string& name : names) {
    if (!name.starts_with("io.containerd.snapshotter.")) continue;
    // A snapshotter without this directory, such as that for ZFS, counts if it has any file.
    const std::string directory = root + "/" + name, snapshots = directory + "/snapshots";
    TRY(const bool has_snapshots, has_data(may_exist(snapshots) ? snapshots : directory));
    if (has_snapshots) return true;
  }
  return false;
}

Result<> check_docker_state(const Host& host, const Journal& journal) {
  const auto missing = [](const std::string& path) {
    return fail(Code::kNotFound, "Docker's data is missing from " + path +
                                     ": mount or restore it. If it is lost, there is no way back. Panal has "
                                     "the volumes, and 'panal migrate finish' ends the migration");
  };
  const std::string& root = journal.docker_root;
  std::vector<std::string> needed = {root + "/network", journal.docker_dir("volumes") + "/metadata.db"};
  if (journal.has_views) needed.push_back(journal.set_aside_dir() + "/volumes");
  if (journal.is_manager || journal.is_follower()) needed.push_back(root + "/swarm");
  std::string containerd_root;
  if (journal.containerd_socket.empty()) {
    needed.push_back(root + "/image");
    TRY(const bool has_layers, has_data(root + "/image/overlay2/layerdb/mounts"));
    if (has_layers) needed.push_back(root + "/overlay2");
  } else {
    TRY(containerd_root, find_containerd_root(host, journal));
    needed.push_back(containerd_root + "/io.containerd.metadata.v1.bolt");
  }
  for (const std::string& path : needed) {
    TRY(const bool is_filled, has_data(path));
    if (!is_filled) return missing(path);
  }

  // Docker itself may have removed a skipped container, because of --rm.
  const auto skipped = std::ranges::count_if(
      journal.skipped, [](const std::string& object) { return object.starts_with("container/"); });
  if (std::ssize(journal.running) + std::ssize(journal.stopped) <= skipped) return {};
  if (!containerd_root.empty()) {
    TRY(const bool has_snapshots, has_containerd_snapshots(containerd_root));
    if (!has_snapshots) return missing(containerd_root);
  }
  const std::string containers =
      journal.has_views ? journal.set_aside_dir() + "/containers" : journal.docker_dir("containers");
  const auto is_kept = [&containers](const std::string& id) {
    return exists(containers + "/" + id + "/config.v2.json");
  };
  if (std::ranges::any_of(journal.running, is_kept) || std::ranges::any_of(journal.stopped, is_kept))
    return {};
  return missing(containers);
}

}  // namespace panal::migration
