// Handles POST /panal/ingress/preview, which reports the routes that other settings would yield, and changes
// nothing.
#pragma once
#include "api/api.h"

namespace panal {

void add_ingress_preview_route(Api& api);

}  // namespace panal
