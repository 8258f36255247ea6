#include "api/access/caller.h"

#include <algorithm>

#include "access/rights.h"
#include "access/user_spec.h"
#include "api/access/user_directory.h"
#include "api/http_relay.h"
#include "base/text.h"
#include "monitor/audit_log.h"

namespace panal {

static void record_denial(ApiDeps& deps, const Call& call, const std::string& user, const Error& error) {
  deps.audit->record({.user = user,
                      .action = "authenticate",
                      .result = "denied",
                      .reason = error.message,
                      .remote = call.request().remote});
}

Task<Result<>> identify_caller(ApiDeps& deps, Call& call, Api::Origin origin,
                               std::optional<Credential> credential, std::optional<ApiUser>& user) {
  if (credential) {
    auto found = co_await deps.users->authenticate(*credential);
    if (!found && found.error().is(access::kAccessDenied))
      record_denial(deps, call, credential->user, found.error());
    CO_TRY(user, std::move(found));
    call.session = std::make_shared<UserDirectory::Session>(*deps.users, *user, call.http);
  } else if (origin == Api::Origin::kContainer) {
    user = ApiUser{.name = access::kContainerUser, .role = UserRole::kRead};
  } else if (call.request().headers.contains(kForwardedUserHeader)) {
    CO_TRY(user,
           decode_json<ApiUser>(base64_decode(call.request().header(kForwardedUserHeader)).value_or("")));
  }
  call.user = user ? &*user : nullptr;
  co_return Result<>{};
}

// An exec is recorded when it is created, and a build by its names.
static bool is_recorded(const Call& call, const std::vector<std::string>& pattern, Permission permission) {
  const std::string& method = call.request().method;
  if (!call.is_audited || method == "HEAD" || permission.subject == Subject::kExec) return false;
  if (pattern.back() == "resize" || pattern.back() == "session") return false;
  return permission.access == Access::kControl || (permission.access >= Access::kDeploy && method != "GET");
}

void audit_request(ApiDeps& deps, const Call& call, const std::vector<std::string>& pattern,
                   Permission permission, const Result<>& result) {
  // The request may have removed the last user.
  const bool is_about_users = result && std::ranges::count(pattern, "users") > 0;
  if (!call.user && !deps.users->has_users() && !is_about_users) return;
  const bool is_denied = result ? call.relayed_status == 403 : result.error().is(access::kAccessDenied);
  if (!is_denied && !is_recorded(call, pattern, permission)) return;
  const HttpRequest& request = call.request();
  deps.audit->record({.user = call.user ? call.user->name : access::kSocketUser,
                      .action = audit_action(request.method, pattern),
                      .object = call.object.empty() ? request.param("name") : call.object,
                      .result = is_denied                             ? "denied"
                                : result && call.relayed_status < 400 ? "ok"
                                                                      : "failed",
                      .reason = is_denied && !result ? result.error().message : "",
                      .remote = request.remote});
}

}  // namespace panal
