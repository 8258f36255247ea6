// Handles /secrets and /configs. Both store the same kind of object, but the API never returns a secret's
// data.
#include "access/object_policy.h"
#include "api/access/gate.h"
#include "api/body.h"
#include "api/cluster/secret_request.h"
#include "api/cluster/swarm_writer.h"
#include "base/text.h"
#include "swarm/control/lookup.h"
#include "swarm/control/secret_versions.h"

namespace panal {

static Json secret_json(Kind kind, const SecretObject& secret) {
  JsonObject spec{{"Name", secret.name}, {"Labels", to_json(secret.labels)}};
  if (kind == Kind::kConfig) spec["Data"] = base64_encode(secret.data);
  if (!secret.templating.empty()) spec["Templating"] = to_json(TemplatingSection{secret.templating, {}});
  Json out = meta_json(secret.meta);
  out.get_object()["Spec"] = std::move(spec);
  return out;
}

static Task<Result<>> handle_list_secrets(ApiDeps& deps, Call& call, Kind kind) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Filters filters, Filters::parse(call.request(), {"id", "label", "name", "names"}));
  const access::Rights rights = rights_of(deps, call.user);
  JsonArray out;
  for (const auto& [id, secret] : control::secret_table(manager->store(), kind)) {
    const bool is_match = filters.matches_prefix("id", id) && filters.matches_prefix("name", secret.name) &&
                          filters.matches_exactly("names", secret.name) &&
                          filters.matches_labels("label", secret.labels);
    if (is_match && rights.sees(kind, secret)) out.push_back(secret_json(kind, secret));
  }
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_secret(ApiDeps& deps, Call& call, Kind kind) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const SecretObject* secret, control::find_secret(manager->store(), kind, call.arg()));
  co_return co_await call.reply_json(200, secret_json(kind, *secret));
}

static Task<Result<>> handle_create_secret(ApiDeps& deps, Call& call, Kind kind) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRY(const auto request, co_await read_body_as<SecretRequest>(call));
  call.object = request.spec.name;
  CO_TRYV(access::check_new_name(writer.rights(), name_of(kind), request.spec.name, request.spec.labels));
  CO_TRY(const Command command, co_await writer.propose(control::create_secret, kind, request.spec));
  // The first change of the command creates the object.
  co_return co_await call.reply_json(201, JsonObject{{"ID", command.changes.front().id}});
}

static Task<Result<>> handle_update_secret(ApiDeps& deps, Call& call, Kind kind) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  control::SecretUpdate update;
  CO_TRY(update.version, parse_version_param(call.request(), name_of(kind)));
  CO_TRY(const auto request, co_await read_body_as<SecretRequest>(call));
  CO_TRY(const bool is_rollback, parse_rollback_param(call.request()));
  // update_secret() takes an update without a spec as a rollback to the previous version.
  if (!is_rollback) update.spec = request.spec;
  CO_TRYV(co_await writer.propose(control::update_secret, kind, call.arg(), update));
  co_return co_await call.reply(200);
}

static Task<Result<>> handle_remove_secret(ApiDeps& deps, Call& call, Kind kind, RemovedVersions& removed) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  // `docker stack rm` lists first and then removes each entry, so it may name a previous version that was
  // just removed together with its object. That request succeeds.
  if (!control::find_secret(writer.store(), kind, call.arg()) && removed.take(call.arg(), deps.loop.now()))
    co_return Result<>{};

  std::vector<SecretObject> versions;
  const auto build = [&](const control::Context& context) -> Result<Command> {
    TRY(control::SecretRemoval removal, control::remove_secret(context, kind, call.arg()));
    versions = std::move(removal.versions);
    return std::move(removal.command);
  };
  CO_TRYV(co_await writer.propose(build));
  removed.add(versions, deps.loop.now());
  co_return Result<>{};
}

void add_secret_routes(Api& api) {
  for (const Kind kind : {Kind::kSecret, Kind::kConfig}) {
    const std::string base = kind == Kind::kSecret ? "/secrets" : "/configs";
    const auto removed = std::make_shared<RemovedVersions>();
    const auto bind = [kind](auto handler) {
      return [kind, handler](ApiDeps& deps, Call& call) { return handler(deps, call, kind); };
    };
    const Subject subject = kind == Kind::kSecret ? Subject::kSecret : Subject::kConfig;
    api.route("GET", base, Access::kRead, bind(handle_list_secrets));
    api.route("POST", base + "/create", Access::kDeploy, bind(handle_create_secret));
    api.route("GET", base + "/{}", {Access::kRead, subject}, bind(handle_inspect_secret));
    api.route("POST", base + "/{}/update", {Access::kDeploy, subject}, bind(handle_update_secret));
    api.route("DELETE", base + "/{}", {Access::kDeploy, subject}, [kind, removed](ApiDeps& deps, Call& call) {
      return handle_remove_secret(deps, call, kind, *removed);
    });
  }
}

}  // namespace panal
