// Adapts the container views of api/containers/view.h, which are those of API 1.51, to the API
// version 1.`minor`.
#pragma once
#include "base/json.h"
#include "model/container.h"

namespace panal {

void adapt_container_summary(const Container& container, int minor, Json& summary);
void adapt_container_inspect(const Container& container, int minor, Json& view);

}  // namespace panal
