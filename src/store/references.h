// No service names a secret, config or network that is gone. The API checks this by the tables of the manager
// that was asked, and another user's write may come between. So the leader checks it again before a command
// goes into the log. apply() cannot: managers of an earlier release would come to other tables. Pure.
#pragma once
#include "store/store.h"

namespace panal {

/// What a command does to secrets, configs and networks, by their ids.
struct References {
  std::set<std::string> added;  // by services that did not name them before
  std::set<std::string> removed;

  bool empty() const { return added.empty() && removed.empty(); }
  /// Whether one removes what the other names: then the second is checked once the first is applied.
  bool conflicts_with(const References& other) const;
};
References references_of(const Store& store, const Command& command);

/// Whether a service needs it to go back to its previous spec.
bool is_needed_for_rollback(const Store& store, const std::string& id);
/// Whether something that only its previous spec names has been removed.
bool is_rollback_broken(const Store& store, const Service& service);

/// Fails with out_of_sequence() where the command would leave a service without what it names. Who makes it
/// anew finds the reason.
Result<> check_references(const Store& store, const Command& command);

}  // namespace panal
