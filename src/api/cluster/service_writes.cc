#include "api/cluster/service_writes.h"

#include <fmt/format.h>

#include "access/service_policy.h"
#include "agent/volumes/operations.h"
#include "api/cluster/edited_volumes.h"
#include "api/cluster/service_digest.h"
#include "api/cluster/service_image.h"
#include "api/cluster/spec_view.h"
#include "base/text.h"
#include "engine/containers/port_owner.h"
#include "engine/containers/random_name.h"
#include "image/registry_auth.h"
#include "model/loopback_ports.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/service_validation.h"
#include "swarm/control/service_volumes.h"
#include "swarm/http_ingress/route.h"
#include "swarm/scheduler/volume_affinity.h"
#include "swarm/scheduler/volume_warnings.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/rehearsal.h"
#include "swarm/volumes/mounts.h"

namespace panal {

Result<std::string> normalize_registry_auth(const std::string& encoded) {
  TRY(const RegistryAuth auth, parse_registry_auth(encoded));
  return auth.empty() ? std::string() : encoded;
}

// dockerd resolves the digest only for clients before API 1.30. Newer clients do it themselves.
static bool daemon_resolves_digest(const SwarmWriter& writer) { return writer.api_minor_version() < 30; }

// Warns of the service's ingress ports that a process or a container already uses on this node.
static std::vector<std::string> port_warnings(ApiDeps& deps, const Store& store, const ServiceSpec& spec) {
  const MeshPorts::FindContainer find_owner = port_owner_finder(deps.containers.records());
  // A project's deployment stops the container that a service replaces.
  const auto history = store.stacks.find(stack_of(spec.labels));
  const auto is_replaced = [&](const MeshPorts::Key& key) {
    if (history == store.stacks.end() || !history->second.home) return false;
    const auto owner = deps.containers.records().find(find_owner(key));
    if (!owner) return false;
    const auto& labels = (*owner)->record.config.labels;
    const auto project = labels.find("com.docker.compose.project");
    return project != labels.end() && project->second == history->first;
  };
  std::set<MeshPorts::Key> ports;
  for (const auto& port : spec.ports)
    if (port.mode == PublishMode::kIngress && port.published != 0)
      ports.emplace(port.protocol, port.published);
  std::erase_if(ports, is_replaced);
  return deps.networks.mesh_ports().warnings_for(ports, spec.name, find_owner);
}

// Warns if an update opens a loopback port, as `docker stack deploy` does, which drops host addresses.
static std::string opened_port_warning(const ServiceSpec& before, const ServiceSpec& after) {
  std::set<std::pair<std::string, uint32_t>> private_targets;
  for (const PortConfig& port : before.ports)
    if (is_loopback_port(port)) private_targets.emplace(port.protocol, port.target);
  for (const PortConfig& port : before.ports)
    if (!is_loopback_port(port)) private_targets.erase({port.protocol, port.target});
  std::vector<std::string> opened;
  for (const PortConfig& port : after.ports)
    if (!is_loopback_port(port) && private_targets.erase({port.protocol, port.target}) > 0)
      opened.push_back(fmt::format("{}/{}", port.target, port.protocol));
  if (opened.empty()) return "";
  return fmt::format("this update publishes loopback ports of {} on all addresses: {}", after.name,
                     join(opened, ", "));
}

static std::vector<std::string> spec_warnings(ApiDeps& deps, const Store& store, const ServiceSpec& spec) {
  std::vector<std::string> warnings = control::ignored_options(spec);
  warnings.push_back(control::device_warning(store, spec));
  for (auto& warning : local_volume_warnings(store, spec)) warnings.push_back(std::move(warning));
  warnings.push_back(start_first_warning(store, spec, deps.volumes.all()));
  warnings.push_back(control::replica_warning(store, spec));
  for (auto& warning : port_warnings(deps, store, spec)) warnings.push_back(std::move(warning));
  return warnings;
}

// Validates the labels that define the service's HTTP ingress routes, and appends their warnings. It passes
// the image's only exposed port to the control API, which cannot read images.
static Result<> check_http_routes(ApiDeps& deps, const Store& store, const ServiceSpec& spec,
                                  const Service* current, std::vector<std::string>& warnings) {
  const auto image = deps.images.find_content(spec.task.container.image);
  const auto image_port = image ? std::optional(only_exposed_port((*image)->config)) : std::nullopt;
  TRY(const auto more, control::check_service_routes(store, spec, current, image_port));
  warnings.insert(warnings.end(), more.begin(), more.end());
  return {};
}

// Returns true if this node has a volume of this name that the swarm does not manage. The copy of a removed
// cluster volume, which the engine lists until the agent has deleted it, does not count.
static bool has_own_volume(const ApiDeps& deps, const Store& store, const std::string& name) {
  const auto volume = deps.volumes.find(name);
  if (!volume) return false;
  if ((*volume)->driver != kClusterVolumeDriver) return true;
  const auto copy = deps.volume_operations.local_status(name);
  return copy && !store.volume(copy->volume.meta.id);
}

// Keeps a service from starting on a new, empty cluster volume while this node has data under that name, such
// as from a Compose project that ran before the swarm. The store knows nothing of such volumes.
static Result<> check_volume_namesakes(const ApiDeps& deps, const Store& store, const ServiceSpec& spec) {
  for (const std::string& name : cluster_volume_names(store, spec.task))
    if (!store.volume_by_name(name) && has_own_volume(deps, store, name))
      return fail(Code::kConflict,
                  fmt::format("this node has a volume named {0} that is not a cluster volume: remove it, or "
                              "keep its data with: panal volume adopt {0}",
                              name));
  return {};
}

// Drops empty strings, which stand for "no warning".
static ServiceWrite write_result(std::string id, std::vector<std::string> warnings) {
  std::erase(warnings, "");
  return {std::move(id), std::move(warnings)};
}

Task<Result<ServiceWrite>> write_new_service(SwarmWriter& writer, std::string registry_auth, const Json& body,
                                             CompleteSpec complete) {
  ApiDeps& deps = writer.deps();
  CO_TRY(ServiceSpec spec, parse_service_spec(writer.context(), body));
  if (complete) complete(spec);
  const auto is_taken = [&](const std::string& name) {
    return !writer.store().indexes.services_by_name(name).empty();
  };
  if (spec.name.empty()) spec.name = random_name(deps.entropy, is_taken);
  writer.set_audited_object(spec.name);
  // This precedes the validation, whose errors could describe the objects of other stacks.
  CO_TRYV(access::admit_service(writer.rights(), spec, /*current=*/nullptr));
  CO_TRY(Service service, control::new_service(writer.context(), std::move(spec)));
  CO_TRY(service.registry_auth, normalize_registry_auth(registry_auth));

  std::vector<std::string> warnings = spec_warnings(deps, writer.store(), service.spec);
  CO_TRYV(check_http_routes(deps, writer.store(), service.spec, /*current=*/nullptr, warnings));
  CO_TRYV(check_volume_namesakes(deps, writer.store(), service.spec));
  if (const auto first_run = next_job_run(service))
    warnings.push_back(is_rehearsal(writer.store())
                           ? "the rehearsal of a restore runs no scheduled jobs"
                           : "the job runs for the first time at " + rfc3339(*first_run));
  const DigestRequest digest{nullptr, service.registry_auth, daemon_resolves_digest(writer)};
  CO_TRY(warnings.emplace_back(), co_await settle_digest(writer, digest, service.spec.task));
  const std::string& image = service.spec.task.container.image;
  // The client gets a warning if only a worker has the tag, since that worker then controls what runs.
  warnings.push_back(deps.swarm.images().warning_for(image));
  service.spec.task.placement.image_platforms =
      co_await find_image_platforms(deps, image, service.registry_auth);
  const auto edited = co_await edited_volume_warnings(writer, service.spec, /*service_id=*/"");
  warnings.insert(warnings.end(), edited.begin(), edited.end());

  CO_TRYV(co_await writer.propose(control::create_service, service));
  co_return write_result(service.meta.id, std::move(warnings));
}

Result<control::ServiceUpdate> parse_update_options(const HttpRequest& request) {
  control::ServiceUpdate update;
  TRY(update.version, parse_version_param(request, "service"));
  TRY(const bool is_rollback, parse_rollback_param(request));
  if (!is_rollback) update.spec.emplace();
  TRY(update.registry_auth, normalize_registry_auth(request.header("x-registry-auth")));
  const std::string auth_from = request.param("registryAuthFrom");
  update.uses_previous_auth = auth_from == "previous-spec";
  if (!auth_from.empty() && auth_from != "spec" && !update.uses_previous_auth)
    return fail(Code::kInvalid, "unsupported registryAuthFrom value");
  return update;
}

// Like parse_service_spec(), but in the notation of the stored spec, so that the two can be compared.
static Result<ServiceSpec> parse_updated_spec(const control::Context& context, const Json& request,
                                              const Service& current) {
  TRY(ServiceSpec spec, parse_service_spec(context, request));
  // Older releases stored the default by name. A different notation must not replace the tasks.
  std::string& isolation = spec.task.container.isolation;
  if (isolation.empty() && current.spec.task.container.isolation == "default") isolation = "default";
  return spec;
}

static void drop_foreign_credentials(const access::Rights& rights, const Service& current,
                                     control::ServiceUpdate& update) {
  const TaskSpec& next = update.spec->task;
  const bool may_reuse = access::may_reuse_credentials(rights, current.spec.task, next) &&
                         (!update.uses_previous_auth || !current.previous ||
                          access::may_reuse_credentials(rights, current.previous->task, next));
  // An empty header would keep the stored credentials.
  if (!may_reuse && update.registry_auth.empty()) update.registry_auth = base64_encode("{}");
}

Task<Result<ServiceWrite>> write_service_update(SwarmWriter& writer, std::string name,
                                                control::ServiceUpdate update, const Json& body,
                                                CompleteSpec complete) {
  ApiDeps& deps = writer.deps();
  CO_TRY(const Service* found, writer.find_service(name));
  // The service is copied, because the store can change while this handler is suspended.
  const Service before = *found;
  writer.set_audited_object(before.spec.name);

  std::vector<std::string> warnings;
  // A rollback has no spec.
  if (update.spec) {
    CO_TRY(update.spec, parse_updated_spec(writer.context(), body, before));
    if (complete) complete(*update.spec);
    CO_TRYV(access::admit_service(writer.rights(), *update.spec, &before));
    // A denial must name a network as the user wrote it, so this follows the admission.
    update.spec = control::with_network_ids(writer.store(), std::move(*update.spec));
    drop_foreign_credentials(writer.rights(), before, update);
    warnings = spec_warnings(deps, writer.store(), *update.spec);
    CO_TRYV(check_http_routes(deps, writer.store(), *update.spec, &before, warnings));
    CO_TRYV(check_volume_namesakes(deps, writer.store(), *update.spec));
    const std::string& auth = update.registry_auth.empty() ? before.registry_auth : update.registry_auth;
    const DigestRequest digest{&before, auth, daemon_resolves_digest(writer)};
    CO_TRY(warnings.emplace_back(), co_await settle_digest(writer, digest, update.spec->task));
    // This adds the image's platforms. If the update starts new tasks and keeps the image, it also follows a
    // tag that has moved since it was pinned.
    update.spec->task = co_await with_current_image(deps, before, *update.spec, auth);
    const auto edited = co_await edited_volume_warnings(writer, *update.spec, before.meta.id);
    warnings.insert(warnings.end(), edited.begin(), edited.end());
  } else {
    CO_TRYV(co_await check_rollback_image(deps, writer.store(), before));
  }

  CO_TRY(const Command command, co_await writer.propose(control::update_service, before.meta.id, update));
  // After a rollback, only the command shows which image the service runs.
  const Service& written = std::get<Service>(*command.changes.front().object);
  warnings.push_back(deps.swarm.images().warning_for(written.spec.task.container.image));
  warnings.push_back(opened_port_warning(before.spec, written.spec));
  co_return write_result(before.meta.id, std::move(warnings));
}

}  // namespace panal
