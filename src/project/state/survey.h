// What a project has at its home now. Facts come before memory: a container says more than the record of a
// removed one, and that says more than a release.
#pragma once
#include <algorithm>

#include "project/state/store.h"

namespace panal::project {

inline bool has_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

struct HomeState {
  std::map<std::string, std::vector<Container>> containers = {};  // by service
  std::map<std::string, Container> last_runs = {};                // the last removed one, by service
  Ledger ledger = {};

  // The current release, or else the last one of a removed project whose data remains.
  std::optional<Release> previous = {};
  bool is_deployed = false;   // The previous release is the current one.
  bool is_elsewhere = false;  // It is at another home.

  std::string directory = {};                   // from which the containers last ran; empty: there is none
  std::vector<std::string> compose_files = {};  // with which they did
  std::vector<std::string> env_files = {};

  // A project that this new one may be under another name, and its last runs.
  std::string predecessor = {};
  std::map<std::string, Container> predecessor_runs = {};

  // Returns the container that has last run the service, or null.
  const Container* find_last_run(const std::string& service) const;
  // Whether containers exist, and no release's source describes them: before an adoption, and after its undo.
  bool awaits_source() const { return !containers.empty() && (!is_deployed || previous->is_captured); }
  // Returns the host paths that the containers mount, or have last mounted.
  std::set<std::string> list_mounted_paths() const;
};

// `current` is the swarm's release. The containers of `preferred_directory` count first for a project that
// has none, because unrelated Compose files may share its name.
Result<HomeState> survey_home(const Machine& machine, const Store& store, const HomeRelease& current,
                              bool is_elsewhere = false, const std::string& preferred_directory = "");
// The engine creates the sources of mounts again, so only the Compose files show that a directory is there.
bool is_directory_gone(const Disk& disk, const HomeState& home);
// Looks for a project with most of these services that has the same directory, or whose directory is gone, or
// that was sent from `copy` or with the same Compose and env files from that machine. `copy` may be empty.
Result<> find_predecessor(const Machine& machine, const Store& store, const Release& release,
                          const std::string& copy, HomeState& home);

// Whether a mount may hold data of the project, unlike a socket or a directory of the system.
bool may_hold_data(const Disk& disk, const Mount& mount, const std::string& root);
// Whether the nearest existing directory at or above the path looks like the mount point of an absent disk:
// it has no files, and no file system is mounted on it.
bool may_be_unmounted(const Machine& machine, std::string path);

}  // namespace panal::project
