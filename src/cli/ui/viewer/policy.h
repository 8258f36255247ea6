// What those get who may only look at the cluster (docs/web-ui.md): a list of what passes, and nothing else
// does. Pure.
#pragma once
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/stream.h"

namespace panal::cli {

/// Besides the page itself: those of a page without a terminal.
inline constexpr std::array<std::string_view, 4> kViewerFiles = {"app.css", "app.js", "icon.svg",
                                                                 "licenses.txt"};

struct ViewerAccess {
  std::vector<std::string> hosts;  // as browsers write the server
  std::string key;                 // that follows the # of its address
};

/// What a request is for. Only this goes on, never the request itself.
struct ViewerRequest {
  std::string file;    // of the page; "index.html" is the page itself
  std::string target;  // else what the engine is asked for: the path of a stream
  bool needs_filter = false;
};

/// Why not, where it is for anything else. kUnauthorized: it lacks the key alone.
Result<ViewerRequest> authorize_viewer(const HttpRequest& make_request, const ViewerAccess& access);

}  // namespace panal::cli
