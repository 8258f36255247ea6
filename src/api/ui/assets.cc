// Serves the web UI's static files.
#include "api/ui/routes.h"
#include "io/ui_files.h"

namespace panal {

// Clients of 0.5.0 load the web UI from here.
void add_ui_asset_routes(Api& api) {
  api.route("GET", "/panal/page/{*}", [](Call& c) { return send_ui_file(c.http, c.arg()); });
}

}  // namespace panal
