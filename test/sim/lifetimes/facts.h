// What the checkers see of the simulated server. It comes from the world alone, never from Panal's code.
#pragma once
#include "sim/lifetimes/sender.h"

namespace panal::lifetime_sim {

struct Facts {
  Texts files;  // by path, without data and without Panal's own state
  std::map<std::string, uint32_t> modes;
  std::map<std::string, SimContainer> containers;  // of the project, by service
  std::optional<SimContainer> guest;
  std::map<std::string, ServiceRun> last_runs;
  std::set<std::string>
      with_data_in_place;  // the services whose newest row is where they have last run with it
  Texts tags, written;
  std::string directory;
  bool has_compose_file = false;  // in that directory

  static Facts observe(World& world, const std::string& project);
  const SimContainer* find(const std::string& service) const;
  std::string text(const std::string& path) const { return files.contains(path) ? files.at(path) : ""; }
  // Whether a person or a container has given the file its content.
  bool is_edited(const std::string& path) const;
};

// One command with the server before and after it.
struct Trial {
  const DeployCommand& command;
  const Outcome& outcome;
  const Facts &before, &after;
  bool was_deployed = false;
  bool was_disturbed = false;  // Someone else has replaced containers during its preparation.

  // `object` is the start of the consequence's object.
  bool has_accepted(project::ConsequenceKind kind, const std::string& object) const;
  bool has_warned_of(const std::string& path) const;
  bool has_applied() const {
    return outcome.ending == Ending::kSucceeded || outcome.ending == Ending::kUnchanged;
  }
};

// Returns an empty string if the container lacks the variable.
std::string read_variable(const SimContainer& container, const std::string& name);
bool is_row_anywhere(const World& world, int row);
bool is_row_on_absent_disk(const World& world, int row);

}  // namespace panal::lifetime_sim
