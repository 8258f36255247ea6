// /secrets and /configs. Both are the same kind of object, but the API never returns a secret's data.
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
  const char* word;
  size_t limit_bytes;
  const std::map<std::string, SecretObject>& table(const Store& s) const {
    return kind == Kind::kSecret ? s.secrets : s.configs;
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
  a.refuse("Driver");
}

static Json secret_json(const SecretKind& k, const SecretObject& s) {
  Json out = meta_json(s.meta);
  JsonObject spec{{"Name", s.name}, {"Labels", to_json(s.labels)}};
  if (k.kind == Kind::kConfig) spec["Data"] = base64(s.data);
  if (!s.templating.empty()) spec["Templating"] = to_json(Templating{s.templating, {}});
  out.get_object()["Spec"] = spec;
  return out;
}

static Result<const SecretObject*> find(const SecretKind& k, const Store& store, const std::string& name) {
  if (const auto by_id = k.table(store).find(name); by_id != k.table(store).end()) return &by_id->second;
  const SecretObject* prefix = nullptr;
  int matches = 0;
  for (const auto& [id, s] : k.table(store)) {
    if (s.name == name) return &s;
    if (name.empty() || !id.starts_with(name)) continue;
    prefix = &s;
    ++matches;
  }
  if (matches == 1) return prefix;
  if (matches > 1)
    return fail(Code::kInvalid, std::string("rpc error: code = InvalidArgument desc = ") + k.word + " " +
                                    name + " is ambiguous (" + std::to_string(matches) + " matches found)");
  return fail(Code::kNotFound, std::string(k.word) + " " + name + " not found");
}

static Task<Result<>> list_secrets(Api& api, Call& call, const SecretKind& k) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Filters f, Filters::parse(call.request(), {"id", "label", "name", "names"}));
  JsonArray out;
  for (const auto& [id, s] : k.table(m->store())) {
    const bool fits = f.any("id", [&, &key = id](const std::string& v) { return key.starts_with(v); }) &&
                      f.any("name", [&](const std::string& v) { return s.name.starts_with(v); }) &&
                      f.exact("names", s.name) && f.labels("label", s.labels);
    if (fits) out.push_back(secret_json(k, s));
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Result<> check_size(const SecretKind& k, const std::string& data) {
  if (!data.empty() && data.size() < k.limit_bytes) return {};
  return fail(Code::kInvalid, std::string("rpc error: code = InvalidArgument desc = ") + k.word +
                                  " data must be larger than 0 and less than " +
                                  std::to_string(k.limit_bytes) + " bytes");
}

static Task<Result<>> create_secret(Api& api, Call& call, const SecretKind& k) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto spec, from_json<SecretSpec>(json));
  const auto data = unbase64(spec.data);
  if (!data) co_return fail(Code::kInvalid, "invalid JSON: Data must be base64");
  if (!valid_name(spec.name + "0") || spec.name.size() > 64)
    co_return fail(Code::kInvalid,
                   "rpc error: code = InvalidArgument desc = invalid name, only 64 [a-zA-Z0-9-_.] characters "
                   "allowed, and the start and end character must be [a-zA-Z0-9]");
  CO_TRYV(check_size(k, *data));
  CO_TRYV(check_templating(m->store(), spec.templating.name, *data));
  CO_TRYV(kept_versions(spec.labels));
  CO_TRYV(check_places(spec.labels, {}, LabelOf::kFile));
  SecretObject s;
  s.meta.id = api.parts().entropy.swarm_id();
  s.name = spec.name;
  s.data = *data;
  s.labels = spec.labels;
  s.templating = spec.templating.name;
  const std::string id = s.meta.id;
  Command command;
  command.time = api.parts().loop.wall_now();
  command.put(k.kind, std::move(s), 0);
  detach_versions(m->store(), k.kind, spec.name, command);
  CO_TRYV(co_await m->propose(std::move(command)));
  co_await call.http.reply(201, dump(JsonObject{{"ID", id}}));
  co_return Result<>{};
}

static Task<Result<>> inspect_secret(Api& api, Call& call, const SecretKind& k) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const SecretObject* s, find(k, m->store(), call.arg()));
  co_await call.http.reply(200, dump(secret_json(k, *s)));
  co_return Result<>{};
}

