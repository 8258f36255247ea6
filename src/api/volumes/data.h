// The routes that work on the data of a `panal` volume: snapshots, backup, restore and verify. The agent
// forwards each request to the volume's primary node.
#pragma once
#include "api/api.h"

namespace panal {

void add_volume_data_routes(Api& api);

}  // namespace panal
