// Finds the object that a user has named. As in Docker, a full ID takes precedence over a name, and a name
// over an ID prefix. A lookup fails with kNotFound if nothing matches, and with kInvalid if it is ambiguous.
#pragma once
#include "store/store.h"

namespace panal::control {

Result<const Service*> find_service(const Store& store, const std::string& name);
Result<const ClusterTask*> find_task(const Store& store, const std::string& id);
// A node's name is its hostname or the name in its spec. Neither has to be unique.
Result<const Node*> find_node(const Store& store, const std::string& name);
// `kind` is kSecret or kConfig.
Result<const SecretObject*> find_secret(const Store& store, Kind kind, const std::string& name);

inline const std::map<std::string, SecretObject>& secret_table(const Store& store, Kind kind) {
  return kind == Kind::kSecret ? store.secrets : store.configs;
}

}  // namespace panal::control
