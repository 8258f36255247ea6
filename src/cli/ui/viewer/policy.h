// The access policy of the read-only view (docs/web-ui.md). It is an allowlist: every request that it does
// not recognize is rejected. All functions are pure.
#pragma once
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/stream.h"

namespace panal::cli {

// The static files that viewers may load besides index.html. The terminal's script is not among them.
inline constexpr std::array<std::string_view, 4> kViewerFiles = {"app.css", "app.js", "icon.svg",
                                                                 "licenses.txt"};

struct ViewerAccess {
  std::vector<std::string> hosts;  // the accepted Host headers
  std::string key;                 // the fragment of the viewer URL
};

// An allowed request. The server acts only on these fields and never forwards the original request.
struct ViewerRequest {
  std::string file;           // a static file, or empty
  std::string target;         // otherwise, the daemon's stream to relay
  bool needs_filter = false;  // the stream has private text, which ViewerFilter must remove
};

// Fails with `kUnauthorized` if only the key is wrong, and with `kForbidden` otherwise.
Result<ViewerRequest> authorize_viewer(const HttpRequest& request, const ViewerAccess& access);

}  // namespace panal::cli
