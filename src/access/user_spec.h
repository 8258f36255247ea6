// Validates the name, the role and the grants of a user.
#pragma once
#include "base/result.h"
#include "model/users.h"

namespace panal::access {

// The audit log uses these two names for clients that are no user.
constexpr const char* kSocketUser = "socket";
constexpr const char* kContainerUser = "panal.api";

// Brings the grants into the one notation in which the policy compares them. Those in `stored_binds` pass, so
// that a grant from an earlier release does not prevent other changes.
Result<> normalize_user(ApiUser& user, const std::set<std::string>& stored_binds = {});
// Fails if a granted path lies below a writable one, whose user could replace it with a symbolic link.
// `binds` take the place of those that the user `name` has in `users`.
Result<> check_bind_grants(const UserDocument& users, const std::string& name,
                           const std::set<std::string>& binds);

}  // namespace panal::access
