// Runs additional processes in running containers, for `docker exec` and for health checks. An exec exists
// only in memory, and stays available for a while after its exit so that clients can read the exit code.
#pragma once
#include "engine/containers/conmon_pool.h"
#include "engine/containers/container_events.h"
#include "engine/containers/container_links.h"

namespace panal {

// A fenced container is frozen because one of its cluster volumes has lost its lease. It still counts as
// running, and resumes if the lease is renewed.
inline constexpr ErrorReason kContainerFenced{"the container is fenced"};

class Execs {
 public:
  struct Deps {
    const Records& records;
    ContainerEvents& events;
    const ContainerLinks& links;
    ConmonPool& conmon_pool;
  };
  // The standard streams that a client attaches to.
  struct Attach {
    bool in = false, out = false, err = false;
  };
  struct ProbeResult {
    int exit_code = 0;
    std::string output;  // valid UTF-8, truncated
  };

  Execs(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // Waits if the container is starting, exiting or restarting.
  Task<Result<ExecPtr>> create(LivePtr live, ExecConfig config, Attach attach);
  Result<ExecPtr> find(const std::string& id) const;
  // The caller can keep the result to read the output after the process has exited.
  Task<Result<std::shared_ptr<RunningExec>>> start(ExecPtr exec, bool detach);
  // Runs one of the daemon's own commands to completion: a health probe, a cluster volume hook or the check
  // of the ingress proxy's configuration. After `timeout`, kills it with all of its children and fails with
  // kTimeout, or with kContainerFenced if the container is fenced.
  Task<Result<ProbeResult>> run_internal_command(LivePtr live, ExecConfig config, Duration timeout);

  // Drops the execs of a container that has been removed.
  void forget_all(const LiveContainer& live);
  // Deletes the directories of the previous daemon's execs.
  void remove_orphans();
  bool is_idle() const { return scope_.size() == 0; }

 private:
  Result<ExecPtr> add(const LivePtr& live, ExecConfig config, Attach attach);
  Result<> make_room(LiveContainer& live);
  void forget(LiveContainer& live, const std::string& id);
  Task<Result<std::shared_ptr<RunningExec>>> launch(LivePtr live, ExecPtr exec, bool detach);
  Task<void> wait_for_exit(LivePtr live, ExecPtr exec);
  void remove_dir(const std::string& id);

  const ContainerHost& host_;
  Deps deps_;
  std::map<std::string, std::weak_ptr<ExecSession>> by_id_;  // LiveContainer::execs owns them
  Scope scope_;
};

}  // namespace panal
