// Sets up everything that a container's process needs, and tears it down after the exit: conmon, the root
// file system, the network, the mounts and the OCI configuration. All of it is named by the container's ID,
// so a teardown needs no record of how far the setup came. The caller holds the container's mutex.
#pragma once
#include "engine/containers/conmon_pool.h"
#include "engine/containers/container_logs.h"
#include "engine/containers/container_mounts.h"
#include "engine/containers/container_networking.h"
#include "engine/containers/data_disks.h"

namespace panal {

class Bundles {
 public:
  struct Deps {
    Records& records;
    ConmonPool& conmon_pool;
    ContainerLogs& logs;
    const ContainerLinks& links;
    EtcFiles& etc_files;
    ContainerMounts& mounts;
    ContainerNetworking& networking;
    DataDisks& disks;
  };
  Bundles(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // Creates the init process, which waits for Runtime::start(). `draft` is a copy of the record, which
  // receives the PID, the cgroup, the hostname, the endpoints, the ports and the disks. After a failure, call
  // roll_back().
  Task<Result<>> set_up(LivePtr live, Container& draft);
  // Undoes a start that has failed, and releases the clients that wait to attach.
  Task<lifecycle::Leftovers> roll_back(LivePtr live, Container& draft);
  // Starts the log processing and a spare conmon, and updates the containers that link to this one.
  void after_start(const LivePtr& live);
  // Releases the resources of the latest run, and stores the released addresses and ports as `write` says.
  // Returns kFilesOnly if only the files remain, and kUnknown if a removal must repeat the teardown.
  Task<lifecycle::Leftovers> tear_down(LivePtr live, Records::Write write);
  // Ends whatever may still use the container's directory, so that it can be deleted.
  Task<void> prepare_removal(LivePtr live, lifecycle::Leftovers leftovers);
  // At daemon startup, finds out what became of the container, and reattaches to its run or releases what is
  // left of one. Returns the finding as an input for the state machine.
  Task<lifecycle::Input> recover(LivePtr live);

 private:
  Result<> adapt_to_host(Container& draft);
  Task<Result<>> set_up_files(LivePtr live, const Container& draft, OciInputs& inputs);
  Task<lifecycle::Leftovers> release(LivePtr live, Container& draft);
  Task<lifecycle::Input> reattach(LivePtr live);
  Task<lifecycle::Input> clean_up_stopped(LivePtr live);

  const ContainerHost& host_;
  Deps deps_;
};

}  // namespace panal
