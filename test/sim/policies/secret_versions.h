// Simulates users of versioned secrets and configs (panal.versions), and checks that services follow each new
// version.
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

// Creates, updates or rolls back a secret or a config.
std::optional<Command> random_secret_write(SimNode& node, Random& random);
// Removes a secret, config or network that is unused according to this manager.
std::optional<Command> random_removal(SimWorld& world, SimNode& node, Random& random);
// Adds references to some of the existing secrets and configs.
void add_random_secrets(ServiceSpec& spec, Random& random, const Store& store);

// Checks that new content reaches every service that its writer could see, and that no service loses an
// object that it refers to.
class SecretVersionChecker {
 public:
  explicit SecretVersionChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  void after(const Store& store);

 private:
  void check_propagation(const Store& store, Kind kind, const SecretObject& written) const;

  SimWorld& world_;
  std::vector<std::pair<Kind, SecretObject>> written_;  // the new versions in the current write
  std::set<std::string> removed_by_users_;              // a rollback cannot rely on these
};

}  // namespace panal::sim
