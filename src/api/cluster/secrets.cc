// Handles /secrets and /configs. Both store the same kind of object, but the API never returns a secret's
// data.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/service_checks.h"
#include "base/path.h"
#include "base/text.h"
#include "engine/volumes/volumes.h"
#include "model/cluster_json.h"
#include "swarm/control/secret_versions.h"
#include "swarm/spec/label_scope.h"

namespace panal {

struct SecretKind {
  Kind kind;
  const char* noun;
  size_t limit_bytes;
  const std::map<std::string, SecretObject>& table(const Store& store) const {
    return kind == Kind::kSecret ? store.secrets : store.configs;
  }
};
static constexpr SecretKind kSecrets{Kind::kSecret, "secret", 500 * 1024},
    kConfigs{Kind::kConfig, "config", 1000 * 1024};

struct Templating {
  std::string name;
  std::map<std::string, std::string> options;
};
template <class A>
void fields(A& a, Templating& t) {
  a("Name", t.name);
  a.opt("Options", t.options);
}
struct SecretSpec {
  std::string name, data;
  Labels labels;
  Templating templating;
};
template <class A>
void fields(A& a, SecretSpec& s) {
  a("Name", s.name);
  a("Labels", s.labels);
  a("Data", s.data);
  a("Templating", s.templating);
  a.reject("Driver");
}

static Json secret_json(const SecretKind& kind, const SecretObject& secret) {
  Json out = meta_json(secret.meta);
  JsonObject spec{{"Name", secret.name}, {"Labels", to_json(secret.labels)}};
  if (kind.kind == Kind::kConfig) spec["Data"] = base64_encode(secret.data);
  if (!secret.templating.empty()) spec["Templating"] = to_json(Templating{secret.templating, {}});
  out.get_object()["Spec"] = spec;
  return out;
}

static Result<const SecretObject*> find_secret(const SecretKind& kind, const Store& store,
                                               const std::string& name) {
  if (const auto by_id = kind.table(store).find(name); by_id != kind.table(store).end())
    return &by_id->second;
  const SecretObject* prefix = nullptr;
  int matches = 0;
  for (const auto& [id, secret] : kind.table(store)) {
    if (secret.name == name) return &secret;
    if (name.empty() || !id.starts_with(name)) continue;
    prefix = &secret;
    ++matches;
  }
  if (matches == 1) return prefix;
  if (matches > 1)
    return fail(Code::kInvalid, std::string("rpc error: code = InvalidArgument desc = ") + kind.noun + " " +
                                    name + " is ambiguous (" + std::to_string(matches) + " matches found)");
  return fail(Code::kNotFound, std::string(kind.noun) + " " + name + " not found");
}

static Task<Result<>> list_secrets(Api& api, Call& call, const SecretKind& kind) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"id", "label", "name", "names"}));
  JsonArray out;
  for (const auto& [id, secret] : kind.table(manager->store())) {
    const bool is_match =
        filters.matches_any("id", [&, &key = id](const std::string& v) { return key.starts_with(v); }) &&
        filters.matches_any("name", [&](const std::string& v) { return secret.name.starts_with(v); }) &&
        filters.matches_exactly("names", secret.name) && filters.matches_labels("label", secret.labels);
    if (is_match) out.push_back(secret_json(kind, secret));
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Result<> check_size(const SecretKind& kind, const std::string& data) {
  if (!data.empty() && data.size() < kind.limit_bytes) return {};
  return fail(Code::kInvalid, std::string("rpc error: code = InvalidArgument desc = ") + kind.noun +
                                  " data must be larger than 0 and less than " +
                                  std::to_string(kind.limit_bytes) + " bytes");
}

static Task<Result<>> create_secret(Api& api, Call& call, const SecretKind& kind) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const auto spec, from_json<SecretSpec>(json));
  const auto data = base64_decode(spec.data);
  if (!data) co_return fail(Code::kInvalid, "invalid JSON: Data must be base64");
  if (!is_valid_name(spec.name + "0") || spec.name.size() > 64)
    co_return fail(Code::kInvalid,
                   "rpc error: code = InvalidArgument desc = invalid name, only 64 [a-zA-Z0-9-_.] characters "
                   "allowed, and the start and end character must be [a-zA-Z0-9]");
  CO_TRYV(check_size(kind, *data));
  CO_TRYV(check_templating(manager->store(), spec.templating.name, *data));
  CO_TRYV(parse_version_limit(spec.labels));
  CO_TRYV(check_label_scope(spec.labels, {}, LabelScope::kSecret));
  SecretObject secret;
  secret.meta.id = api.deps().entropy.swarm_id();
  secret.name = spec.name;
  secret.data = *data;
  secret.labels = spec.labels;
  secret.templating = spec.templating.name;
  const std::string id = secret.meta.id;
  Command command;
  command.time = api.deps().loop.wall_now();
  command.put(kind.kind, std::move(secret), 0);
  detach_versions(manager->store(), kind.kind, spec.name, command);
  CO_TRYV(co_await manager->propose(std::move(command)));
  co_await call.http.reply(201, dump(JsonObject{{"ID", id}}));
  co_return Result<>{};
}