static Task<Result<>> remove_secret(Api& api, Call& call, const SecretKind& k, RemovedVersions& removed) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  const MonoTime now = api.parts().loop.now();
  if (!find(k, m->store(), call.arg()) && removed.take(call.arg(), now)) co_return Result<>{};
  std::vector<SecretObject> versions;
  const auto removal = [&]() -> Result<Command> {
    TRY(const SecretObject* s, find(k, m->store(), call.arg()));
    std::vector<std::string> users;
    const Indexes& by = m->store().by;
    for (const auto& service_id : (k.kind == Kind::kSecret ? by.using_secret : by.using_config)(s->meta.id))
      users.push_back(m->store().service(service_id)->spec.name);
    if (!users.empty())
      return fail(Code::kInvalid, std::string("rpc error: code = InvalidArgument desc = ") + k.word + " '" +
                                      s->name + "' is in use by the following service" +
                                      (users.size() > 1 ? "s" : "") + ": " + panal::join(users, ", "));
    Command command;
    command.time = api.parts().loop.wall_now();
    command.remove(k.kind, s->meta.id);
    versions = remove_versions(m->store(), k.kind, s->name, command);
    return command;
  };
  CO_TRYV(co_await user_command(*m, removal));
  removed.add(versions, api.parts().loop.now());
  co_return Result<>{};
}

// ?rollback=previous, as for services: what it was before its last change.
static Result<SecretObject> wanted_object(const SecretKind& k, const Store& store, const SecretObject& now,
                                          const SecretSpec& spec, bool back) {
  SecretObject next = now;
  if (back) {
    const SecretObject* before = version_before(store, k.kind, now);
    if (!before)
      return fail(Code::kInvalid, std::string("rpc error: code = FailedPrecondition desc = ") + k.word + " " +
                                      now.name + " does not have a previous version");
    next.data = before->data;
    return next;
  }
  const auto data = unbase64(spec.data);
  if (spec.name != now.name || !data)
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = only updates to Labels are allowed");
  TRYV(kept_versions(spec.labels));
  TRYV(check_places(spec.labels, now.labels, LabelOf::kFile));
  next.labels = spec.labels;
  if (data->empty()) return next;
  TRYV(check_size(k, *data));
  next.data = *data;
  TRYV(check_templating(store, next.templating, next.data));
  return next;
}

static Task<Result<>> update_secret(Api& api, Call& call, const SecretKind& k) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const uint64_t version, version_of(call.request(), k.word));
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto spec, from_json<SecretSpec>(json));
  CO_TRY(const bool rollback, wants_rollback(call.request()));
  const auto next = [&]() -> Result<Command> {
    TRY(const SecretObject* now, find(k, m->store(), call.arg()));
    if (version < now->meta.asked || version > now->meta.version) return out_of_sequence();
    TRY(SecretObject wanted, wanted_object(k, m->store(), *now, spec, rollback));
    const WallTime time = api.parts().loop.wall_now();
    if (wanted.data != now->data)
      return change_content(m->store(), k.kind, *now, std::move(wanted), api.parts().entropy, time);
    Command command;
    command.time = time;
    command.put(k.kind, std::move(wanted), now->meta.version);
    return command;
  };
  CO_TRYV(co_await user_command(*m, next));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

void add_secret_routes(Api& api) {
  for (const SecretKind& k : {kSecrets, kConfigs}) {
    const std::string base = std::string("/") + k.word + "s";
    api.route("GET", base, [&api, k](Call& c) {
      return list_secrets(api, c, k.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
    api.route("POST", base + "/create", [&api, k](Call& c) {
      return create_secret(api, c, k.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
    api.route("GET", base + "/{}", [&api, k](Call& c) {
      return inspect_secret(api, c, k.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
    api.route("DELETE", base + "/{}", [&api, k, removed = std::make_shared<RemovedVersions>()](Call& c) {
      return remove_secret(api, c, k.kind == Kind::kSecret ? kSecrets : kConfigs, *removed);
    });
    api.route("POST", base + "/{}/update", [&api, k](Call& c) {
      return update_secret(api, c, k.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
  }
}

}  // namespace panal
