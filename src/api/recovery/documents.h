// The routes that repair a stored document which cannot be read. The export has secrets, so it uses POST.
#pragma once
#include "api/api.h"

namespace panal {

void add_document_routes(Api& api);

}  // namespace panal
