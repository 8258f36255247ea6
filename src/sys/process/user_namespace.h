// Creates user namespaces in a short-lived child process, and keeps them alive with bind mounts.
#pragma once
#include <string>

#include "base/result.h"
#include "model/id_map.h"

namespace panal {

// Creates a user namespace at `user_path` and, unless `net_path` is empty, a network namespace that it owns.
// If `joined` is the path of a user namespace, that one is used instead of a new one. It blocks.
Result<> create_user_namespace(const IdMap& ids, const std::string& joined, const std::string& user_path,
                               const std::string& net_path);

}  // namespace panal
