#include "swarm/stacks/restore.h"

#include <fmt/core.h>

#include "store/rules.h"
#include "store/stack_recorder.h"
#include "store/stack_revisions.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/lookup.h"
#include "swarm/control/secret_versions.h"
#include "swarm/control/service_validation.h"
#include "swarm/control/service_volumes.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/stacks/deployment.h"
#include "swarm/verdict/release_evidence.h"
#include "swarm/volumes/mounts.h"

namespace panal::stacks {

namespace {

// Tries each change on a copy of the store, from which it has first removed all services that change. Two of
// them can therefore trade a port or a host name.
class StackRestorer {
 public:
  StackRestorer(const Context& context, const std::string& stack)
      : store_(context.store),
        history_(stack_history(store_, stack)),
        trial_(store_.copy_without_tasks()),
        context_{trial_,
                 context.entropy,
                 context.now,
                 context.data_port,
                 context.find_local_network,
                 context.local_routes,
                 context.check_runnable} {}

  Result<Command> run(const RestoreTarget& goal) {
    const std::string& stack = history_.meta.id;
    std::map<std::string, const RecordedSpec*> wanted;
    for (const auto& [name, recorded] : goal.specs)
      if (!goal.untouched.contains(name)) wanted[name] = &recorded;
    if (goal.versions != RestoreTarget::Versions::kKept) TRYV(restore_versions(stack, goal));

    std::map<std::string, const Service*> updated;
    for (const std::string& id : store_.indexes.services_by_stack(stack)) {
      const Service& service = *store_.service(id);
      if (goal.untouched.contains(service.spec.name)) continue;
      const auto target = wanted.find(service.spec.name);
      if (target != wanted.end() && is_same_in_history(service.spec, target->second->spec)) {
        wanted.erase(target);
        continue;
      }
      TRYV(trial_.apply(trial_.index + 1, control::removal(context_, Kind::kService, id)));
      if (target != wanted.end() && target->second->spec.mode == service.spec.mode)
        updated[service.spec.name] = &service;
      else
        command_.remove(Kind::kService, id);
    }
    for (const auto& [name, recorded] : wanted)
      if (const auto restored = restore_service(*recorded, updated[name]); !restored)
        return fail(wrap("service " + name, restored.error()));
    TRYV(restore_volume_options());
    if (goal.versions == RestoreTarget::Versions::kRestoredEverywhere) update_other_stacks(stack);

    command_.time = context_.now;
    command_.author.restored_revision = goal.revision;
    return std::move(command_);
  }

 private:
  Result<> make_current(const std::string& stack, Kind kind, const NamedReference& reference) {
    if (!restored_names_.emplace(kind, reference.name).second) return {};
    const Command renames = restore_version(trial_, kind, reference, stack);
    if (renames.empty()) return {};
    restored_ids_[renames.changes.front().id] = reference.id;
    command_.changes.insert(command_.changes.end(), renames.changes.begin(), renames.changes.end());
    return trial_.apply(trial_.index + 1, renames);
  }

  // Restores the versions that the specs mount, and then the others, such as the passwords of routes.
  Result<> restore_versions(const std::string& stack, const RestoreTarget& goal) {
    for (const Kind kind : {Kind::kSecret, Kind::kConfig}) {
      for (const auto& [name, recorded] : goal.specs) {
        const ContainerSpec& container = recorded.spec.task.container;
        for (const NamedReference& reference : kind == Kind::kSecret ? container.secrets : container.configs)
          TRYV(make_current(stack, kind, reference));
      }
      for (const ReplacedVersion& replaced : history_.replaced_versions) {
        const auto current = control::find_secret(store_, kind, replaced.name);
        if (!current) continue;
        const std::string id =
            find_earlier_version(history_, (*current)->meta.id, goal.revision, history_.latest() + 1);
        TRYV(make_current(stack, kind, {.id = id, .name = replaced.name}));
      }
    }
    return {};
  }

