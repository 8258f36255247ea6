// Handles /panal/stacks: the revisions of a stack, its rollback, and atomic deployments.
#include <fmt/core.h>

#include "api/body.h"
#include "api/cluster/service_image.h"
#include "api/cluster/swarm_writer.h"
#include "api/stacks/plan_view.h"
#include "api/stacks/preview.h"
#include "base/text.h"
#include "store/stack_recorder.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/stacks/rollback.h"

namespace panal {

static constexpr size_t kMaxAbortMessageBytes = 1024;

static Result<> check_history_is_kept(const Store& store) {
  const Node* node = find_manager_without_history(store);
  if (!node) return {};
  return fail(Code::kUnsupported,
              fmt::format("{} runs Panal {}, which does not support the history of stacks: upgrade it first",
                          display_name(*node), node->description.engine_version));
}

static Result<StackHistory> read_history(const Store& store, const std::string& stack) {
  TRYV(check_history_is_kept(store));
  return control::find_stack_history(store, stack);
}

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
  return {{"Number", revision.number},
          {"Time", rfc3339(revision.time)},
          {"Cause", name_of(revision.cause)},
          {"User", revision.user},
          {"Restored", revision.restored},
          {"Failed", history.has_failed(revision)},
          {"Services", history.specs_of(revision.number).size()},
          {"Changed", json_array(changed)}};
}

static Task<Result<>> handle_list_revisions(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const StackHistory history, read_history(manager->store(), call.arg()));
  JsonArray revisions;
  for (const Revision& revision : history.revisions) revisions.push_back(revision_json(history, revision));
  JsonObject out{{"Revisions", std::move(revisions)}, {"Previous", history.previous()}};
  if (const std::optional<AtomicDeployment>& atomic = history.atomic)
    out["Atomic"] = JsonObject{{"ID", atomic->id},
                               {"State", name_of(atomic->state)},
                               {"Base", atomic->base_revision},
                               {"Message", atomic->message},
                               {"Prune", json_array(atomic->pruned)}};
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_revision(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const StackHistory history, read_history(manager->store(), call.arg()));
  CO_TRY(const uint64_t number, parse_revision(history, call.arg(1)));
  JsonArray specs;
  for (const auto& [name, recorded] : history.specs_of(number))
    specs.push_back(stack_spec_view(manager->store(), recorded->spec));
  JsonObject out = revision_json(history, *history.find(number));
  out["Specs"] = std::move(specs);
  co_return co_await call.reply_json(200, out);
}

// ---- Rollback

static Result<uint64_t> rollback_target(const StackHistory& history, const std::string& requested) {
  const std::string& stack = history.meta.id;
  if (!history.has_services())
    return fail(Code::kConflict, "stack " + stack + " was removed: deploy its Compose file again");
  if (requested.empty() && history.previous() == 0)
    return fail(Code::kConflict, "stack " + stack + " has no earlier revision that has not failed");
  TRY(const uint64_t number, requested.empty() ? history.previous() : parse_revision(history, requested));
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
    const Service* before = writer.store().service(change.id);
    const Service* after = change.object ? &std::get<Service>(*change.object) : nullptr;
    services.push_back(service_change_json(writer.store(), change.id, after));
    if (after && (!before || before->spec.task.container.image != after->spec.task.container.image))
      with_other_image.push_back(after);
  }
  for (const Service* service : with_other_image)
    CO_TRYV(co_await check_image_exists(writer.deps(), service->spec.name, service->spec.task.container.image,
                                        service->registry_auth));
  co_return services;
}

