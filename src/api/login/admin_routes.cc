#include "api/login/admin_routes.h"

#include "api/access/user_directory.h"
#include "api/body.h"
#include "base/host_port.h"
#include "swarm/http_ingress/values.h"

namespace panal::login {
namespace {

struct AdminContext {
  Accounts& accounts;
  WebEndpoint& endpoint;
};

// What is absent stays as it is.
struct EnableRequest {
  std::optional<int64_t> port;
  std::optional<std::string> host;
};
template <class A>
void fields(A& a, EnableRequest& request) {
  a("Port", request.port);
  a("Host", request.host);
}

Result<JsonObject> describe_web(const AdminContext& context) {
  TRY(const WebSettings settings, context.accounts.settings());
  const WebEndpoint::State endpoint = context.endpoint.open();
  JsonObject out{{"Enabled", settings.is_enabled}, {"Port", settings.port}, {"Host", settings.host}};
  if (!settings.is_enabled) return out;
  const bool is_trusted = endpoint.trusted_until != WallTime{};
  const std::string address = endpoint.addresses.empty() ? "localhost" : endpoint.addresses.front();
  out["URL"] = "https://" + HostPort{is_trusted ? settings.host : address, settings.port}.text();
  if (is_trusted) out["TrustedUntil"] = rfc3339(endpoint.trusted_until);
  if (!endpoint.certificate_error.empty()) out["CertificateError"] = endpoint.certificate_error;
  out["Fingerprint"] = context.accounts.crypto().fingerprint(settings.certificate);
  if (!endpoint.error.empty()) out["Warning"] = endpoint.error;
  return out;
}

Task<Result<>> handle_inspect_web(const AdminContext& context, ApiDeps& deps, Call& call) {
  CO_TRYV(co_await deps.users->catch_up());
  CO_TRY(const JsonObject state, describe_web(context));
  co_return co_await call.reply_json(200, state);
}

Result<std::string> parse_web_host(const std::string& text) {
  auto host = parse_route_host(text);
  if (host && host->contains('.') && !host->starts_with('*') && !is_address_host(*host)) return host;
  return fail(Code::kInvalid, "the host must be one DNS name, such as panal.example.org");
}

Task<Result<>> handle_enable_web(const AdminContext& context, ApiDeps& deps, Call& call) {
  CO_TRY(const auto request, co_await read_body_as<EnableRequest>(call));
  if (request.port && (*request.port < 1 || *request.port > 65535))
    co_return fail(Code::kInvalid, "the port must be from 1 to 65535");
  CO_TRYV(co_await deps.users->catch_up());
  const WebSettings before = context.accounts.settings().value_or(WebSettings{});
  const std::vector<std::string> addresses = context.endpoint.open().addresses;
  Accounts::EnableOptions options{.port = static_cast<uint16_t>(request.port.value_or(before.port)),
                                  .addresses = {addresses.begin(), addresses.end()}};
  if (const std::string host = request.host.value_or(before.host); !host.empty()) {
    CO_TRY(options.host, parse_web_host(host));
    CO_TRY(options.acme_thumbprint, co_await context.endpoint.prepare_host(options.host));
  }
  CO_TRYV(co_await context.accounts.enable(std::move(options)));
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

void add_admin_routes(Api& api, Accounts& accounts, WebEndpoint& endpoint) {
  const AdminContext context{accounts, endpoint};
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
