// Judges the simulated stack by the containers on the machines, and never by what the store says about them.
// At each start of a container, it checks that:
//
// - no container of another service has the same data;
// - a migration runs only for a deployment of its file, and so never in a rollback or an undo;
// - the dependencies of its service have come first.
#pragma once
#include "sim/stacks/stack_file.h"
#include "sim/world.h"

namespace panal::sim {

class ContainerChecker {
 public:
  // A restored file runs no migration, and nothing waits for one.
  enum class Direction { kForward, kRestored };

  ContainerChecker(SimWorld& world, const Store& store);
  ~ContainerChecker();

  // Ends the effect of the next two, except for a migration whose task has not started yet.
  void begin_round();
  void allow_migration(const StackFile& file);
  // Of several files with the same image for a service, it has to follow one.
  void expect_order(const StackFile& file, Direction direction) {
    ordered_files_.emplace_back(file, direction);
  }
  void ignore_order() { ordered_files_.clear(); }
  // Call it when the stack is removed, because its services are then new ones.
  void forget_migrations() { finished_.clear(); }

  // The following return what is wrong, or an empty string. They skip the migration unless it is in the name.

  std::string find_idle_server(const StackFile& file, ShopRole role) const;
  std::string find_idle_server(const StackFile& file) const;
  // A job must have finished after `since`.
  std::string find_unfinished_migration(const StackFile& file, MonoTime since) const;
  // Finds a running container of the stack whose service or image the file lacks.
  std::string find_leftover(const StackFile& file) const;

  bool is_running(const StackFile::Entry& entry) const;
  bool has_any_migration_finished() const { return !finished_.empty(); }

 private:
  using Version = std::pair<std::string, std::string>;  // the name of a service, and its image

  void on_event(const Machine& machine, const Container& container, ContainerEvent event);
  void check_single_writer(const Machine& machine, const Container& started);
  void check_migration_is_allowed(const Container& started);
  void check_order(const Container& started);
  bool are_dependencies_met(const StackFile& file, ShopRole role, Direction direction) const;
  std::vector<const Container*> running_containers() const;

  SimWorld& world_;
  const Store& store_;
  std::map<std::string, MonoTime> finished_;  // the last time, by the image of a migration
  // The rest is of this round.
  std::map<std::string, int> allowed_runs_;  // by image
  std::vector<std::pair<StackFile, Direction>> ordered_files_;
  std::set<Version> started_, healthy_;
  std::map<std::string, uint64_t> initial_spec_versions_;  // by service ID
};

}  // namespace panal::sim
