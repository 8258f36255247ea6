#include "api/stacks/revisions.h"

#include "api/access/gate.h"
#include "api/stacks/deployment_view.h"
#include "api/stacks/home_view.h"
#include "api/stacks/plan_view.h"
#include "base/text.h"
#include "model/stack_json.h"
#include "store/stack_revisions.h"
#include "swarm/stacks/home.h"
#include "swarm/stacks/rollback.h"

namespace panal::stacks {

Result<uint64_t> parse_revision(const StackHistory& history, const std::string& text) {
  const auto number = parse_int(text);
  if (!number || *number < 0)
    return fail(Code::kInvalid, "invalid revision \"" + text.substr(0, 64) + "\": expected a number");
  TRYV(find_revision(history, *number));
  return *number;
}

static JsonObject revision_json(const StackHistory& history, const Revision& revision) {
  std::set<std::string> changed;
  for (const RecordedSpec& recorded : history.specs)
    if (recorded.first_revision == revision.number ||
        (recorded.last_revision != 0 && recorded.last_revision + 1 == revision.number))
      changed.insert(recorded.spec.name);
  for (const std::string& service : find_changes_at_home(history, revision.number - 1, revision.number))
    changed.insert(scope_home_service(history, service));
  if (changed.empty()) changed = find_changed_versions(history, revision.number - 1, revision.number);
  return {{"Number", revision.number},         {"Time", rfc3339(revision.time)},
          {"Cause", name_of(revision.cause)},  {"User", revision.user},
          {"Restored", revision.restored},     {"Failed", has_revision_failed(history, revision)},
          {"Deployment", revision.deployment}, {"Services", history.count_services(revision.number)},
          {"Changed", json_array(changed)}};
}

static Task<Result<>> handle_list_revisions(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const StackHistory history, find_stack_history(manager->store(), call.arg()));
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
          {"AtHome", describe_home_changes(history, b, a)},
          {"Content", json_array(find_changed_versions(history, std::min(a, b), std::max(a, b)))}};
}

static Task<Result<>> handle_inspect_revision(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const StackHistory history, find_stack_history(manager->store(), call.arg()));
  CO_TRY(const uint64_t number, parse_revision(history, call.arg(1)));
  JsonArray specs;
  JsonObject dependencies;
  for (const auto& [name, recorded] : history.specs_of(number)) {
    specs.push_back(stack_spec_view(manager->store(), recorded->spec));
    if (!recorded->dependencies.empty()) dependencies[name] = to_json(recorded->dependencies);
  }
  JsonObject out = revision_json(history, *history.find(number));
  out["Specs"] = std::move(specs);
  out["DependsOn"] = std::move(dependencies);
  if (const std::string text = call.request().param("compare"); !text.empty()) {
    CO_TRY(const uint64_t other, parse_revision(history, text));
    out["Differences"] = differences_json(history, number, other);
  }
  co_return co_await call.reply_json(200, out);
}

void add_revision_routes(Api& api) {
  const Permission read{Access::kRead, Subject::kStack};
  api.route("GET", "/panal/stacks/{}/revisions", read, handle_list_revisions);
  api.route("GET", "/panal/stacks/{}/revisions/{}", read, handle_inspect_revision);
}

}  // namespace panal::stacks
