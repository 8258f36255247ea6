// /tasks, /secrets, /configs.
#include <algorithm>

#include "api/api.h"
#include "api/body.h"
#include "api/cluster/job_status.h"
#include "api/cluster/own/file_versions.h"
#include "api/cluster/service_checks.h"
#include "api/cluster/swarm_parts.h"
#include "base/path.h"
#include "base/text.h"
#include "model/cluster_json.h"
#include "node/volumes/volumes.h"
#include "swarm/policy/label_places.h"

namespace panal {

Result<const ClusterTask*> find_task(const Manager& m, const std::string& name) {
  if (const ClusterTask* t = m.store().task(name)) return t;
  const ClusterTask* prefix = nullptr;
  int matches = 0;
  const auto& tasks = m.store().tasks;
  for (auto it = tasks.lower_bound(name); !name.empty() && it != tasks.end() && it->first.starts_with(name);
       ++it)
    prefix = &it->second, ++matches;
  if (matches == 1) return prefix;
  if (matches > 1)
    return fail(Code::kInvalid, "rpc error: code = Unknown desc = task " + name + " is ambiguous (" +
                                    std::to_string(matches) + " matches found)");
  return fail(Code::kNotFound, "task " + name + " not found");
}

// While a slot waits for its next try, what the last one came to: the stock client shows it to whoever has
// just created the service.
static std::string error_of(const Manager& m, const ClusterTask& t) {
  if (!t.status.error.empty() || t.attempt == 0 || t.status.state > TaskState::kPending)
    return t.status.error;
  const ClusterTask* last = nullptr;
  for (const auto& id : m.store().by.tasks_of(t.service_id)) {
    const ClusterTask& other = *m.store().task(id);
    if (other.slot == t.slot && terminal(other.status.state) && (t.slot != 0 || other.node_id == t.node_id) &&
        (!last || last->status.time < other.status.time))
      last = &other;
  }
  return last ? last->status.error : "";
}

static Json task_json(const Manager& m, const ClusterTask& t) {
  Json out = meta_json(t.meta);
  auto& o = out.get_object();
  o["Labels"] = JsonObject{}, o["Spec"] = to_json(t.spec), o["ServiceID"] = t.service_id;
  // Docker counts a job's slots from 0, and its client by them.
  if (const uint64_t slot = t.job && t.slot ? t.slot - 1 : t.slot) o["Slot"] = slot;
  if (t.job) o["JobIteration"] = JsonObject{{"Index", iteration_of(t.spec_version)}};
  if (!t.node_id.empty()) o["NodeID"] = t.node_id;
  JsonObject status{{"Timestamp", rfc3339(t.status.time)},
                    {"State", name_of(t.status.state)},
                    {"Message", t.status.message}};
  if (const std::string error = error_of(m, t); !error.empty()) status["Err"] = error;
  if (!t.status.container_id.empty())
    status["ContainerStatus"] = JsonObject{{"ContainerID", t.status.container_id},
                                           {"PID", t.status.pid},
                                           {"ExitCode", t.status.exit_code.value_or(0)}};
  JsonArray ports;
  for (const auto& p : t.status.ports) ports.push_back(to_json(p));
  status["PortStatus"] = ports.empty() ? Json(JsonObject{}) : Json(JsonObject{{"Ports", ports}});
  o["Status"] = status, o["DesiredState"] = wish_of(t);
  JsonArray attachments;
  for (const auto& n : t.networks) {
    const auto* network = m.store().network(n.network_id);
    JsonObject shown{{"ID", n.network_id}};
    if (network)
      shown["Spec"] = JsonObject{{"Name", network->network.name},
                                 {"Labels", to_json(network->network.labels)},
                                 {"Ingress", network->network.ingress},
                                 {"Scope", "swarm"},
                                 {"DriverConfiguration", JsonObject{{"Name", network->network.driver}}}};
    JsonArray addresses;
    if (!n.address.empty()) addresses.push_back(Json(n.address));
    attachments.push_back(JsonObject{{"Network", shown}, {"Addresses", addresses}});
  }
  if (!attachments.empty()) o["NetworksAttachments"] = attachments;
  if (!t.generic_resources.empty()) o["GenericResources"] = to_json(t.generic_resources);
  return out;
}

static Task<Result<>> list(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Filters f, Filters::parse(call.request(), {"desired-state", "id", "label", "name", "node",
                                                          "service", "_up-to-date", "runtime"}));
  const auto node_fits = [&](const ClusterTask& t) {
    return f.any("node", [&](const std::string& given) {
      const std::string v = given == "self" ? api.parts().swarm->node_id() : given;
      const Node* n = m->store().node(t.node_id);
      return t.node_id == v || (n && n->description.hostname == v) ||
             (!v.empty() && t.node_id.starts_with(v));
    });
  };
  const auto labels_of = [&](const ClusterTask& t) {  // of what is left of a stack: its containers'
    const Service* s = m->store().service(t.service_id);
    return s ? s->spec.labels : t.spec.container.labels;
  };
  Index::Ids of_services;  // whoever names a service does not wait for a look at all tasks
  for (const auto& name : f.get("service")) {
    CO_TRY(const Service* service, find_service(*m, name));
    const auto& tasks = m->store().by.tasks_of(service->meta.id);
    of_services.insert(tasks.begin(), tasks.end());
  }
  TaskState named;
  for (const auto& state : f.get("desired-state"))
    if (!from_name(state, named))
      co_return fail(Code::kInvalid, "invalid desired_state filter: '" + state + "'");
  JsonArray out;
  const auto look = [&](const std::string& id, const ClusterTask& t) {
    if (is_attachment(t)) return;  // places of plain containers, which are nobody's tasks
    const Service* s = m->store().service(t.service_id);
    const std::string name = t.service_name + "." + (t.slot ? std::to_string(t.slot) : t.node_id) + "." + id;
    if (f.has("_up-to-date") && (!s || t.spec_version != s->spec_version)) return;
    const bool state =
        !f.has("desired-state") || std::ranges::any_of(f.get("desired-state"), [&](const std::string& v) {
          if (v == "accepted")
            return t.desired == TaskState::kRunning && t.status.state < TaskState::kRunning;
          return name_of(t.desired) == v || wish_of(t) == v ||
                 (v == "shutdown" && t.desired == TaskState::kRemove);
        });
    if (state && node_fits(t) && f.labels("label", labels_of(t)) && f.exact("runtime", "container") &&
        f.any("id", [&](const std::string& v) { return id.starts_with(v); }) &&
        f.any("name", [&](const std::string& v) { return name.starts_with(v) || t.service_name == v; }))
      out.push_back(task_json(*m, t));
  };
  if (f.has("service"))
    for (const auto& id : of_services) look(id, *m->store().task(id));
  else
    for (const auto& [id, t] : m->store().tasks) look(id, t);
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> inspect(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const ClusterTask* t, find_task(*m, call.arg()));
  co_await call.http.reply(200, dump(task_json(*m, *t)));
  co_return Result<>{};
}

