#include "api/stacks/rollback.h"

#include <fmt/core.h>

#include "access/earlier_specs.h"
#include "api/access/user_directory.h"
#include "api/cluster/service_image.h"
#include "api/stacks/home_view.h"
#include "api/stacks/plan_view.h"
#include "api/stacks/revisions.h"
#include "api/stacks/turn.h"
#include "api/ui/node_query.h"
#include "base/text.h"
#include "store/stack_recorder.h"
#include "swarm/control/lookup.h"
#include "swarm/spec/label_scope.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/task_template.h"
#include "swarm/stacks/rollback.h"
#include "swarm/stacks/steps.h"

namespace panal::stacks {

// Returns the services that the command changes, once it has found the images that they do not run now.
static Task<Result<JsonArray>> check_rollback(SwarmWriter& writer, Command command) {
  JsonArray services;
  std::vector<const Service*> with_other_image;
  for (const Change& change : command.changes) {
    if (change.kind != Kind::kService) continue;
    const Service* before = writer.manager().store().service(change.id);
    const Service* after = change.object ? &std::get<Service>(*change.object) : nullptr;
    if (!before && !after) continue;
    if (before && has_run_in_progress(writer.manager().store(), *before))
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

namespace {

struct RollbackOptions {
  bool is_dry_run = false;
  Awaited awaited = Awaited::kNo;
  uint64_t timeout_seconds = 0;
};

class RollbackWriter {
 public:
  RollbackWriter(SwarmWriter& writer, const StackHistory& history, Rollback rollback)
      : writer_(writer), history_(history), stack_(history.meta.id), rollback_(rollback) {}

  // Returns the response. Without `start`, it is a dry run.
  Task<Result<JsonObject>> run(RollbackOptions options, std::optional<DeploymentStart> start) {
    CO_TRY(JsonObject response, co_await try_rollback());
    if (!start || !has_changes_) co_return response;
    CO_TRYV(check_is_unchanged(writer_.store()));
    start->restored_revision = rollback_.revision;
    CO_TRYV(co_await claim_turn(writer_, stack_, *start));
    if (const Result<> sent = co_await hand_over(start->id, options); !sent) {
      co_await abandon_turn(writer_, stack_, *start, sent.error().message);
      co_return fail(sent.error());
    }
    response["ID"] = start->id;
    co_return response;
  }

 private:
  Task<Result<>> recreate_networks(SwarmWriter& writer) const {
    for (;;) {
      CO_TRY(const Command created, co_await writer.propose(recreate_network, stack_, rollback_.revision));
      if (created.empty()) co_return Result<>{};
    }
  }

  Result<> check_all_namesakes(const Store& store) const {
    for (const auto& [name, recorded] : history_.specs_of(rollback_.revision))
      TRYV(check_namesakes(writer_.deps(), store, recorded->spec));
    return {};
  }

  Result<> check_is_unchanged(const Store& store) const {
    const StackHistory current = stack_history(store, stack_);
    if (current.latest() == history_.latest() &&
        current.last_deployment_id() == history_.last_deployment_id())
      return {};
    return fail(Code::kConflict, "another request has changed the stack in the meantime");
  }

  // Checks all of the rollback on a copy of the store, and returns the response.
  Task<Result<JsonObject>> try_rollback() {
    SwarmWriter trial = writer_.begin_dry_run();
    CO_TRYV(co_await recreate_networks(trial));
    CO_TRYV(check_all_namesakes(trial.store()));
    std::vector<std::string> warnings;
    CO_TRY(Command command, roll_back_stack(trial.context(), stack_, rollback_, &warnings));
    CO_TRY(command, trial.sign(std::move(command)));
    // The containers at home may differ from any revision.
    has_changes_ = !command.changes.empty() || history_.home;
    if (history_.home) CO_TRYV(check_may_change_home(writer_, *history_.home));
    CO_TRY(JsonArray services, co_await check_rollback(trial, command));
    for (std::string& warning : find_unpinned_image_warnings(command)) warnings.push_back(std::move(warning));
    co_await add_removed_volume_warnings(trial, command, warnings);
    JsonArray content;
    for (const Change& change : command.changes)
      if (const auto* object = change.object ? std::get_if<SecretObject>(&*change.object) : nullptr;
          object && !object->labels.contains(kVersionOfLabel))
        content.emplace_back(object->name);
    co_return JsonObject{{"Revision", rollback_.revision},
                         {"IsDeployment", true},
                         {"Services", std::move(services)},
                         {"Content", std::move(content)},
                         {"AtHome", describe_home_changes(history_, history_.latest(), rollback_.revision)},
                         {"Warnings", json_array(warnings)}};
  }

  Task<Result<>> hand_over(std::string id, RollbackOptions options) {
    CO_TRYV(co_await recreate_networks(writer_));
    CO_TRYV(co_await writer_.propose([&](const Context& context) -> Result<Command> {
      TRYV(check_all_namesakes(context.store));
      TRY(DeploymentPlan plan, plan_rollback(context, stack_, rollback_, options.awaited));
      plan.timeout_seconds = options.timeout_seconds;
      return hand_over_deployment(context, stack_, id, std::move(plan));
    }));
    co_return Result<>{};
  }

  SwarmWriter& writer_;
  const StackHistory& history_;  // from before the rollback
  const std::string stack_;
  const Rollback rollback_;
  bool has_changes_ = false;
};

}  // namespace

static Result<RollbackOptions> parse_rollback_options(const HttpRequest& request) {
  const std::string text = request.param("timeout");
  const auto timeout = parse_int(text.empty() ? "0" : text);
  if (!timeout || *timeout < 0)
    return fail(Code::kInvalid,
                "invalid timeout \"" + text.substr(0, 64) + "\": expected a number of seconds");
  TRYV(check_deployment_timeout(*timeout));
  return RollbackOptions{.is_dry_run = request.flag("dry-run"),
                         .awaited = request.flag("wait") ? Awaited::kYes : Awaited::kNo,
                         .timeout_seconds = static_cast<uint64_t>(*timeout)};
}

// The leader's deadlines end this wait, and so does the loss of the leader or the client.
static Task<Result<>> wait_until_written(ApiDeps& deps, Call& call, std::string id) {
  const auto disconnected = call.cancel_on_disconnect();
  while (!disconnected->is_cancelled()) {
    CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
    const auto find = [&] { return find_stored_deployment(manager->store(), call.arg(), id); };
    const auto has_ended = [&] { return !find() || !find()->is_active(); };
    if (!co_await manager->changed().wait_until(deps.loop, has_ended, 1s, disconnected.get())) continue;
    const StackDeployment* deployment = find();
    if (!deployment) co_return fail(Code::kConflict, "its record is no longer in the history");
    if (deployment->state == DeploymentState::kApplied) co_return Result<>{};
    co_return fail(Code::kConflict, deployment->failure.message);
  }
  co_return Result<>{};
}

Task<Result<>> handle_stack_rollback(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  const std::string& stack = call.arg();
  CO_TRY(const RollbackOptions options, parse_rollback_options(request));
  call.is_audited = !options.is_dry_run;
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  std::optional<DeploymentStart> start;
  if (!options.is_dry_run) {
    CO_TRY(start, co_await check_turn(writer, stack, request.param("ticket")));
  }

  CO_TRY(const StackHistory history, find_stack_history(writer.store(), stack));
  std::optional<uint64_t> requested;
  if (const std::string text = request.param("revision"); !text.empty()) {
    CO_TRY(requested, parse_revision(history, text));
  }
  CO_TRY(const Rollback rollback, choose_rollback(history, requested));
  RollbackWriter rollback_writer(writer, history, rollback);
  const Result<JsonObject> response = co_await rollback_writer.run(options, start);
  if (!response)
    co_return fail(wrap(fmt::format("cannot return to revision {}", rollback.revision), response.error()));

  if (response->contains("ID") && !request.flag("follow"))
    if (const Result<> written = co_await wait_until_written(deps, call, start->id); !written)
      co_return fail(wrap(fmt::format("the rollback to revision {} is not complete", rollback.revision),
                          written.error()));
  co_return co_await call.reply_json(200, *response);
}

}  // namespace panal::stacks
