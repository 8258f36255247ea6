// One node's way back to Docker, from any point of a migration. Every step may be repeated after a crash.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"
#include "migration/journal.h"

namespace panal::migration {

class Rollback {
 public:
  // `may_use_old_copies` lets Docker start although Panal's data root is lost.
  Rollback(const Host& host, Journal& journal, bool may_use_old_copies)
      : host_(host),
        journal_(journal),
        docker_(Host::connect(journal.docker_socket)),
        may_use_old_copies_(may_use_old_copies) {}

  // Begins the rollback. After a complete migration, it first records what works, and where the tasks are.
  Result<> decide();
  // Stops Panal, and moves the volumes back.
  Result<> leave_panal();
  // Starts Docker and the containers that were running. `unlock_key` may be empty. If the host can still
  // return to Panal and is in no swarm, it fails unless they work.
  Result<> start_docker(const std::string& unlock_key, Duration timeout);
  // On the first manager, activates the nodes and starts the services.
  Result<> resume_swarm();
  // Starts the containers that need the swarm, and removes the journal. Returns what the user must know.
  Result<std::vector<std::string>> complete();
  // Returns what does not work as it did before.
  Result<std::vector<std::string>> verify(Duration timeout);
  // Runs the steps above without waiting for other nodes. If they fail, a single host returns to Panal.
  Result<std::vector<std::string>> run();

 private:
  Result<> record_panal(const std::optional<SwarmInventory>& swarm);
  std::vector<Expectation> expect_in_docker(const JsonArray& containers) const;
  Result<> make_final();
  Result<> stop_panal_containers();
  Result<> restore_containers();
  void restore_swarm_containers();
  void finish_start(const Result<>& started);
  Result<> discard_panal_objects();

  const Host& host_;
  Journal& journal_;
  const client::Client docker_;
  const bool may_use_old_copies_;
  std::vector<std::string> notes_, start_errors_;
  HostSurvey survey_;  // empty after an interruption
  JsonArray swarm_containers_;
  std::optional<Result<>> resumed_;
  bool has_started_docker_ = false;
};

}  // namespace panal::migration
