// Handles /panal/stacks: the revisions of a stack, and its rollback.
#include <fmt/core.h>

#include "access/earlier_specs.h"
#include "api/access/gate.h"
#include "api/access/user_directory.h"
#include "api/cluster/service_image.h"
#include "api/cluster/swarm_writer.h"
#include "api/stacks/deployments.h"
#include "api/stacks/plan_view.h"
#include "api/ui/node_query.h"
#include "base/text.h"
#include "store/stack_recorder.h"
#include "store/stack_revisions.h"
#include "swarm/control/lookup.h"
#include "swarm/spec/label_scope.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/task_template.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/rollback.h"

namespace panal {

static Result<uint64_t> parse_revision(const StackHistory& history, const std::string& text) {
  const auto number = parse_int(text);
  if (!number || *number < 0)
    return fail(Code::kInvalid, "invalid revision \"" + text.substr(0, 64) + "\": expected a number");
  TRYV(control::find_revision(history, *number));
  return *number;
}

// ---- Revisions

static JsonObject revision_json(const StackHistory& history, const Revision& revision) {
  std::set<std::string> changed;
  for (const RecordedSpec& recorded : history.specs)
    if (recorded.first_revision == revision.number ||
        (recorded.last_revision != 0 && recorded.last_revision + 1 == revision.number))
      changed.insert(recorded.spec.name);
  if (changed.empty()) changed = find_changed_versions(history, revision.number - 1, revision.number);
  return {{"Number", revision.number},         {"Time", rfc3339(revision.time)},
          {"Cause", name_of(revision.cause)},  {"User", revision.user},
          {"Restored", revision.restored},     {"Failed", has_revision_failed(history, revision)},
          {"Deployment", revision.deployment}, {"Services", history.specs_of(revision.number).size()},
          {"Changed", json_array(changed)}};
}

static Task<Result<>> handle_list_revisions(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const StackHistory history, control::find_stack_history(manager->store(), call.arg()));
  JsonArray revisions;
  for (const Revision& revision : history.revisions) revisions.push_back(revision_json(history, revision));
  JsonObject out{{"Revisions", std::move(revisions)}, {"Previous", previous_revision(history)}};
  for (const StackDeployment& deployment : history.deployments)
    if (deployment.is_atomic()) out["Atomic"] = deployment_json(deployment, rights_of(deps, call.user));
  co_return co_await call.reply_json(200, out);
}

// Names what differs, also where a client cannot see it: in hidden values, and in the content of secrets.
static JsonObject differences_json(const StackHistory& history, uint64_t a, uint64_t b) {
  const auto others = history.specs_of(b);
  JsonArray services;
  for (const auto& [name, recorded] : history.specs_of(a))
    if (!others.contains(name) || !is_same_in_history(recorded->spec, others.at(name)->spec))
      services.emplace_back(name);
  return {{"Services", services},
          {"Content", json_array(find_changed_versions(history, std::min(a, b), std::max(a, b)))}};
}

static Task<Result<>> handle_inspect_revision(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const StackHistory history, control::find_stack_history(manager->store(), call.arg()));
  CO_TRY(const uint64_t number, parse_revision(history, call.arg(1)));
  JsonArray specs;
  for (const auto& [name, recorded] : history.specs_of(number))
    specs.push_back(stack_spec_view(manager->store(), recorded->spec));
  JsonObject out = revision_json(history, *history.find(number));
  out["Specs"] = std::move(specs);
  if (const std::string text = call.request().param("compare"); !text.empty()) {
    CO_TRY(const uint64_t other, parse_revision(history, text));
    out["Differences"] = differences_json(history, number, other);
  }
  co_return co_await call.reply_json(200, out);
}

// ---- Rollback

static Result<uint64_t> rollback_target(const StackHistory& history, const std::string& requested) {
  const std::string& stack = history.meta.id;
  if (!history.has_services())
    return fail(Code::kConflict, "stack " + stack + " was removed: deploy its Compose file again");
  if (requested.empty() && previous_revision(history) == 0)
    return fail(Code::kConflict, "stack " + stack + " has no earlier revision that has not failed");
  TRY(const uint64_t number,
      requested.empty() ? previous_revision(history) : parse_revision(history, requested));
  if (history.specs_of(number).empty())
    return fail(Code::kConflict, fmt::format("revision {} of stack {} has no services", number, stack));
  return number;
}

// Returns the services that the command changes, once it has found the images that they do not run now.
static Task<Result<JsonArray>> check_rollback(SwarmWriter& writer, Command command) {
  JsonArray services;
  std::vector<const Service*> with_other_image;
  for (const Change& change : command.changes) {
    if (change.kind != Kind::kService) continue;
    const Service* before = writer.manager().store().service(change.id);
    const Service* after = change.object ? &std::get<Service>(*change.object) : nullptr;
    if (!before && !after) continue;
    if (before && control::has_run_in_progress(writer.manager().store(), *before))
      co_return fail(Code::kConflict,
                     fmt::format("the job {0} is running: wait for it, or stop it with: panal service rm {0}",
                                 before->spec.name));
    JsonObject entry = service_change_json(writer.manager().store(), change.id, after);
    if (after) entry["After"] = stack_spec_view(writer.store(), after->spec);
    services.push_back(std::move(entry));
    if (after && (!before || before->spec.task.container.image != after->spec.task.container.image))
      with_other_image.push_back(after);
  }
  for (const Service* service : with_other_image)
    CO_TRYV(co_await check_image_exists(writer.deps(), service->spec.name, service->spec.task.container.image,
                                        service->registry_auth));
  co_return services;
}

