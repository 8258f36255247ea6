#include "access/command_policy.h"

#include <fmt/core.h>

#include <algorithm>

#include "access/deployment_policy.h"
#include "access/object_policy.h"
#include "access/service_policy.h"
#include "base/path.h"
#include "model/bind_grant.h"
#include "store/rules.h"
#include "swarm/control/lookup.h"
#include "swarm/http_ingress/sources.h"

namespace panal::access {

// Returns an object of the stack whose name starts with `prefix`, or an empty string.
static std::string find_object_with_prefix(const Store& store, const std::string& stack,
                                           const std::string& prefix) {
  const auto matches = [&](const Labels& labels, const std::string& name) {
    return name.starts_with(prefix) && stack_of(labels) == stack;
  };
  for (const std::string& id : store.indexes.services_by_stack(stack)) {
    const ServiceSpec& spec = store.service(id)->spec;
    for (const Mount& mount : spec.task.container.mounts)
      if (mount.type == "volume" && mount.source.starts_with(prefix)) return "volume " + mount.source;
  }
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (const auto& [id, object] : control::secret_table(store, kind))
      if (matches(object.labels, object.name)) return fmt::format("{} {}", name_of(kind), object.name);
  for (const auto& [id, network] : store.networks)
    if (matches(network.network.labels, network.network.name)) return "network " + network.network.name;
  for (const auto& [id, volume] : store.volumes)
    if (!volume.is_removed && matches(volume.labels, volume.name)) return "volume " + volume.name;
  return "";
}

// A user of "shop" may have created "shop_admin_db" before there was a stack "shop_admin", which must then
// not use it.
static Result<> check_new_stack(const Store& store, const UserDocument& users, const std::string& stack) {
  if (stack.empty() || !store.indexes.services_by_stack(stack).empty()) return {};
  for (const auto& [name, user] : users.users)
    for (const std::string& other : user.grants.stacks) {
      if (user.role != UserRole::kDeploy || !stack.starts_with(other + "_") ||
          user.grants.stacks.contains(stack))
        continue;
      if (const std::string object = find_object_with_prefix(store, other, stack + "_"); !object.empty())
        return fail(Code::kConflict,
                    fmt::format("the stack {} would share names with the stack {} of user {}, "
                                "which has the {}: choose another name for the stack",
                                stack, other, name, object));
    }
  return {};
}

namespace {

class CommandPolicy {
 public:
  CommandPolicy(const Rights& rights, Command& command)
      : rights_(rights), store_(rights.store()), command_(command) {}

  Result<> check() {
    if (rights_.user().role != UserRole::kDeploy)
      return rights_.deny_without_admin("a change with the role read");
    TRYV(check_deployment_changes(rights_, command_));
    for (Change& change : command_.changes) TRYV(check_change(change));
    return {};
  }

 private:
  Result<> check_change(Change& change) const {
    switch (change.kind) {
      case Kind::kService:
        return check_service_change(change);
      case Kind::kSecret:
      case Kind::kConfig:
        return check_secret_change(change);
      case Kind::kNetwork:
        return check_network_change(change);
      case Kind::kVolume:
        return check_volume_change(change);
      default:
        return rights_.deny_without_admin(fmt::format("a change of a {}", name_of(change.kind)));
    }
  }

  Result<> require_own(bool is_own, Kind kind) const {
    return is_own ? Result<>{}
                  : rights_.deny_without_admin(
                        fmt::format("a change that affects a {} of another stack", name_of(kind)));
  }

  // A new version of a secret or config exists only with this command, and check_secret_change() has decided
  // on it. The service is judged with the version that it had.
  void refer_to_stored_versions(ContainerSpec& container) const {
    for (const Kind kind : {Kind::kSecret, Kind::kConfig})
      for (NamedReference& reference : kind == Kind::kSecret ? container.secrets : container.configs) {
        const auto stored = control::find_secret(store_, kind, reference.name);
        const bool is_new = !control::secret_table(store_, kind).contains(reference.id) &&
                            std::ranges::count(command_.changes, reference.id, &Change::id) > 0;
        if (is_new && stored) reference.id = (*stored)->meta.id;
      }
  }

