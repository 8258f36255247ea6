// Renders what a deployment or a rollback does to a service.
#pragma once
#include "base/json.h"
#include "store/store.h"

namespace panal::stacks {

// Returns the spec as GET /services shows it, but with the names of its networks, as a stack file has them.
Json stack_spec_view(const Store& store, ServiceSpec spec);
// Returns {Name, Before, After, Restarts}. `after` is null for a removal. "Restarts" names the tasks that
// would be replaced, such as "shop_web.1". `store` is the real one, without the change.
JsonObject service_change_json(const Store& store, const std::string& id, const Service* after);

}  // namespace panal::stacks
