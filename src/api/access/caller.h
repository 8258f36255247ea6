// Finds out who has sent a request, and records what that user has done.
#pragma once
#include "api/api.h"

namespace panal {

// Sets `call.user`, which points into `user`, unless the client has full access.
Task<Result<>> identify_caller(ApiDeps& deps, Call& call, Api::Origin origin,
                               std::optional<Credential> credential, std::optional<ApiUser>& user);

// Records a denial, a write, or the access to a task's processes or files. Without users, it records nothing
// of the clients with full access.
void audit_request(ApiDeps& deps, const Call& call, const std::vector<std::string>& pattern,
                   Permission permission, const Result<>& result);

}  // namespace panal
