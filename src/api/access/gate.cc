#include "api/access/gate.h"

#include "access/service_policy.h"
#include "agent/http_ingress/container_routes.h"
#include "agent/task_container.h"
#include "api/access/user_directory.h"
#include "api/task_proxy.h"
#include "image/reference.h"
#include "node/swarm_node.h"
#include "swarm/control/lookup.h"

namespace panal {

using access::Rights;

Rights rights_of(ApiDeps& deps, const ApiUser* user) {
  static const UserDocument kNoUsers;
  const ManagerPtr manager = user ? deps.swarm.manager() : nullptr;
  return {user, user ? deps.users->current() : kNoUsers, manager ? &manager->store() : nullptr,
          standalone_labels_of(deps)};
}

access::StandaloneLabels standalone_labels_of(ApiDeps& deps) {
  return [&deps] {
    const ManagerPtr manager = deps.swarm.manager();
    const IngressSettings settings = manager ? manager->store().cluster.ingress : IngressSettings{};
    std::vector<Labels> labels;
    for (const auto& [id, live] : deps.containers.all())
      if (!live->record.managed_by_swarm)
        labels.push_back(labels_with_default_rule(deps.networks, live->record, settings));
    return labels;
  };
}

bool must_redact(const ApiUser* user, Permission permission) {
  return user && (user->role == UserRole::kRead ||
                  (user->role == UserRole::kDeploy && permission.access == Access::kShared));
}

static Result<> check_role(const Rights& rights, const Call& call, Access access) {
  const std::string route = "the request " + call.request().method + " " + call.request().path;
  const bool can_deploy = rights.user().role == UserRole::kDeploy;
  if (access <= Access::kRead || (access == Access::kOverview && rights.sees_all_stacks())) return {};
  if (access == Access::kLogs)
    return rights.sees_all_stacks() ? rights.deny("logs are limited to users that are created with --stack")
                                    : Result<>{};
  if (access == Access::kAdmin) return rights.deny_without_admin(route);
  if (can_deploy && access != Access::kOverview) return {};
  return rights.deny(
      route + " needs " +
      (access == Access::kOverview ? "the role read without --stack, or the role admin" : "the role deploy"));
}

// ---- Subjects

static std::unexpected<Error> hidden(std::string_view kind, const std::string& name) {
  return fail(Code::kNotFound, std::string(kind) + " " + name + " not found");
}

static Result<std::string> admit_secret(const Rights& rights, const Call& call, Kind kind) {
  const auto object = control::find_secret(rights.store(), kind, call.arg());
  if (object && rights.sees(kind, **object)) return (*object)->meta.id;
  // `stack rm` may name a version that has just gone with its object. The policy decides on any removal.
  if (!object && object.error().code == Code::kNotFound && call.request().method == "DELETE")
    return call.arg();
  return hidden(name_of(kind), call.arg());
}

static Result<std::string> admit_network(const Rights& rights, const std::string& name) {
  if (is_predefined_network(name)) return name;
  std::vector<std::string> by_prefix;
  for (const auto& [id, stored] : rights.store().networks) {
    if (!rights.sees(stored)) continue;
    if (id == name || stored.network.name == name) return id;
    if (id.starts_with(name)) by_prefix.push_back(id);
  }
  return by_prefix.size() == 1 ? Result<std::string>(by_prefix.front()) : hidden("network", name);
}

// A local volume and a cluster volume may have the same name, and the user must see both.
static Result<std::string> admit_volume(ApiDeps& deps, const Rights& rights, const std::string& name,
                                        Access access) {
  const Volume* local = deps.volumes.find(name).value_or(nullptr);
  const ClusterVolume* cluster = rights.store().volume_by_name(name);
  if (local && cluster && local->driver == kClusterVolumeDriver) local = nullptr;
  if ((!local && !cluster) || (local && !rights.sees(local->labels, name)) ||
      (cluster && !rights.sees(cluster->labels, name)))
    return fail(Code::kNotFound, "get " + name + ": no such volume");
  if (access != Access::kControl) return name;
  if (local && (local->driver != "local" || !local->options.empty()))
    return rights.deny_without_admin("the volume " + name + " has a driver or driver_opts");
  TRYV(access::check_volume_control(rights, name));
  return name;
}

bool sees_container(const Rights& rights, const Container& container) {
  if (rights.sees_all_stacks()) return true;
  const ClusterTask* task = rights.store().task(task_id_of(container));
  return task && rights.sees(*task);
}

static Result<std::string> admit_container(ApiDeps& deps, const Rights& rights, const std::string& name,
                                           Access access) {
  const auto local = deps.containers.find(name);
  const ClusterTask* task = local && sees_container(rights, (*local)->record)
                                ? rights.store().task(task_id_of((*local)->record))
                                : find_task_by_container(rights.store(), name);
  if (!task || !rights.sees(*task) || task->status.container_id.empty())
    return fail(Code::kNotFound, "No such container: " + name);
  if (access == Access::kControl) TRYV(access::check_task_control(rights, *task));
  // A node reports the ID, and must not be able to name one of this node's containers.
  const auto reported = deps.containers.find(task->status.container_id);
  if (reported && task_id_of((*reported)->record) != task->meta.id)
    return fail(Code::kNotFound, "No such container: " + name);
  return task->status.container_id;
}

// Returns the argument for the handler.
static Result<std::string> admit_subject(ApiDeps& deps, const Rights& rights, const Call& call,
                                         Permission permission) {
  const std::string& name = call.arg();
  switch (permission.subject) {
    case Subject::kService:
      if (const auto found = rights.find_service(rights.store(), name)) return (*found)->meta.id;
      return hidden("service", name);
    case Subject::kTask:
      if (const auto found = control::find_task(rights.store(), name); found && rights.sees(**found))
        return (*found)->meta.id;
      return hidden("task", name);
    case Subject::kSecret:
      return admit_secret(rights, call, Kind::kSecret);
    case Subject::kConfig:
      return admit_secret(rights, call, Kind::kConfig);
    case Subject::kNetwork:
      return admit_network(rights, name);
    case Subject::kVolume:
      return admit_volume(deps, rights, name, permission.access);
    case Subject::kContainer:
      return admit_container(deps, rights, name, permission.access);
    case Subject::kImage:
      TRYV(check_image_name(deps, call.user, name));
      return name;
    case Subject::kStack:
      return rights.owns(name) ? Result<std::string>(name) : rights.deny("the stack " + name, "stack", name);
    case Subject::kExec:  // See admit_on_node().
    case Subject::kNone:
      return name;
  }
  return hidden("object", name);
}

// Whether a client with full access would find the object that the user has not found.
static bool is_hidden(ApiDeps& deps, const Rights& rights, const Call& call, Permission permission) {
  if (permission.subject == Subject::kContainer && deps.containers.find(call.arg())) return true;
  permission.access = Access::kRead;
  return admit_subject(deps, {nullptr, rights.users(), &rights.store()}, call, permission).has_value();
}

Result<> admit_request(ApiDeps& deps, Call& call, Permission permission) {
  const Rights rights = rights_of(deps, call.user);
  if (!rights.is_limited()) return {};
  TRYV(check_role(rights, call, permission.access));
  if (rights.sees_all_stacks() || permission.subject == Subject::kNone) return {};
  auto subject = admit_subject(deps, rights, call, permission);
  if (!subject && subject.error().code == Code::kNotFound && is_hidden(deps, rights, call, permission))
    return fail(with_reason(access::kAccessDenied, subject.error()));
  TRY(call.args.front(), std::move(subject));
  return {};
}

Result<> admit_on_node(ApiDeps& deps, const Call& call, Permission permission) {
  const Rights rights = rights_of(deps, call.user);
  if (!rights.is_limited()) return {};
  if (permission.subject == Subject::kExec) {
    const auto exec = deps.containers.execs().find(call.arg());
    const Error missing{Code::kNotFound, "No such exec instance: " + call.arg()};
    if (!exec) return fail(missing);
    if ((*exec)->creator != rights.user().name) return fail(with_reason(access::kAccessDenied, missing));
  }
  if (permission.subject != Subject::kContainer || permission.access != Access::kControl) return {};
  // An admin may have given the task a volume that leads to the host.
  TRY(const LivePtr live, deps.containers.find(call.arg()));
  for (const MountPoint& mount : live->record.mounts) {
    const Volume* volume = mount.type == "volume" ? deps.volumes.find(mount.name).value_or(nullptr) : nullptr;
    if (volume && volume->driver != kClusterVolumeDriver &&
        (volume->driver != "local" || !volume->options.empty()))
      return rights.deny_without_admin("the task mounts the volume " + mount.name +
                                       ", which has a driver or driver_opts");
  }
  return {};
}

// ---- Events and images

bool sees_event(const Rights& rights, const EngineEvent& event) {
  if (rights.sees_all_stacks() || event.type == "node") return true;
  const auto attribute = [&event](const std::string& key) {
    return event.attributes.contains(key) ? event.attributes.at(key) : "";
  };
  if (event.type == "container") {
    // The container's own stack label may be missing or come from its image.
    const ClusterTask* task = rights.store().task(attribute(kTaskLabel));
    return task && rights.sees(*task) && attribute("name").ends_with("." + task->meta.id);
  }
  if (event.type == "image") return rights.owns(rights.stack_of_name(attribute("name"), "-_/"));
  if (event.scope != "swarm" || event.type == "volume") return false;
  if (!event.stack.empty() || event.type == "service") return rights.owns(event.stack);
  return rights.owns(rights.stack_of_name(attribute("name")));
}

Result<> check_image_name(ApiDeps& deps, const ApiUser* user, const std::string& reference) {
  const Rights rights = rights_of(deps, user);
  if (!rights.is_limited()) return {};
  TRYV(access::check_image_name(rights, reference));
  TRY(const ImageRef name, parse_reference(reference));
  for (const auto& [id, live] : deps.containers.all()) {
    const auto used = live->record.managed_by_swarm ? fail(Code::kNotFound, "")
                                                    : parse_tagged_reference(live->record.image_ref);
    if (used && used->familiar_name() == name.familiar_name() && (name.tag.empty() || used->tag == name.tag))
      return rights.deny_without_admin("a standalone container runs the image " + reference);
  }
  return {};
}

}  // namespace panal
