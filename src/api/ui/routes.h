// What the page asks of the engine beyond Docker's API, all below /panal/ (docs/reference/api.md).
#pragma once
#include "api/api.h"

namespace panal {

void add_page_file_routes(Api&);
void add_change_routes(Api&);
void add_figure_routes(Api&);
void add_holding_routes(Api&);

}  // namespace panal
