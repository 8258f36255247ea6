// Docker's paths on the host, for tools that have them built in.
//
// /var/lib/docker/containers and /var/lib/docker/volumes are read-only bind mounts of the data root's
// directories. Symlinks would dangle inside containers, and would let "rm -rf /var/lib/docker/*/" destroy
// data. The mounts outlive the daemon, as containers do. Nothing here may hide or change the files of a
// Docker installation, and no failure here keeps the daemon from starting.
#pragma once
#include <string>
#include <vector>

#include "daemon/config/options.h"

namespace panal {

// Creates or removes the mounts below /var/lib/docker, as the settings and the presence of Docker require.
void reconcile_docker_mounts(const DaemonOptions& options);

// Returns the paths of the mounts that a migrated host should have, but lacks.
std::vector<std::string> find_lost_docker_mounts(const DaemonOptions& options);

// Returns whether purging Docker's package may delete `data_root`.
bool is_purged_with_docker(const std::string& data_root);

// Returns /var/lib/docker/volumes if it shows the volumes of `data_root`, and an empty string otherwise.
std::string docker_volumes_view(const std::string& data_root);

// Removes the mounts of a daemon with the default data root if `data_root` is /var/lib/docker or below it.
void release_docker_mounts_for(const std::string& data_root);

// Links the directory in which cAdvisor looks for ID/mount-id to the containers' directories.
void link_layer_database(const std::string& data_root);

// Returns whether `config_file` is /etc/docker/daemon.json on a machine that has Docker or was migrated from
// it.
bool is_shared_with_docker(const std::string& config_file);

// Returns a warning if /etc/docker/daemon.json holds settings that no daemon on this machine reads.
std::vector<std::string> docker_config_warnings(const DaemonOptions& options);

}  // namespace panal
