// Handles /panal/users and /panal/whoami.
#include "access/command_policy.h"
#include "access/user_spec.h"
#include "api/access/user_directory.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "base/json_path.h"
#include "base/path.h"
#include "io/shares.h"
#include "io/user_certificates.h"
#include "model/bind_grant.h"

namespace panal {

static constexpr Duration kDefaultCertificateLifetime = 365 * 24h;
static constexpr Duration kMaxCertificateLifetime = 10 * kDefaultCertificateLifetime;

static JsonObject user_json(ApiUser user) {
  const WallTime created = std::exchange(user.created, {}), expires = std::exchange(user.expires, {});
  user.certificate_id.clear();
  JsonObject out = to_json(user).get_object();
  if (created != WallTime{}) out["CreatedAt"] = rfc3339(created);
  if (expires != WallTime{}) out["ExpiresAt"] = rfc3339(expires);
  return out;
}

// Adds what an admin may know about the user's account for the web UI.
static JsonObject user_json_with_account(ApiDeps& deps, const ApiUser& user) {
  JsonObject out = user_json(user);
  const login::Account account = deps.users->account_of(user);
  if (!account.password.digest.empty()) out["Password"] = true;
  if (!account.totp_secret.empty()) out["TOTP"] = true;
  if (account.invited_until > deps.loop.wall_now()) out["InvitedUntil"] = rfc3339(account.invited_until);
  return out;
}

static Result<ApiUser*> find_user(UserDocument& document, const std::string& name) {
  const auto found = document.users.find(name);
  if (found == document.users.end()) return fail(Code::kNotFound, "user " + name + " not found");
  return &found->second;
}

static Task<Result<>> handle_list_users(ApiDeps& deps, Call& call) {
  CO_TRYV(co_await deps.users->catch_up());
  JsonArray out;
  for (const auto& [name, user] : deps.users->current().users)
    out.push_back(user_json_with_account(deps, user));
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_user(ApiDeps& deps, Call& call) {
  CO_TRYV(co_await deps.users->catch_up());
  const ApiUser* user = deps.users->current().find(call.arg());
  if (!user) co_return fail(Code::kNotFound, "user " + call.arg() + " not found");
  co_return co_await call.reply_json(200, user_json_with_account(deps, *user));
}

static Task<Result<>> handle_whoami(ApiDeps&, Call& call) {
  return call.reply_json(200, user_json(call.user ? *call.user : ApiUser{.role = UserRole::kAdmin}));
}

// ---- Writes

// Gives the user a new certificate, which replaces any earlier one. The response is the only copy of its key.
static Result<JsonObject> issue_certificate(ApiDeps& deps, UserDocument& document, ApiUser& user,
                                            const Json& request) {
  const WallTime now = deps.loop.wall_now();
  const int64_t requested = int_at(request, {"Lifetime"});
  const Duration lifetime = requested == 0 ? kDefaultCertificateLifetime : Duration(requested);
  if (lifetime < 1s || lifetime > kMaxCertificateLifetime)
    return fail(Code::kInvalid, "a certificate can be valid for 1 second to 10 years");
  if (document.ca_key.empty()) {
    TRY(KeyPair ca, deps.user_certificates->create_ca(now));
    document.ca_certificate = std::move(ca.certificate);
    document.ca_key = std::move(ca.key);
  }
  user.certificate_id = deps.entropy.swarm_id();
  user.expires = now + lifetime;
  TRY(const KeyPair pair,
      deps.user_certificates->issue_client({document.ca_certificate, document.ca_key}, user.name,
                                           user.certificate_id, now, user.expires));
  return JsonObject{
      {"CACertificate", document.ca_certificate}, {"Certificate", pair.certificate}, {"Key", pair.key}};
}

// A user who may write to a directory could replace what lies below it with a symbolic link. Writing a
// service again confines its mounts, and replaces no task.
static Task<Result<>> confine_existing_binds(ApiDeps& deps) {
  const ManagerPtr manager = deps.swarm.manager();
  if (!manager) co_return Result<>{};
  CO_TRYV(co_await propose_with_retry(
      deps, *manager, [&deps](const control::Context& context) -> Result<Command> {
        Command command;
        command.time = context.now;
        for (const auto& [id, stored] : context.store.services)
          if (Service service = stored;
              access::confine_granted_binds(deps.users->current(), service.spec.task))
            command.put(Kind::kService, std::move(service), stored.meta.version);
        return command;
      }));
  co_return Result<>{};
}

// Covers the paths that this daemon's settings have moved, those that symbolic links lead to, and the home
// directories of accounts with SSH keys.
static Task<Result<bool>> gives_control_of_this_node(ApiDeps& deps, const BindGrant& grant) {
  std::vector<std::string> own_paths = deps.containers.read_api().full_sockets;
  own_paths.push_back(deps.system_info.data_root);
  const auto examine = [grant, own_paths](HostFiles& files, const std::string& ssh_dir) -> Result<bool> {
    const std::string directory = files.real_path(grant.path).value_or(grant.path);
    const auto overlaps = [&](const std::string& path) {
      return is_within(path, directory) || is_within(directory, path);
    };
    return grant.access > grantable_access(directory) || std::ranges::any_of(own_paths, overlaps) ||
           files.exists(ssh_dir);
  };
  return deps.volumes.shares().access(UserPath(grant.path + "/.ssh"), examine);
}

static Task<Result<>> check_new_binds(ApiDeps& deps, ApiUser user, std::set<std::string> stored_binds) {
  for (const std::string& text : user.grants.binds) {
    if (stored_binds.contains(text)) continue;
    const BindGrant grant = BindGrant::parse(text);
    CO_TRY(const bool gives_control, co_await gives_control_of_this_node(deps, grant));
    if (gives_control)
      co_return fail(Code::kInvalid,
                     "invalid --bind \"" + text + "\": it would give the user control of the host");
  }
  co_return Result<>{};
}

// Adds where the context connects to, and why that does not work if it does not.
static JsonObject with_endpoint(ApiDeps& deps, JsonObject response) {
  if (!response.contains("Key")) return response;
  const UserEndpoint endpoint = deps.open_user_endpoint();
  response["Address"] = endpoint.address;
  response["Port"] = endpoint.port;
  if (!endpoint.error.empty()) response["Warning"] = endpoint.error;
  return response;
}

static Task<Result<>> handle_create_user(ApiDeps& deps, Call& call) {
  CO_TRY(const Json request, co_await read_json_body(call));
  CO_TRY(const auto decoded, from_json<ApiUser>(request));
  call.object = decoded.name;
  ApiUser user{decoded.name,         decoded.role, decoded.grants,      "",
               deps.loop.wall_now(), {},           decoded.server_names};
  CO_TRYV(access::normalize_user(user));
  CO_TRYV(co_await check_new_binds(deps, user, /*stored_binds=*/{}));
  JsonObject response;
  CO_TRYV(co_await deps.users->edit(user.name, [&](UserDocument& document) -> Result<> {
    if (document.users.contains(user.name))
      return fail(Code::kConflict, "user " + user.name + " already exists");
    ApiUser& stored = document.users[user.name] = user;
    if (!bool_at(request, {"Certificate"})) return {};
    TRY(response, issue_certificate(deps, document, stored, request));
    return {};
  }));
  CO_TRYV(co_await confine_existing_binds(deps));
  co_return co_await call.reply_json(201, with_endpoint(deps, std::move(response)));
}

// The request has the role and all grants, which replace the current ones.
static Task<Result<>> handle_update_user(ApiDeps& deps, Call& call) {
  CO_TRY(const auto decoded, co_await read_body_as<ApiUser>(call));
  const auto replace_rights = [&](UserDocument& document) -> Result<> {
    TRY(ApiUser * user, find_user(document, call.arg()));
    user->role = decoded.role;
    const UserGrants stored = std::exchange(user->grants, decoded.grants);
    return access::normalize_user(*user, stored.binds);
  };
  // An edit cannot wait for a share, so the new paths are checked on a copy.
  CO_TRYV(co_await deps.users->catch_up());
  UserDocument draft = deps.users->current();
  CO_TRY(const ApiUser* user, find_user(draft, call.arg()));
  const std::set<std::string> stored_binds = user->grants.binds;
  CO_TRYV(replace_rights(draft));
  CO_TRYV(co_await check_new_binds(deps, *user, stored_binds));
  CO_TRYV(co_await deps.users->edit(call.arg(), replace_rights));
  co_return co_await confine_existing_binds(deps);
}

static Task<Result<>> handle_renew_user(ApiDeps& deps, Call& call) {
  CO_TRY(const Json request, co_await read_json_body(call));
  // The renewal must not close the connection that brings its only copy of the key.
  call.session.reset();
  JsonObject response;
  CO_TRYV(co_await deps.users->edit(call.arg(), [&](UserDocument& document) -> Result<> {
    TRY(ApiUser * user, find_user(document, call.arg()));
    if (const auto names = strings_at(request, {"ServerNames"}); !names.empty()) user->server_names = names;
    const UserGrants stored = user->grants;
    TRYV(access::normalize_user(*user, stored.binds));
    TRY(response, issue_certificate(deps, document, *user, request));
    response["ServerNames"] = to_json(user->server_names);
    return {};
  }));
  co_return co_await call.reply_json(200, with_endpoint(deps, std::move(response)));
}

static Task<Result<>> handle_remove_user(ApiDeps& deps, Call& call) {
  call.session.reset();
  co_return co_await deps.users->edit(call.arg(), [&call](UserDocument& document) -> Result<> {
    TRYV(find_user(document, call.arg()));
    document.users.erase(call.arg());
    return {};
  });
}

// Serves further requests on this connection with the rights of the user, for `system dial-stdio --user`.
static Task<Result<>> handle_user_connection(Api& api, Call& call) {
  ApiDeps& deps = api.deps();
  const Credential credential{call.arg()};
  // Each request is authenticated by itself. This only gives the client a clear message.
  CO_TRYV(co_await deps.users->authenticate(credential));
  call.is_audited = false;
  CO_TRY(Stream* const stream, co_await call.http.upgrade("panal-user"));
  const std::function<Task<void>(HttpExchange&)> handler = [&](HttpExchange& http) {
    return api.handle_user(http, credential);
  };
  co_await deps.serve_http(*stream, "dial-stdio", handler);
  co_return Result<>{};
}

void add_user_routes(Api& api) {
  api.route("GET", "/panal/whoami", Access::kShared, handle_whoami);
  api.route("GET", "/panal/users", Access::kAdmin, handle_list_users);
  api.route("POST", "/panal/users/create", Access::kAdmin, handle_create_user);
  api.route("GET", "/panal/users/{}", Access::kAdmin, handle_inspect_user);
  api.route("POST", "/panal/users/{}/update", Access::kAdmin, handle_update_user);
  api.route("POST", "/panal/users/{}/renew", Access::kAdmin, handle_renew_user);
  api.route("DELETE", "/panal/users/{}", Access::kAdmin, handle_remove_user);
  api.route("POST", "/panal/users/{}/connection", Access::kAdmin,
            [&api](ApiDeps&, Call& call) { return handle_user_connection(api, call); });
}

}  // namespace panal
