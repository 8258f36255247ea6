#include "api/cluster/swarm_writer.h"

#include "access/command_policy.h"
#include "api/access/gate.h"
#include "api/access/user_directory.h"
#include "store/stack_revisions.h"
#include "swarm/control/lookup.h"
#include "swarm/stacks/deployment.h"

namespace panal {

Task<Result<SwarmWriter>> SwarmWriter::open(ApiDeps& deps, Call& call) {
  CO_TRY(ManagerPtr manager, co_await synced_manager(deps));
  co_return SwarmWriter(deps, call, std::move(manager));
}

SwarmWriter::SwarmWriter(ApiDeps& deps, Call& call, ManagerPtr manager)
    : SwarmWriter(deps, std::move(manager), call.user, panal::api_minor_version(call.request())) {
  call_ = &call;
}

SwarmWriter::SwarmWriter(ApiDeps& deps, ManagerPtr manager, const ApiUser* user, int api_minor_version)
    : deps_(deps), manager_(std::move(manager)), user_(user), api_minor_version_(api_minor_version) {}

SwarmWriter SwarmWriter::begin_dry_run() const {
  SwarmWriter writer(deps_, manager_, user_, api_minor_version_);
  writer.trial_ = std::make_unique<Store>(manager_->store().copy_without_tasks());
  return writer;
}

access::Rights SwarmWriter::rights() const {
  return {user_, deps_.users->current(), &store(), standalone_labels_of(deps_)};
}

Result<const Service*> SwarmWriter::find_service(const std::string& name) const {
  return rights().find_service(store(), name);
}

Result<const SecretObject*> SwarmWriter::find_secret(Kind kind, const std::string& name) const {
  auto found = control::find_secret(store(), kind, name);
  if (!found || rights().sees(kind, **found)) return found;
  return fail(Code::kNotFound, std::string(name_of(kind)) + " " + name + " not found");
}

void SwarmWriter::set_audited_object(std::string name) {
  if (call_) call_->object = std::move(name);
}

Task<Result<Command>> SwarmWriter::propose(CommandBuilder build) {
  const auto build_and_sign = [&](const control::Context& context) -> Result<Command> {
    TRY(Command command, build(context));
    return sign(std::move(command));
  };
  if (!trial_) co_return co_await propose_with_retry(deps_, *manager_, build_and_sign);
  CO_TRY(Command command, build_and_sign(context()));
  if (command.empty()) co_return command;
  // The copy has no allocator, which would release the ports that a service no longer publishes.
  for (Change& change : command.changes)
    if (Service* service = change.object ? std::get_if<Service>(&*change.object) : nullptr)
      std::erase_if(service->ports, [service](const PortConfig& allocated) {
        return std::ranges::none_of(service->spec.ports, [&allocated](const PortConfig& port) {
          return port.published == allocated.published ||
                 (port.published == 0 && port.target == allocated.target);
        });
      });
  command.author.deployment = "trial";  // All writes form one revision.
  CO_TRYV(trial_->apply(trial_->index + 1, command));
  co_return command;
}

// Returns the name of the object in the command's first change, or an empty string.
static std::string changed_name(const Store& store, const Command& command) {
  if (command.changes.empty()) return "";
  const Change& change = command.changes.front();
  const Service* service = change.object ? std::get_if<Service>(&*change.object) : store.service(change.id);
  if (service) return service->spec.name;
  if (change.kind != Kind::kSecret && change.kind != Kind::kConfig) return "";
  const auto& stored = control::secret_table(store, change.kind);
  return stored.contains(change.id) ? stored.at(change.id).name : "";
}

Result<Command> SwarmWriter::sign(Command command) {
  command.author.user = user_name();
  // The audit log names the object, although the request may have its ID.
  if (std::string name = changed_name(store(), command); !name.empty() && !command.author.restored_revision)
    set_audited_object(std::move(name));
  if (user_ || deps_.users->has_users())
    TRYV(access::authorize_command(store(), deps_.users->current(), command, standalone_labels_of(deps_),
                                   trial_ ? access::Timing::kAtItsTurn : access::Timing::kNow));
  if (!deployment_) deployment_ = find_deployment(command);
  command.author.deployment = deployment_.value_or("");
  if (!command.author.deployment.empty()) TRYV(check_swarm_id(command.author.deployment));
  TRYV(check_deployment_is_open(command));
  return command;
}

// Returns the stack of the first service that the command changes, or an empty string.
static std::string changed_stack(const Store& store, const Command& command) {
  const auto change = std::ranges::find(command.changes, Kind::kService, &Change::kind);
  if (change == command.changes.end()) return "";
  const Service* service = change->object ? &std::get<Service>(*change->object) : store.service(change->id);
  return service ? stack_of(service->spec.labels) : "";
}

std::string SwarmWriter::find_deployment(const Command& command) const {
  if (!call_) return "";
  const HttpRequest& request = call_->request();
  if (request.headers.contains(kDeploymentHeader)) return request.header(kDeploymentHeader);
  // Of Docker's commands, only `service update` sends this parameter.
  if (command.author.restored_revision || request.query.contains("registryAuthFrom")) return "";
  const std::string stack = changed_stack(store(), command);
  if (stack.empty()) return "";
  const std::optional<Object>& first = command.changes.front().object;
  const Service* service = first ? std::get_if<Service>(&*first) : nullptr;
  return deps_.deployments->on_write(command.author.user, stack, service ? service->spec.name : "",
                                     deps_.loop.now());
}

bool SwarmWriter::is_deployment_of(const Service& service) {
  Command update;
  update.author.user = user_name();
  update.put(Kind::kService, service);
  if (std::string id = find_deployment(update); !id.empty()) deployment_ = std::move(id);
  return deployment_.has_value();
}

Result<> SwarmWriter::check_deployment_is_open(const Command& command) const {
  const auto history = store().stacks.find(changed_stack(store(), command));
  if (history == store().stacks.end() || history->second.deployments.empty() ||
      command.author.deployment.empty())
    return {};
  const StackDeployment& last = history->second.deployments.back();
  if (last.id == command.author.deployment) {
    if (last.state == DeploymentState::kSending) return {};
    return fail(Code::kConflict, "the atomic deployment has ended: " + last.failure.message);
  }
  // A second deployment would mix two releases. `stack rm` and a tool that scales can look like one, and
  // pass.
  const Change& change = command.changes.front();
  const Service* before = store().service(change.id);
  if (!last.is_active() || !last.has_plan() || !change.object ||
      (before && is_same_release(before->spec, std::get<Service>(*change.object).spec)))
    return {};
  return stacks::check_stack_is_idle(store(), history->first);
}

void track_stack_listing(ApiDeps& deps, const Call& call, const Filters& filters) {
  // `stack services` and `service ls` ask for the status, and may run during a deployment.
  if (call.request().flag("status") || call.request().headers.contains(kDeploymentHeader)) return;
  for (const std::string& label : filters.get("label"))
    if (label.starts_with(kStackLabel + "="))
      deps.deployments->on_stack_listed(call.user_name(), label.substr(kStackLabel.size() + 1),
                                        deps.loop.now());
}

}  // namespace panal
