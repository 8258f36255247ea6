// Plays the users of cluster volumes: they deploy databases, drain nodes, change placements and options, and
// move and fail over volumes. Every request goes through the production validation.
#pragma once
#include "sim/volumes/faults.h"
#include "swarm/control/context.h"

namespace panal::volume_sim {

class Workload {
 public:
  Workload(sim::SimWorld& world, Checker& checker, Faults& faults)
      : world_(world), checker_(checker), faults_(faults), random_(world.random.fork(21)) {}

  // Deploys one or two services with one or two volumes, which they may share. Returns false on failure.
  bool deploy(bool has_backups);
  void make_request();
  // Undoes one thing that could keep a service from running: a drain, or a scale to zero. Returns false if
  // there is nothing left.
  bool restore_availability();
  // Runs the fix that the status names for a primary that is older than its replica, and for a replica that
  // has given up its copy for such a primary's while it was being promoted.
  void replace_stale_primaries();
  // Reports a violation if the status calls the volume's primary older than a replica.
  void check_is_current(const std::string& volume_name);
  void fail_over(const std::string& volume_name);
  void remove_node(int index);
  // Removes one service or volume. Returns false if there is nothing left.
  bool remove_next();

 private:
  using Request = std::function<Result<Command>(const control::Context&)>;
  void submit(const std::string& description, const Request& request);
  std::map<std::string, std::string> draw_options();
  void update_service(const Service& service, const std::string& description,
                      const std::function<void(ServiceSpec&)>& edit);
  void set_availability(const Node& node, Availability availability);
  void change_placement(const Service& service, const Node& node);
  Task<void> replace_primary(sim::SimNode* manager_node, std::string volume_name);
  Task<void> request_failover(sim::SimNode* manager_node, std::string volume_name);
  Task<void> fail_over_stale(sim::SimNode* manager_node);
  Task<void> reject_stale(sim::SimNode* manager_node, std::string volume_name);

  sim::SimWorld& world_;
  Checker& checker_;
  Faults& faults_;
  sim::Random random_;
  bool has_backups_ = false;
};

}  // namespace panal::volume_sim
