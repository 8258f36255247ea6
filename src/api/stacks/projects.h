// The routes that list the projects of `panal deploy`, return their releases, and remove their containers.
#pragma once
#include "api/api.h"

namespace panal::stacks {

void add_project_routes(Api& api);

}  // namespace panal::stacks
