#include "swarm/stacks/rollback.h"

#include <fmt/core.h>

#include "store/rules.h"
#include "store/stack_recorder.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/lookup.h"
#include "swarm/control/secret_versions.h"
#include "swarm/control/service_validation.h"
#include "swarm/control/service_volumes.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/volumes/mounts.h"

namespace panal::control {

Result<StackHistory> find_stack_history(const Store& store, const std::string& stack) {
  StackHistory history = stack_history(store, stack);
  if (history.revisions.empty() && !history.atomic)
    return fail(Code::kNotFound, "nothing found in stack: " + stack);
  return history;
}

Result<const Revision*> find_revision(const StackHistory& history, uint64_t number) {
  if (const Revision* revision = history.find(number)) return revision;
  const std::string& stack = history.meta.id;
  return fail(Code::kNotFound,
              fmt::format("stack {0} has no revision {1}: \"panal stack history {0}\" lists the last {2}",
                          stack, number, kMaxRevisions));
}

namespace {

// Tries each change on a copy of the store, from which it has first removed all services that change. Two of
// them can therefore trade a port or a host name.
class StackRollback {
 public:
  explicit StackRollback(const Context& context)
      : store_(context.store),
        trial_(store_.copy_without_tasks()),
        context_{trial_,
                 context.entropy,
                 context.now,
                 context.data_port,
                 context.find_local_network,
                 context.local_routes,
                 context.check_runnable} {}

  Result<Command> run(const std::string& stack, uint64_t revision) {
    const StackHistory history = stack_history(store_, stack);
    std::map<std::string, const RecordedSpec*> wanted = history.specs_of(revision);
    for (const auto& [name, recorded] : wanted) TRYV(restore_versions(stack, recorded->spec));

    std::map<std::string, const Service*> updated;
    for (const std::string& id : store_.indexes.services_by_stack(stack)) {
      const Service& service = *store_.service(id);
      const auto target = wanted.find(service.spec.name);
      if (target != wanted.end() && is_same_in_history(service.spec, target->second->spec)) {
        wanted.erase(target);
        continue;
      }
      TRYV(trial_.apply(trial_.index + 1, removal(context_, Kind::kService, id)));
      if (target != wanted.end() && target->second->spec.mode == service.spec.mode)
        updated[service.spec.name] = &service;
      else
        command_.remove(Kind::kService, id);
    }
    for (const auto& [name, recorded] : wanted)
      if (const auto restored = restore_service(*recorded, updated[name]); !restored)
        return fail(wrap("service " + name, restored.error()));
    TRYV(restore_volume_options());

    command_.time = context_.now;
    command_.author.restored_revision = revision;
    return std::move(command_);
  }

 private:
  // Makes the versions that the spec uses the current ones of the stack's secrets and configs.
  Result<> restore_versions(const std::string& stack, const ServiceSpec& spec) {
    for (const Kind kind : {Kind::kSecret, Kind::kConfig}) {
      const ContainerSpec& container = spec.task.container;
      for (const NamedReference& reference : kind == Kind::kSecret ? container.secrets : container.configs) {
        if (!restored_names_.emplace(kind, reference.name).second) continue;
        Command renames = restore_version(trial_, kind, reference, stack);
        command_.changes.insert(command_.changes.end(), renames.changes.begin(), renames.changes.end());
        TRYV(trial_.apply(trial_.index + 1, renames));
      }
    }
    return {};
  }

  Result<> restore_volume_options() {
    std::vector<SpecRollback> rollbacks;
    for (const Change& change : command_.changes) {
      if (change.kind != Kind::kService) continue;
      const Service* current = store_.service(change.id);
      rollbacks.push_back({current ? &current->spec : nullptr,
                           change.object ? &std::get<Service>(*change.object).spec : nullptr});
    }
    Command writes;
    TRYV(add_volume_rollbacks(store_, rollbacks, writes));
    command_.changes.insert(command_.changes.end(), writes.changes.begin(), writes.changes.end());
    return {};
  }

  Result<> check_dependencies(const ServiceSpec& spec) const {
    for (const NetworkAttachment& network : spec.task.networks)
      if (!is_predefined_network(network.target) && !find_network(store_, network.target))
        return fail(Code::kConflict, "its network " + network.target +
                                         " was removed: deploy the Compose file of that revision instead");
    for (const std::string& name : cluster_volume_names(store_, spec.task))
      if (!store_.volume_by_name(name))
        return fail(Code::kConflict, "its volume " + name + " was removed: undelete or restore it first");
    return {};
  }

  // `current` is null for a service that the rollback creates.
  Result<> restore_service(const RecordedSpec& recorded, const Service* current) {
    ServiceSpec spec = recorded.spec;
    if (current) spec.task.force_update = current->spec.task.force_update;
    TRYV(check_dependencies(spec));
    TRYV(validate_service(context_, spec, current));

    Service service = current ? *current : Service();
    if (current) {
      change_spec(service, std::move(spec), SpecChange::kRollback, context_.now);
    } else {
      service.meta.id = context_.entropy.swarm_id();
      set_initial_spec(service, std::move(spec), context_.now);
    }
    service.registry_auth = recorded.registry_auth;
    withhold_job_run(service);  // An earlier migration must not run on later data.

    // The allocator has not yet released the ports of the current spec.
    Service allocated = service;
    allocated.ports.clear();
    TRY(Command step, with_http_network(context_, creation(context_, Kind::kService, std::move(allocated))));
    TRYV(trial_.apply(trial_.index + 1, step));
    command_.changes.insert(command_.changes.end(), step.changes.begin() + 1, step.changes.end());
    add_service(std::move(service), current ? current->meta.version : 0);
    return {};
  }

  // The store and the leader check a change with a base version against the state before the whole command.
  // One that conflicts only with that state is written without, and the command then requires that state.
  void add_service(Service service, uint64_t base_version) {
    const bool has_conflict = !check_service_routes(store_, service.spec, store_.service(service.meta.id));
    command_.put(Kind::kService, std::move(service), base_version);
    if (!has_conflict && check_change(store_, command_.changes.back())) return;
    command_.changes.back().base_version.reset();
    command_.base_index = store_.index;
  }

  const Store& store_;
  Store trial_;
  const Context context_;  // of `trial_`
  std::set<std::pair<Kind, std::string>> restored_names_;
  Command command_;
};

}  // namespace

Result<Command> roll_back_stack(const Context& context, const std::string& stack, uint64_t revision) {
  return StackRollback(context).run(stack, revision);
}

}  // namespace panal::control