  void update_other_stacks(const std::string& stack) {
    std::set<std::string> users;
    for (const auto& [id, restored_id] : restored_ids_)
      for (const Index* index : {&store_.indexes.services_by_secret, &store_.indexes.services_by_config})
        users.insert((*index)(id).begin(), (*index)(id).end());
    for (const std::string& id : users) {
      Service service = *store_.service(id);
      if (stack_of(service.spec.labels) == stack) continue;
      ServiceSpec spec = service.spec;
      for (auto* references : {&spec.task.container.secrets, &spec.task.container.configs})
        for (NamedReference& reference : *references)
          if (restored_ids_.contains(reference.id)) reference.id = restored_ids_.at(reference.id);
      if (is_job(spec.mode))
        service.spec = std::move(spec);  // takes effect in its next run
      else
        change_spec(service, std::move(spec), SpecChange::kRollback, context_.now);
      command_.put(Kind::kService, service, service.meta.version);
    }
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
    TRYV(control::add_volume_rollbacks(store_, rollbacks, writes));
    command_.changes.insert(command_.changes.end(), writes.changes.begin(), writes.changes.end());
    return {};
  }

  Result<> check_dependencies(const ServiceSpec& spec) const {
    for (const NetworkAttachment& network : spec.task.networks)
      if (!is_predefined_network(network.target) && !find_network(store_, network.target))
        return fail(Code::kConflict,
                    "its network " + network.target +
                        " was removed: create it again, or deploy the Compose file of that revision");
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
    TRYV(control::validate_service(context_, spec, current));

    Service service = current ? *current : Service();
    if (current) {
      change_spec(service, std::move(spec), SpecChange::kRollback, context_.now);
    } else {
      service.meta.id = context_.entropy.swarm_id();
      set_initial_spec(service, std::move(spec), context_.now);
    }
    service.registry_auth = recorded.registry_auth;
    // An earlier migration must not run on later data.
    if (is_job(service.spec.mode) || is_one_time_command(history_, recorded)) withhold_run(service);

    // The allocator has not yet released the ports of the current spec.
    Service allocated = service;
    allocated.ports.clear();
    TRY(Command step, control::with_http_network(
                          context_, control::creation(context_, Kind::kService, std::move(allocated))));
    TRYV(trial_.apply(trial_.index + 1, step));
    command_.changes.insert(command_.changes.end(), step.changes.begin() + 1, step.changes.end());
    add_service(std::move(service), current ? current->meta.version : 0);
    return {};
  }

  // The store and the leader check a change with a base version against the state before the whole command.
  // One that conflicts only with that state is written without, and the command then requires that state.
  void add_service(Service service, uint64_t base_version) {
    const bool has_conflict =
        !control::check_service_routes(store_, service.spec, store_.service(service.meta.id));
    command_.put(Kind::kService, std::move(service), base_version);
    if (!has_conflict && check_change(store_, command_.changes.back())) return;
    command_.changes.back().base_version.reset();
    command_.base_index = store_.index;
  }

  const Store& store_;
  const StackHistory history_;
  Store trial_;
  const Context context_;  // of `trial_`
  std::set<std::pair<Kind, std::string>> restored_names_;
  std::map<std::string, std::string> restored_ids_;  // by the ID of the version that was current
  Command command_;
};

}  // namespace

RestoreTarget make_restore_target(const StackHistory& history, uint64_t revision) {
  RestoreTarget target{revision};
  for (const auto& [name, recorded] : history.specs_of(revision)) target.specs[name] = *recorded;
  return target;
}

Result<Command> restore_stack(const Context& context, const std::string& stack, const RestoreTarget& target) {
  return StackRestorer(context, stack).run(target);
}

std::vector<std::string> find_unpinned_image_warnings(const Command& restore) {
  std::vector<std::string> warnings;
  for (const Change& change : restore.changes) {
    if (change.kind != Kind::kService || !change.object) continue;
    const ServiceSpec& spec = std::get<Service>(*change.object).spec;
    if (!spec.task.container.image.contains("sha256:"))
      warnings.push_back(fmt::format(
          "service {} has no pinned image, so it runs what {} names now, which may be a later build",
          spec.name, spec.task.container.image));
  }
  return warnings;
}

}  // namespace panal::stacks