static Task<Result<>> handle_stack_rollback(ApiDeps& deps, Call& call) {
  const bool is_dry_run = call.request().flag("dry-run");
  call.is_audited = !is_dry_run;
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRY(const StackHistory history, read_history(writer.store(), call.arg()));
  CO_TRY(const uint64_t revision, rollback_target(history, call.request().param("revision")));
  const auto build = [&](const control::Context& context) -> Result<Command> {
    if (stack_history(context.store, call.arg()).latest() != history.latest())
      return fail(Code::kConflict, "another request has changed the stack in the meantime");
    return control::roll_back_stack(context, call.arg(), revision);
  };
  const auto run = [&]() -> Task<Result<JsonArray>> {
    CO_TRY(Command command, build(writer.context()));
    CO_TRY(command, writer.sign(std::move(command)));
    CO_TRY(JsonArray services, co_await check_rollback(writer, std::move(command)));
    if (!is_dry_run) CO_TRYV(co_await writer.propose(build));
    co_return services;
  };
  const auto services = co_await run();
  if (!services)
    co_return fail(wrap(fmt::format("cannot return to revision {}", revision), services.error()));
  co_return co_await call.reply_json(200, JsonObject{{"Revision", revision}, {"Services", *services}});
}

// ---- Atomic deployments

// Authorizes the removal of the listed services, and returns those that the leader is to remove. Returns none
// while a manager that would ignore them can become the leader.
static Result<std::vector<std::string>> accept_pruned(SwarmWriter& writer, const std::string& stack,
                                                      const std::vector<std::string>& ids) {
  Command removals;
  std::vector<std::string> accepted;
  const std::set<std::string> listed(ids.begin(), ids.end());
  for (const std::string& id : writer.store().indexes.services_by_stack(stack)) {
    if (!listed.contains(id)) continue;
    removals.remove(Kind::kService, id);
    accepted.push_back(id);
  }
  TRYV(writer.sign(std::move(removals)));
  if (!check_managers_support(writer.store(), "pruning after a deployment", kRelease12)) accepted.clear();
  return accepted;
}

// The client reports the states kSending, kWatching and kFailed. The leader decides on the others.
static Task<Result<>> handle_atomic_transition(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  CO_TRY(const Json body, co_await read_json_body(call));
  AtomicTransition transition{.stack = call.arg(), .id = call.arg(1)};
  CO_TRY(transition.state, decode_field<AtomicState>(body.get_object(), "State"));
  CO_TRY(const auto message, decode_field<std::string>(body.get_object(), "Message"));
  transition.message = to_utf8(message.substr(0, kMaxAbortMessageBytes));
  CO_TRY(const auto pruned, decode_field<std::vector<std::string>>(body.get_object(), "Prune"));
  CO_TRYV(check_swarm_id(transition.id));
  if (!pruned.empty() && transition.state != AtomicState::kSending)
    co_return fail(Code::kInvalid, "only the state sending can have services to prune");
  if (transition.state > AtomicState::kFailed)
    co_return fail(Code::kInvalid, "the state must be sending, watching or failed");
  if (!is_valid_dns_component(transition.stack + "_a"))
    co_return fail(Code::kInvalid, "invalid stack name: \"" + transition.stack.substr(0, 64) + "\"");

  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  if (!pruned.empty()) {
    call.is_audited = true;
    CO_TRY(transition.pruned, accept_pruned(writer, transition.stack, pruned));
    call.object = transition.stack;
  }
  CO_TRYV(co_await writer.propose([&transition](const control::Context& context) -> Result<Command> {
    TRYV(check_history_is_kept(context.store));
    Command command;
    command.time = context.now;
    command.atomic = transition;
    return command;
  }));
  co_return Result<>{};
}

void add_stack_routes(Api& api) {
  api.route("GET", "/panal/stacks/{}/revisions", {Access::kRead, Subject::kStack}, handle_list_revisions);
  api.route("GET", "/panal/stacks/{}/revisions/{}", {Access::kRead, Subject::kStack},
            handle_inspect_revision);
  api.route("POST", "/panal/stacks/{}/preview", {Access::kDeploy, Subject::kStack}, handle_stack_preview);
  api.route("POST", "/panal/stacks/{}/rollback", {Access::kDeploy, Subject::kStack}, handle_stack_rollback);
  api.route("POST", "/panal/stacks/{}/deployments/{}", {Access::kDeploy, Subject::kStack},
            handle_atomic_transition);
}

}  // namespace panal
