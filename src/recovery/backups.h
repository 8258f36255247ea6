// Off-site backups on one node, for the daemon's whole life. It owns the components of this directory.
#pragma once
#include "recovery/backups/scheduler.h"
#include "recovery/project/runner.h"
#include "recovery/restore/restorer.h"

namespace panal {

class Backups {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    SwarmNode& swarm;
    ObjectStore& objects;
    const BackupEngine& engine;
    std::string hostname;
    std::function<void(const BackupAttempt&)> on_attempt = nullptr;
  };
  explicit Backups(const Deps& deps)
      : nodes_(deps.engine, deps.swarm),
        progress_(deps.swarm),
        context_{deps.loop, deps.entropy, deps.swarm,    deps.objects,   nodes_,
                 progress_, deps.engine,  deps.hostname, deps.on_attempt},
        scheduler_(context_),
        restorer_(context_) {}

  // Call it once the engine has adopted its containers, and the swarm has resumed.
  void start(Scope& scope, CancelToken& stop) {
    scope.spawn(nodes_.recover());
    scope.spawn(scheduler_.run(stop));
    scope.spawn(restorer_.run(stop));
    scope.spawn(project_restore::run_restores(context_, stop));
    stop.on_cancel(shutdown_.get(), [shutdown = shutdown_] { shutdown->cancel(); });
  }
  const BackupContext& context() const { return context_; }
  // For the work of a request that continues without its client.
  const Cancel& cancel_on_shutdown() const { return shutdown_; }

 private:
  const Cancel shutdown_ = std::make_shared<CancelToken>();
  BackupNodes nodes_;
  BackupProgress progress_;
  const BackupContext context_;
  BackupScheduler scheduler_;
  Restorer restorer_;
};

}  // namespace panal
