// One node's way from Docker to Panal. The command calls the steps in the order of their declarations, each
// on all nodes. No step is repeated after a failure or a crash, because either leads to a rollback.
#pragma once
#include "migration/container_control.h"
#include "migration/container_files.h"
#include "migration/layout.h"
#include "migration/plan.h"
#include "migration/report.h"
#include "migration/swarm_import.h"
#include "migration/volume_data.h"

namespace panal::migration {

class Cutover {
 public:
  Cutover(const Host& host, Layout layout, Options options);
  Cutover(const Cutover&) = delete;
  Cutover& operator=(const Cutover&) = delete;

  // Changes nothing.
  Result<Report> examine();
  // Installs Panal, and copies what it can while Docker serves. `swarm` has the journal's fields about other
  // nodes.
  Result<> prepare(const Json& swarm);
  // Copies what has changed meanwhile, keeps Docker from starting again, and pauses the swarm's nodes.
  Result<> arm();
  // The downtime begins here.
  Result<> stop_containers();
  // It is known once the containers have stopped.
  bool has_static_overlay_address() const;
  // Stops Docker, moves the data, starts Panal, and imports the host's objects.
  Result<> switch_engines();
  // Only the first manager creates the swarm, which returns the join tokens, and its services.
  Result<Json> create_swarm();
  Result<> join_swarm(const std::string& token);
  Result<> create_services(const JsonObject& registry_auth);
  Result<> start_containers(Duration timeout);
  // Waits until everything works that did before. The migration is then durable on this node.
  Result<> verify(Duration timeout);

  // Returns an empty string without autolock.
  const std::string& unlock_key() const { return unlock_key_; }

 private:
  Result<> read_docker();
  Result<> survey_host();
  Result<> copy_data();
  Result<> copy_images();
  Result<> copy_secrets();
  Result<> pause_swarm();
  Result<> find_completed_containers();
  Result<> read_final_state();
  Result<> check_nothing_was_added() const;
  Result<> import_networks() const;
  Json to_import(const Json& container) const;
  std::string node_id() const { return string_at(inventory_.info, {"Swarm", "NodeID"}); }

  const Host& host_;
  const Layout layout_;
  const Options options_;
  Journal journal_;
  const client::Client docker_;
  Inventory inventory_;
  std::set<std::string> matched_skips_;
  JsonArray running_;                  // the containers that ran, as they were before the stop
  std::map<std::string, Json> final_;  // their inspect output after the stop, by ID
  HostSurvey survey_;
  HostPlan plan_;
  std::map<std::string, std::string> image_ids_;  // Panal's, by Docker's
  std::set<std::string> copied_images_;           // their IDs with their names
  std::map<std::string, ContainerFiles> files_;   // by ID
  VolumeMover volumes_{journal_};
  JsonObject membership_;
  std::map<std::string, std::string> secrets_;  // Base64, by ID
  std::string unlock_key_;
  std::optional<SwarmImport> swarm_;
};

}  // namespace panal::migration
