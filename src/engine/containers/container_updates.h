// The commands that change the configuration of a running or stopped container, but not its state. Each holds
// the container's mutex, and succeeds only if the record is written.
#pragma once
#include "engine/containers/container_events.h"
#include "engine/containers/etc_files.h"

namespace panal {

class ContainerUpdates {
 public:
  struct Deps {
    Networks& networks;
    Records& records;
    ContainerEvents& events;
    EtcFiles& etc_files;
  };
  ContainerUpdates(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  Task<Result<>> rename(LivePtr live, std::string name);
  // Changes the limits and the restart policy immediately. Returns warnings about limits that the kernel does
  // not support.
  Task<Result<std::vector<std::string>>> update(LivePtr live, UpdateRequest request);
  // Replaces "container:`from`" in the network, PID and IPC modes. `from` need not exist. A running container
  // stays in its namespaces until its next start.
  Task<Result<>> rejoin(LivePtr live, std::string from, std::string to);
  // Removes a link such as "web/db".
  Task<Result<>> remove_link(std::string name);
  // The Docker API has no such request.
  Task<Result<>> set_label(LivePtr live, std::string key, std::string value);
  // Turns a build container into an ordinary one that outlives the build.
  Task<Result<>> release_from_build(LivePtr live);

 private:
  // Validates the request and applies it to the kernel. Returns the HostConfig to store.
  Task<Result<HostConfig>> apply_limits(LivePtr live, const UpdateRequest& request,
                                        std::vector<std::string>& warnings);

  const ContainerHost& host_;
  Deps deps_;
};

}  // namespace panal
