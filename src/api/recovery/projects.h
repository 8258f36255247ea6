// The routes that restore a project from an off-site backup.
#pragma once
#include "api/api.h"

namespace panal {

void add_project_restore_routes(Api& api);

}  // namespace panal
