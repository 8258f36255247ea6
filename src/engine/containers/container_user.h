// Resolves a user against the account files of a mounted root file system.
#pragma once
#include "container/oci_spec.h"
#include "io/layer_store.h"

namespace panal {

// An image without /etc/passwd or /etc/group supports only numeric IDs.
inline Result<ResolvedUser> resolve_user_in_root(LayerStore& layers, const std::string& root,
                                                 const std::string& user,
                                                 const std::vector<std::string>& extra_groups = {}) {
  const auto passwd = layers.read_in_root(root, "/etc/passwd");
  const auto group = layers.read_in_root(root, "/etc/group");
  return resolve_user(user, extra_groups, passwd.value_or(""), group.value_or(""));
}

}  // namespace panal
