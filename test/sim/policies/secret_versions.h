// Secrets and configs whose content changes under one name (panal.versions): users write another content or
// take the one before, and the services that name it follow.
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

/// docker config create, panal config update, panal config rollback; the same for secrets.
std::optional<Command> random_secret_write(SimNode& node, Random& random);
/// docker secret rm, config rm and network rm of one that is not in use, as far as this manager knows.
std::optional<Command> random_removal(SimNode& node, Random& random);
/// Some of those that there are, by their names.
void add_random_secrets(ServiceSpec& spec, Random& random, const Store& store);

/// A new content goes to every service that its writer could know, and no service loses what it names.
class SecretVersionChecker {
 public:
  explicit SecretVersionChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  void after(const Store& store);

 private:
  void check_propagation(const Store& store, Kind kind, const SecretObject& written) const;

  SimWorld& world_;
  std::vector<std::pair<Kind, SecretObject>> written_;  // that took another one's name
  std::set<std::string> removed_by_users_;              // no rollback can count on these
};

}  // namespace panal::sim
