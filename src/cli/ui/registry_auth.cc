#include "cli/ui/registry_auth.h"

#include "base/text.h"
#include "client/credentials.h"

namespace panal::cli {

std::optional<LoginWish> login_wish(const HttpRequest& request) {
  constexpr std::string_view kBegin = "/engine/distribution/", kEnd = "/json";
  const std::string asked = url_decode(request.header("x-panal-login"));
  if (!asked.empty()) return LoginWish{asked, true};
  const std::string pulled = request.path == "/engine/images/create" ? request.param("fromImage") : "";
  if (!pulled.empty()) return LoginWish{pulled, false};
  std::string_view path = request.path;
  if (!path.starts_with(kBegin) || !path.ends_with(kEnd)) return std::nullopt;
  path.remove_prefix(kBegin.size());
  path.remove_suffix(std::min(kEnd.size(), path.size()));
  return LoginWish{std::string(path), false};
}

Result<Headers> login_for(const LoginWish& wish, const std::string& settings) {
  Headers found = auth_for_image(Config::load(settings), wish.image);
  if (wish.is_asked_for && found.empty()) {
    const std::string registry = registry_of_image(wish.image);
    const std::string at = registry == kDockerHub ? "" : " " + registry;
    return fail(Code::kInvalid, "no credentials are stored for " + wish.image + ": run panal login" + at);
  }
  return found;
}

}  // namespace panal::cli
