// Handles POST /panal/stacks/{name}/deploy, which plans and authorizes a whole deployment before its first
// write, and hands it over to the leader.
#pragma once
#include "api/api.h"

namespace panal {

Result<> check_stack_name(const std::string& stack);
Task<Result<>> handle_stack_deploy(ApiDeps& deps, Call& call);

}  // namespace panal