static Task<Result<>> inspect_secret(Api& api, Call& call, const SecretKind& kind) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const SecretObject* secret, find_secret(kind, manager->store(), call.arg()));
  co_await call.http.reply(200, dump(secret_json(kind, *secret)));
  co_return Result<>{};
}

static Task<Result<>> remove_secret(Api& api, Call& call, const SecretKind& kind, RemovedVersions& removed) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  const MonoTime now = api.deps().loop.now();
  if (!find_secret(kind, manager->store(), call.arg()) && removed.take(call.arg(), now)) co_return Result<>{};
  std::vector<SecretObject> versions;
  const auto removal = [&]() -> Result<Command> {
    TRY(const SecretObject* secret, find_secret(kind, manager->store(), call.arg()));
    std::vector<std::string> users;
    const Indexes& by = manager->store().indexes;
    for (const auto& service_id :
         (kind.kind == Kind::kSecret ? by.services_by_secret : by.services_by_config)(secret->meta.id))
      users.push_back(manager->store().service(service_id)->spec.name);
    if (!users.empty())
      return fail(Code::kInvalid, std::string("rpc error: code = InvalidArgument desc = ") + kind.noun +
                                      " '" + secret->name + "' is in use by the following service" +
                                      (users.size() > 1 ? "s" : "") + ": " + panal::join(users, ", "));
    Command command;
    command.time = api.deps().loop.wall_now();
    command.remove(kind.kind, secret->meta.id);
    versions = remove_versions(manager->store(), kind.kind, secret->name, command);
    return command;
  };
  CO_TRYV(co_await propose_with_retry(*manager, removal));
  removed.add(versions, api.deps().loop.now());
  co_return Result<>{};
}

// A rollback restores the content from before the last change, as it does for services.
static Result<SecretObject> updated_object(const SecretKind& kind, const Store& store,
                                           const SecretObject& current, const SecretSpec& spec,
                                           bool is_rollback) {
  SecretObject next = current;
  if (is_rollback) {
    const SecretObject* before = previous_version(store, kind.kind, current);
    if (!before)
      return fail(Code::kInvalid, std::string("rpc error: code = FailedPrecondition desc = ") + kind.noun +
                                      " " + current.name + " does not have a previous version");
    next.data = before->data;
    return next;
  }
  const auto data = base64_decode(spec.data);
  if (spec.name != current.name || !data)
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = only updates to Labels are allowed");
  TRYV(parse_version_limit(spec.labels));
  TRYV(check_label_scope(spec.labels, current.labels, LabelScope::kSecret));
  next.labels = spec.labels;
  if (data->empty()) return next;
  TRYV(check_size(kind, *data));
  next.data = *data;
  TRYV(check_templating(store, next.templating, next.data));
  return next;
}

static Task<Result<>> update_secret(Api& api, Call& call, const SecretKind& kind) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  CO_TRY(const uint64_t version, parse_version_param(call.request(), kind.noun));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const auto spec, from_json<SecretSpec>(json));
  CO_TRY(const bool rollback, parse_rollback_param(call.request()));
  const auto next = [&]() -> Result<Command> {
    TRY(const SecretObject* current, find_secret(kind, manager->store(), call.arg()));
    if (version < current->meta.user_version || version > current->meta.version) return out_of_sequence();
    TRY(SecretObject updated, updated_object(kind, manager->store(), *current, spec, rollback));
    const WallTime time = api.deps().loop.wall_now();
    if (updated.data != current->data)
      return change_content(manager->store(), kind.kind, *current, std::move(updated), api.deps().entropy,
                            time);
    Command command;
    command.time = time;
    command.put(kind.kind, std::move(updated), current->meta.version);
    return command;
  };
  CO_TRYV(co_await propose_with_retry(*manager, next));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

void add_secret_routes(Api& api) {
  for (const SecretKind& kind : {kSecrets, kConfigs}) {
    const std::string base = std::string("/") + kind.noun + "s";
    api.route("GET", base, [&api, kind](Call& c) {
      return list_secrets(api, c, kind.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
    api.route("POST", base + "/create", [&api, kind](Call& c) {
      return create_secret(api, c, kind.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
    api.route("GET", base + "/{}", [&api, kind](Call& c) {
      return inspect_secret(api, c, kind.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
    api.route("DELETE", base + "/{}", [&api, kind, removed = std::make_shared<RemovedVersions>()](Call& c) {
      return remove_secret(api, c, kind.kind == Kind::kSecret ? kSecrets : kConfigs, *removed);
    });
    api.route("POST", base + "/{}/update", [&api, kind](Call& c) {
      return update_secret(api, c, kind.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
  }
}

}  // namespace panal