void add_task_routes(Api& api) {
  api.route("GET", "/tasks", [&api](Call& c) { return list(api, c); });
  api.route("GET", "/tasks/{}", [&api](Call& c) { return inspect(api, c); });
}

// ---- secrets and configs: the same object, but a secret's data never comes back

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
  a("Name", s.name), a("Labels", s.labels), a("Data", s.data);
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
    if (!name.empty() && id.starts_with(name)) prefix = &s, ++matches;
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
  s.meta.id = api.parts().entropy.swarm_id(), s.name = spec.name, s.data = *data, s.labels = spec.labels;
  s.templating = spec.templating.name;
  const std::string id = s.meta.id;
  Command command;
  command.time = api.parts().loop.wall_now();
  command.put(k.kind, std::move(s), 0);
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

static Task<Result<>> remove_secret(Api& api, Call& call, const SecretKind& k) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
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
    return command;
  };
  co_return co_await user_command(*m, removal);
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
  CO_TRY(const uint64_t version, version_of(call.request()));
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto spec, from_json<SecretSpec>(json));
  const std::string rollback = call.request().param("rollback");
  if (!rollback.empty() && rollback != "previous")
    co_return fail(Code::kInvalid, "unrecognized rollback option " + rollback);
  const auto next = [&]() -> Result<Command> {
    TRY(const SecretObject* now, find(k, m->store(), call.arg()));
    if (version < now->meta.asked || version > now->meta.version) return out_of_sequence();
    TRY(SecretObject wanted, wanted_object(k, m->store(), *now, spec, !rollback.empty()));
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
    api.route("DELETE", base + "/{}", [&api, k](Call& c) {
      return remove_secret(api, c, k.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
    api.route("POST", base + "/{}/update", [&api, k](Call& c) {
      return update_secret(api, c, k.kind == Kind::kSecret ? kSecrets : kConfigs);
    });
  }
}

}  // namespace panal