  Result<> check_service_change(Change& change) const {
    const Service* before = store_.service(change.id);
    TRYV(require_own(!before || rights_.sees(*before), Kind::kService));
    if (!change.object) return {};
    ServiceSpec& written = std::get<Service>(*change.object).spec;
    ServiceSpec spec = written;
    refer_to_stored_versions(spec.task.container);
    // With a new version, the spec only seems unchanged.
    TRYV(spec.task == written.task ? admit_service(rights_, spec, before)
                                   : check_service(rights_, spec, before));
    written.task.confinement = std::move(spec.task.confinement);
    return {};
  }

  Result<> check_secret_change(const Change& change) const {
    const auto& objects = control::secret_table(store_, change.kind);
    const SecretObject* before = objects.contains(change.id) ? &objects.at(change.id) : nullptr;
    TRYV(require_own(!before || rights_.sees(change.kind, *before), change.kind));
    if (!change.object) return {};
    const auto& after = std::get<SecretObject>(*change.object);
    // Routes refer to their passwords and certificates by name.
    if (change.kind == Kind::kSecret && (!before || before->name != after.name))
      for (const std::string& service : services_routing_with_secret(store_, after.name))
        TRYV(require_own(rights_.sees(**control::find_service(store_, service)), Kind::kService));
    if (!before || before->name != after.name) TRYV(check_content_control(rights_, change.kind, after.name));
    return check_secret(rights_, change.kind, before, after);
  }

  Result<> check_network_change(const Change& change) const {
    if (const ClusterNetwork* before = store_.network(change.id))
      return require_own(!change.object && spans_nodes(*before) && !before->network.ingress &&
                             rights_.sees(before->network.labels, before->network.name),
                         Kind::kNetwork);
    if (!change.object) return {};
    Network network = std::get<ClusterNetwork>(*change.object).network;
    if (network.name == kHttpIngressNetwork && command_.changes.size() > 1) return {};
    // The swarm has added these to the request, which the API has checked.
    network.pools.clear();
    network.vni = 0;
    return check_new_network(rights_, network);
  }

  Result<> check_volume_change(const Change& change) const {
    const ClusterVolume* before = store_.volume(change.id);
    TRYV(require_own(!before || rights_.sees(before->labels, before->name), Kind::kVolume));
    if (!change.object) return {};
    const auto& after = std::get<ClusterVolume>(*change.object);
    if (!before)
      return check_new_volume(rights_,
                              {after.name, kClusterVolumeDriver, after.driver_options, after.labels});
    TRYV(require_own(after.labels == before->labels, Kind::kVolume));
    return check_volume_update(rights_, *before, after);
  }

  const Rights& rights_;
  const Store& store_;
  Command& command_;
};

}  // namespace

bool confine_granted_binds(const UserDocument& users, TaskSpec& task) {
  bool is_changed = false;
  for (const Mount& mount : task.container.mounts)
    for (const auto& [name, user] : users.users)
      for (const std::string& text : user.grants.binds)
        if (const BindGrant grant = BindGrant::parse(text);
            mount.type == "bind" && grant.access == PathAccess::kWrite &&
            clean_absolute_path(mount.source).starts_with(grant.path + "/"))
          is_changed |= task.confinement.by_target.emplace(mount.target, grant.path).second;
  return is_changed;
}

Result<> authorize_command(const Store& store, const UserDocument& users, Command& command,
                           StandaloneLabels standalone, Timing timing) {
  for (Change& change : command.changes) {
    if (change.kind != Kind::kService || !change.object) continue;
    ServiceSpec& spec = std::get<Service>(*change.object).spec;
    const Service* before = store.service(change.id);
    if (before) inherit_confinement(before->spec.task, spec.task);
    confine_granted_binds(users, spec.task);
    TRYV(check_new_stack(store, users, stack_of(spec.labels)));
  }
  if (command.author.user.empty()) return {};
  const ApiUser* user = users.find(command.author.user);
  if (!user)
    return fail(Code::kUnauthorized, kAccessDenied, "the user " + command.author.user + " was removed");
  const Rights rights(user, users, &store, std::move(standalone));
  if (!rights.is_limited()) return {};
  TRYV(CommandPolicy(rights, command).check());
  return timing == Timing::kNow ? check_spares_admin_deployments(rights, command) : Result<>{};
}

}  // namespace panal::access
