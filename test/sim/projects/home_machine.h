// The Compose containers of a simulated machine, and the client that converges them by the rules of
// src/cli/home/converge.cc. The containers outlive the daemon, whereas the client does not.
#pragma once
#include "node/home_server.h"
#include "sim/projects/project_file.h"
#include "sim/world.h"

namespace panal::project_sim {

struct ComposeContainer {
  std::string id, service, image;
  bool has_restart_policy = false;
  ContainerStatus status = ContainerStatus::kStopped;
  bool is_up = false;
  int exit_code = 0;
  uint64_t restarts = 0, run_id = 0;
  MonoTime started = {};
  bool is_migrating = false;  // Its port is closed, and its health check fails.
  MonoTime writes_until = {};

  bool has_finished() const { return status == ContainerStatus::kExited && exit_code == 0; }
};

class HomeMachine {
 public:
  HomeMachine(sim::SimLoop& world, sim::Random random) : world_(world), random_(random) {}

  // These three report what the client does for an order.
  std::function<void(const stacks::HomeOrder&)> on_order;
  std::function<void(const stacks::HomeOrder&, const ComposeContainer&)> on_start, on_removal;
  std::function<void(const ComposeContainer&)> on_finished;

  // Returns null if the service has no container.
  const ComposeContainer* find(const std::string& service) const;
  const std::map<std::string, ComposeContainer>& containers() const { return containers_; }
  bool is_client_running() const { return running_clients_ > 0; }

  // Like `compose up -d SERVICE`.
  void run_by_hand(const std::string& service, const std::string& image);
  // Like `compose stop SERVICE` and `compose down SERVICE`.
  void stop(const std::string& service);
  void remove_by_hand(const std::string& service) { containers_.erase(service); }
  // The client of 0.22.1 starts every service in an undo.
  void use_earlier_client() { has_earlier_client_ = true; }
  // The client can then neither create nor start a container.
  void fill_disk(Duration duration) { disk_full_until_ = world_.now() + duration; }
  // The image converts its data at a start, until it has once finished. One that hangs never does.
  struct Migration {
    Duration writing_time;
    bool hangs = false, writes_through_database = false;
  };
  void add_migration(const std::string& image, Migration migration) { migrations_[image] = migration; }
  bool has_stopped_writing_migration() const { return has_stopped_writing_migration_; }
  void lose_power();
  // Applies the restart policies after a power loss.
  void boot();

  // Gives a process the production HomeServer.
  std::unique_ptr<sim::ProcessAddon> make_daemon(sim::Process& process);

 private:
  class Client;
  class Daemon;
  ComposeContainer& create(const std::string& service, const std::string& image);
  void launch(ComposeContainer& container);
  void migrate(ComposeContainer& container, const Migration& migration);
  void exit(ComposeContainer& container, int code);
  // The function is not called if that run of the container has ended.
  void call_after(const ComposeContainer& container, Duration delay,
                  std::function<void(ComposeContainer&)> function);
  std::vector<stacks::HomeContainer> observe() const;

  sim::SimLoop& world_;
  sim::Random random_;
  std::map<std::string, ComposeContainer> containers_;  // by service
  std::map<std::string, Migration> migrations_;         // by image
  bool has_stopped_writing_migration_ = false;
  uint64_t last_id_ = 0;
  char data_format_ = '0';  // of the database
  int running_clients_ = 0;
  bool has_earlier_client_ = false;
  MonoTime disk_full_until_;
  // The client's ledger.
  std::string deployment_;
  MonoTime deployment_begun_;
  std::map<std::string, ContainerStatus> found_;  // by service, at that deployment's first order
};

}  // namespace panal::project_sim
