#include "cli/ui/viewer/policy.h"

#include <algorithm>

#include "base/text.h"
#include "cli/ui/request_guard.h"

namespace panal::cli {

/// The tasks of one service or node: anything else about them is none of the viewers' business.
static std::string figures_target(const HttpRequest& r) {
  const bool is_one = r.query.size() == 1 && (r.query.contains("service") || r.query.contains("node"));
  if (!is_one) return "";
  const auto& [of, id] = *r.query.begin();
  return "/panal/figures?" + of + "=" + url_encode(id);
}

static ViewersWish wish_of(const HttpRequest& r) {
  if (r.path == "/") return {.file = "index.html"};
  const std::string name = r.path.substr(std::min<size_t>(1, r.path.size()));
  if (std::ranges::find(kViewersFiles, name) != kViewersFiles.end()) return {.file = name};
  if (!is_websocket(r)) return {};
  if (r.path == "/engine/panal/changes") return {.target = "/panal/changes", .has_rows = true};
  if (r.path == "/engine/panal/figures") return {.target = figures_target(r)};
  return {};
}

Result<ViewersWish> viewers_wish(const HttpRequest& r, const ViewersDoor& door) {
  if (auto why = refusal_of_others(r, door.hosts)) return fail(std::move(*why));
  ViewersWish wish = r.method == "GET" && !r.has_body ? wish_of(r) : ViewersWish{};
  if (wish.file.empty() && wish.target.empty()) return fail(Code::kForbidden, "this view is read-only");
  if (wish.file.empty() && !is_same_secret(door.key, token_of(r)))
    return fail(Code::kUnauthorized,
                "the key is missing or wrong: open the complete URL that panal ui --show printed");
  return wish;
}

}  // namespace panal::cli
