// Ensures that no service references a removed secret, config or network. The API checks this against its
// local store, but a concurrent write can intervene, so the leader checks again before it appends a command.
// Store::apply() cannot do the check, because managers of an earlier release would then diverge.
#pragma once
#include "store/store.h"

namespace panal {

// The IDs of the secrets, configs and networks that a command starts to reference or removes.
struct References {
  std::set<std::string> added;  // Newly referenced by a service.
  std::set<std::string> removed;

  bool empty() const { return added.empty() && removed.empty(); }
  // Returns true if one of the two commands removes what the other references. The later command can then be
  // checked only after the earlier one has been applied.
  bool conflicts_with(const References& other) const;
};
// `store` is the state before the command. A reference that a service already has does not count as added.
References references_of(const Store& store, const Command& command);

// Returns true if the previous spec of any service, or a revision of any stack, references the object.
bool is_needed_for_rollback(const Store& store, const std::string& id);
// Fails if an active deployment, or its rollback, needs the secret, config or network with this ID.
Result<> check_no_deployment_needs(const Store& store, const std::string& id);
// Returns true if an object that only the previous spec references has been removed. A failed update then
// pauses instead of rolling back.
bool is_rollback_broken(const Store& store, const Service& service);

// Fails with out_of_sequence() if the command would leave a dangling reference. If a concurrent write is
// the cause, a retry fails with the specific reason.
Result<> check_references(const Store& store, const Command& command);

}  // namespace panal
