// Validates the name, the role and the grants of a user.
#pragma once
#include "base/result.h"
#include "model/users.h"

namespace panal::access {

// The audit log uses these two names for clients that are no user.
constexpr const char* kSocketUser = "socket";
constexpr const char* kContainerUser = "panal.api";

// Whether writing to this clean, absolute path gives control of a host.
bool is_system_directory(const std::string& path);

// Brings the grants into the one notation in which the policy compares them.
Result<> normalize_user(ApiUser& user);
// Fails if one user's directory lies below another's, who could replace it with a symbolic link.
Result<> check_bind_grants(const UserDocument& users);

}  // namespace panal::access
