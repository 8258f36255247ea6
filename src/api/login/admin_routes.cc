#include "api/login/admin_routes.h"

#include "api/access/user_directory.h"
#include "api/body.h"
#include "base/host_port.h"

namespace panal::login {
namespace {

struct AdminContext {
  Accounts& accounts;
  std::function<WebEndpoint()> open_endpoint;
};

struct EnableRequest {
  std::optional<int64_t> port;
};
template <class A>
void fields(A& a, EnableRequest& request) {
  a("Port", request.port);
  a.reject("Host");
}

Result<JsonObject> describe_web(const AdminContext& context) {
  TRY(const WebSettings settings, context.accounts.settings());
  const WebEndpoint endpoint = context.open_endpoint();
  JsonObject out{{"Enabled", settings.is_enabled}, {"Port", settings.port}};
  if (!settings.is_enabled) return out;
  const std::string host = endpoint.addresses.empty() ? "localhost" : endpoint.addresses.front();
  out["URL"] = "https://" + HostPort{host, settings.port}.text();
  out["Fingerprint"] = context.accounts.crypto().fingerprint(settings.certificate);
  if (!endpoint.error.empty()) out["Warning"] = endpoint.error;
  return out;
}

Task<Result<>> handle_inspect_web(const AdminContext& context, ApiDeps& deps, Call& call) {
  CO_TRYV(co_await deps.users->catch_up());
  CO_TRY(const JsonObject state, describe_web(context));
  co_return co_await call.reply_json(200, state);
}

Task<Result<>> handle_enable_web(const AdminContext& context, ApiDeps& deps, Call& call) {
  CO_TRY(const auto request, co_await read_body_as<EnableRequest>(call));
  if (request.port && (*request.port < 1 || *request.port > 65535))
    co_return fail(Code::kInvalid, "the port must be from 1 to 65535");
  const std::vector<std::string> addresses = context.open_endpoint().addresses;
  CO_TRYV(co_await context.accounts.enable(static_cast<uint16_t>(request.port.value_or(0)),
                                           {addresses.begin(), addresses.end()}));
  co_return co_await handle_inspect_web(context, deps, call);
}

Task<Result<>> handle_disable_web(const AdminContext& context, ApiDeps& deps, Call& call) {
  CO_TRYV(co_await context.accounts.disable());
  co_return co_await handle_inspect_web(context, deps, call);
}

// The response is the only copy of the invitation.
Task<Result<>> handle_invite(const AdminContext& context, ApiDeps& deps, Call& call) {
  CO_TRYV(co_await deps.users->catch_up());
  CO_TRY(const JsonObject state, describe_web(context));
  if (!state.contains("URL"))
    co_return fail(Code::kConflict, "the web UI is off: run \"panal ui enable\" first");
  const std::string invitation = context.accounts.new_secret();
  const WallTime expires = deps.loop.wall_now() + kInvitationLifetime;
  CO_TRYV(co_await context.accounts.edit(call.arg(), [&](Account& account) -> Result<> {
    account.invitation_digest = context.accounts.digest(invitation);
    account.invited_until = expires;
    return {};
  }));
  co_return co_await call.reply_json(200,
                                     JsonObject{{"User", call.arg()},
                                                {"Invitation", invitation},
                                                {"URL", str(state.at("URL")) + "/#/invite/" + invitation},
                                                {"ExpiresAt", rfc3339(expires)}});
}

Task<Result<>> handle_list_logins(ApiDeps& deps, Call& call) {
  CO_TRYV(co_await deps.users->catch_up());
  const std::string wanted = call.request().param("user");
  const UserDocument& users = deps.users->current();
  if (!wanted.empty() && !users.find(wanted))
    co_return fail(Code::kNotFound, "user " + wanted + " not found");
  JsonArray out;
  for (const auto& [name, user] : users.users) {
    if (!wanted.empty() && name != wanted) continue;
    for (Json& login : describe_logins(name, deps.users->account_of(user), deps.loop.wall_now()))
      out.push_back(std::move(login));
  }
  co_return co_await call.reply_json(200, out);
}

Task<Result<>> handle_end_login(const AdminContext& context, ApiDeps& deps, Call& call) {
  CO_TRYV(co_await deps.users->catch_up());
  std::string owner;
  for (const auto& [name, user] : deps.users->current().users)
    if (std::ranges::count(deps.users->account_of(user).logins, call.arg(), &Login::id) > 0) owner = name;
  if (owner.empty()) co_return fail(Code::kNotFound, "login " + call.arg() + " not found");
  call.object = owner + "/" + call.arg();
  co_return co_await context.accounts.end_login(owner, call.arg());
}

Task<Result<>> handle_end_logins(const AdminContext& context, ApiDeps&, Call& call) {
  return context.accounts.edit(call.arg(), [](Account& account) -> Result<> {
    account.logins.clear();
    account.withdraw_invitation();
    return {};
  });
}

}  // namespace

void add_admin_routes(Api& api, Accounts& accounts, std::function<WebEndpoint()> open_endpoint) {
  const AdminContext context{accounts, std::move(open_endpoint)};
  const auto route = [&](const char* method, const char* pattern, auto handler) {
    api.route(method, pattern, Access::kAdmin, std::bind_front(handler, context));
  };
  route("GET", "/panal/web", handle_inspect_web);
  route("POST", "/panal/web/enable", handle_enable_web);
  route("POST", "/panal/web/disable", handle_disable_web);
  route("POST", "/panal/users/{}/invite", handle_invite);
  route("POST", "/panal/users/{}/logout", handle_end_logins);
  route("DELETE", "/panal/logins/{}", handle_end_login);
  api.route("GET", "/panal/logins", Access::kAdmin, handle_list_logins);
}

}  // namespace panal::login