// A user may have created a secret or config under the name of a removed one, to control the service that
// gets it.
static Result<> check_namesakes(ApiDeps& deps, const Store& store, const ServiceSpec& spec) {
  const UserDocument& users = deps.users->current();
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (const NamedReference& reference :
         kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs) {
      const auto namesake = control::find_secret(store, kind, reference.name);
      if (control::secret_table(store, kind).contains(reference.id) || !namesake) continue;
      for (const auto& [name, user] : users.users) {
        const access::Rights rights(&user, users, &store);
        if (user.role == UserRole::kDeploy && rights.sees(kind, **namesake) &&
            (!rights.owns(stack_of(spec.labels)) || !access::check_earlier_spec(rights, spec)))
          return fail(
              Code::kConflict,
              fmt::format("service {}: {} {} was removed, and a user with fewer rights may have created the "
                          "current one: check it, and deploy the Compose file of that revision",
                          spec.name, name_of(kind), reference.name));
      }
    }
  return {};
}

// Warns of each `local` volume that a service would mount again, although no node has it any more.
static Task<void> add_removed_volume_warnings(SwarmWriter& writer, Command command,
                                              std::vector<std::string>& warnings) {
  const Store& store = writer.store();
  std::map<std::string, std::string> services;  // by volume
  for (const Change& change : command.changes)
    if (const Service* service = change.object ? std::get_if<Service>(&*change.object) : nullptr)
      for (const std::string& volume : local_volume_names(store, make_sample_task(service->spec)))
        if (store.indexes.services_by_volume(volume).empty()) services[volume] = service->spec.name;
  if (services.empty()) co_return;

  NodeQuery query;
  for (const auto& [volume, service] : services) query.definitions.push_back(volume);
  const auto responses = co_await query_nodes(writer.deps(), query_for_all_nodes(writer.deps(), query));
  for (const auto& [id, response] : responses)
    for (const NodeVolume& volume : response.volumes) services.erase(volume.name);
  for (const auto& [volume, service] : services)
    warnings.push_back(fmt::format(
        "service {} starts with an empty volume {}, because no available node has that volume any more",
        service, volume));
}

static Task<Result<>> recreate_networks(SwarmWriter& writer, uint64_t revision) {
  for (;;) {
    CO_TRY(const Command created,
           co_await writer.propose(control::recreate_network, writer.call().arg(), revision));
    if (created.empty()) co_return Result<>{};
  }
}

// Checks all of the rollback on a copy of the store, and returns the response.
static Task<Result<JsonObject>> try_rollback(SwarmWriter trial, const StackHistory& history,
                                             uint64_t revision) {
  trial.begin_dry_run();
  CO_TRYV(co_await recreate_networks(trial, revision));
  for (const auto& [name, recorded] : history.specs_of(revision))
    CO_TRYV(check_namesakes(trial.deps(), trial.store(), recorded->spec));
  std::vector<std::string> warnings;
  CO_TRY(Command command, control::roll_back_stack(trial.context(), history.meta.id, revision, &warnings));
  CO_TRY(command, trial.sign(std::move(command)));
  CO_TRY(JsonArray services, co_await check_rollback(trial, command));
  for (std::string& warning : control::find_unpinned_image_warnings(command))
    warnings.push_back(std::move(warning));
  co_await add_removed_volume_warnings(trial, command, warnings);
  JsonArray content;
  for (const Change& change : command.changes)
    if (const auto* object = change.object ? std::get_if<SecretObject>(&*change.object) : nullptr;
        object && !object->labels.contains(kVersionOfLabel))
      content.emplace_back(object->name);
  co_return JsonObject{{"Revision", revision},
                       {"Services", std::move(services)},
                       {"Content", std::move(content)},
                       {"Warnings", json_array(warnings)}};
}

static Task<Result<>> handle_stack_rollback(ApiDeps& deps, Call& call) {
  const bool is_dry_run = call.request().flag("dry-run");
  call.is_audited = !is_dry_run;
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  SwarmWriter writer(deps, call, manager);
  CO_TRY(const StackHistory history, control::find_stack_history(writer.store(), call.arg()));
  if (const StackDeployment* active = history.active_deployment();
      active && active->has_plan() && !is_dry_run)
    CO_TRYV(control::check_stack_is_idle(writer.store(), call.arg()));
  CO_TRY(const uint64_t revision, rollback_target(history, call.request().param("revision")));
  const auto build = [&](const control::Context& context) -> Result<Command> {
    const StackHistory current = stack_history(context.store, call.arg());
    if (current.latest() != history.latest() || current.last_deployment_id() != history.last_deployment_id())
      return fail(Code::kConflict, "another request has changed the stack in the meantime");
    for (const auto& [name, recorded] : history.specs_of(revision))
      TRYV(check_namesakes(deps, context.store, recorded->spec));
    return control::roll_back_stack(context, call.arg(), revision);
  };
  const auto run = [&]() -> Task<Result<JsonObject>> {
    CO_TRY(JsonObject response, co_await try_rollback({deps, call, manager}, history, revision));
    if (is_dry_run) co_return response;
    CO_TRYV(co_await recreate_networks(writer, revision));
    CO_TRYV(co_await writer.propose(build));
    co_return response;
  };
  const auto response = co_await run();
  if (!response)
    co_return fail(wrap(fmt::format("cannot return to revision {}", revision), response.error()));
  co_return co_await call.reply_json(200, *response);
}

void add_stack_routes(Api& api) {
  api.route("GET", "/panal/stacks/{}/revisions", {Access::kRead, Subject::kStack}, handle_list_revisions);
  api.route("GET", "/panal/stacks/{}/revisions/{}", {Access::kRead, Subject::kStack},
            handle_inspect_revision);
  api.route("POST", "/panal/stacks/{}/rollback", {Access::kDeploy, Subject::kStack}, handle_stack_rollback);
  add_deployment_routes(api);
}

}  // namespace panal
