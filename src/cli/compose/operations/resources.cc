#include "cli/compose/operations/resources.h"

#include "cli/compose/operations/lifecycle.h"
#include "client/networks.h"
#include "client/swarm.h"
#include "client/volumes.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "model/stack.h"
#include "sys/tls/sha256_digest.h"

namespace panal::compose {

namespace {

// A worker does not know an overlay network until one of its containers attaches to it.
bool is_swarm_worker(const Context& ctx) {
  const auto node = ctx.client.swarm().local_node();
  return node && node->state == "active" && !node->is_manager;
}

// Whether the network's definition has changed since the existing network was created. Fails if that network
// was created for another key of the `networks` section.
Result<bool> is_network_outdated(const Project& project, const YamlEntry& network,
                                 const client::NetworkSummary& existing) {
  const std::string name = network.value.text_of("name");
  if (const std::string key = label_value(existing.labels, label::kNetwork); key != network.key) {
    std::string message = "network " + name + " was found but has incorrect label " + label::kNetwork +
                          " set to \"" + key + "\" (expected: \"" + network.key + "\")";
    if (label_value(existing.labels, kStackLabel) == project.name)
      message += "\n" + project.name +
                 " is deployed as a swarm stack. To update it, run 'panal compose up' with --swarm.";
    return fail(Code::kConflict, std::move(message));
  }
  if (label_value(existing.labels, label::kProject) != project.name)
    warn("a network with name " + name + " exists but was not created for project \"" + project.name +
         "\".\nSet `external: true` to use an existing network");
  const std::string hash = label_value(existing.labels, label::kConfigHash);
  // A network without a config hash cannot be compared, so it is kept.
  return !hash.empty() && !is_current_network(project, network.key, hash, sha256_hex);
}

// Removes the network after stopping and disconnecting the project's containers that use it, and returns
// their services.
Result<std::set<std::string>> remove_network(const Context& ctx, const Project& project,
                                             const YamlEntry& network, const client::StopOptions& stop) {
  const std::string name = network.value.text_of("name");
  std::set<std::string> disconnected;
  TRY(const std::vector<ProjectContainer> containers, list_project_containers(ctx, project.name));
  for (const ProjectContainer& container : containers) {
    const YamlNode* service = project.find_service(container.service);
    if (!service || !find_path(*service, {"networks", network.key})) continue;
    TRYV(stop_container(ctx, project, container, stop));
    TRYV(ctx.client.networks().disconnect(name, container.id, /*force=*/true));
    disconnected.insert(container.service);
  }
  TRYV(ignore_not_found(ctx.client.networks().remove(name)));
  ctx.report("Network", name, "Removed");
  return disconnected;
}

// Whether the volume is outdated and `outdated` allows recreating it. It warns if the volume is kept although
// it belongs to another project or is outdated.
bool should_recreate_volume(const Project& project, const client::VolumeSummary& existing,
                            const JsonObject& request, OutdatedVolume outdated) {
  if (const std::string owner = label_value(existing.labels, label::kProject); owner != project.name) {
    warn("volume \"" + existing.name + "\" already exists but was " +
         (owner.empty() ? "not created by Docker Compose" : "created for project \"" + owner + "\"") +
         ". Use `external: true` to use an existing volume");
    return false;
  }
  const std::string hash = label_value(existing.labels, label::kConfigHash);
  // A volume without a config hash cannot be compared, so it is kept.
  if (hash.empty() || hash == string_at(request.at("Labels"), {label::kConfigHash})) return false;
  if (outdated == OutdatedVolume::kRecreate) return true;
  warn("volume \"" + existing.name +
       "\" does not match its configuration in the Compose file and was left unchanged. Pass --yes to "
       "recreate it, which deletes its data");
  return false;
}

}  // namespace

Result<std::set<std::string>> ensure_network(const Context& ctx, const Project& project,
                                             const YamlEntry& network, const client::StopOptions& stop) {
  const std::string name = network.value.text_of("name");
  std::set<std::string> disconnected;
  const auto existing = ctx.client.networks().inspect(name);
  if (!existing && existing.error().code != Code::kNotFound) return fail(existing.error());
  if (is_enabled(network.value, "external")) {
    // On a worker, a missing network may be an overlay network that the node has not received yet.
    if (existing || is_swarm_worker(ctx)) return disconnected;
    return fail(Code::kNotFound, "network " + name + " declared as external, but could not be found");
  }
  if (existing) {
    TRY(const bool is_outdated, is_network_outdated(project, network, *existing));
    if (!is_outdated) return disconnected;
    TRY(disconnected, remove_network(ctx, project, network, stop));
  }
  TRYV(ctx.client.networks().create(make_network_request(project, network.key, sha256_hex)));
  ctx.report("Network", name, "Created");
  return disconnected;
}

Result<> ensure_volume(const Context& ctx, const Project& project, const YamlEntry& volume,
                       OutdatedVolume outdated, const client::StopOptions& stop) {
  const std::string name = volume.value.text_of("name");
  const auto existing = ctx.client.volumes().inspect(name);
  if (!existing && existing.error().code != Code::kNotFound) return fail(existing.error());
  if (is_enabled(volume.value, "external")) {
    if (existing) return {};
    return fail(Code::kNotFound, "external volume \"" + name + "\" not found");
  }
  const JsonObject request = make_volume_request(project, volume.key, sha256_hex);
  if (existing) {
    if (!should_recreate_volume(project, *existing, request, outdated)) return {};
    // The daemon does not remove a volume that a container refers to, even a stopped one.
    TRY(const std::vector<ProjectContainer> containers, list_project_containers(ctx, project.name, name));
    TRYV(stop_dependents_first(ctx, project, containers, stop));
    TRYV(remove_containers(ctx, containers));
    TRYV(ignore_not_found(ctx.client.volumes().remove(name)));
  }
  TRYV(ctx.client.volumes().create(request));
  ctx.report("Volume", name, "Created");
  return {};
}

}  // namespace panal::compose
