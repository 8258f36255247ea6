#include "cli/compose/operations/resources.h"

#include <algorithm>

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
                 " is deployed as a swarm stack. To update it, run 'panal stack deploy -c FILE " +
                 project.name + "', or this command with --swarm if you deployed it that way.";
    return fail(Code::kConflict, std::move(message));
  }
  if (label_value(existing.labels, label::kProject) != project.name)
    warn("a network with name " + name + " exists but was not created for project \"" + project.name +
         "\".\nSet `external: true` to use an existing network");
  const std::string hash = label_value(existing.labels, label::kConfigHash);
  // A network without a config hash cannot be compared, so it is kept.
  return !hash.empty() && !is_current_network(project, network.key, hash, sha256_hex);
}

// `users` are the containers that use `resource`, which is a text such as "network shop_default".
Result<> check_users_may_stop(const std::string& resource, const std::vector<ProjectContainer>& users,
                              const ReplaceOptions& options) {
  for (const ProjectContainer& container : users) {
    if (container.is_active() && !options.containers.contains(container.id))
      return fail(Code::kConflict, "cannot replace " + resource +
                                       ", whose definition has changed: container " + container.name +
                                       " uses it and is not part of this command\nStop that container, or "
                                       "run 'panal compose up' for all services that use it.");
  }
  return {};
}

// Removes the network after stopping and disconnecting the selected containers that use it, and returns their
// services.
Result<std::set<std::string>> remove_network(const Context& ctx, const Project& project,
                                             const std::string& name, const ReplaceOptions& options) {
  TRY(std::vector<ProjectContainer> users, list_project_containers(ctx, project.name));
  std::erase_if(users, [&](const ProjectContainer& container) {
    return std::ranges::count(container.networks, name) == 0;
  });
  TRYV(check_users_may_stop("network " + name, users, options));
  std::erase_if(users, [&](const ProjectContainer& container) {
    return container.is_one_off || !options.containers.contains(container.id);
  });
  TRYV(stop_dependents_first(ctx, project, users, options.stop));
  std::set<std::string> disconnected;
  for (const ProjectContainer& container : users) {
    TRYV(ctx.client.networks().disconnect(name, container.id, /*force=*/true));
    disconnected.insert(container.service);
  }
  ctx.report("Network", name, "Removing");
  TRYV(ignore_not_found(ctx.client.networks().remove(name)));
  ctx.report("Network", name, "Removed");
  return disconnected;
}

// Whether the volume is outdated and `options` allows recreating it. It warns if the volume is kept although
// it belongs to another project or is outdated.
bool should_recreate_volume(const Project& project, const client::VolumeSummary& existing,
                            const JsonObject& request, const ReplaceOptions& options) {
  if (const std::string owner = label_value(existing.labels, label::kProject); owner != project.name) {
    warn("volume \"" + existing.name + "\" already exists but was " +
         (owner.empty() ? "not created by Docker Compose" : "created for project \"" + owner + "\"") +
         ". Use `external: true` to use an existing volume");
    return false;
  }
  const std::string hash = label_value(existing.labels, label::kConfigHash);
  // A volume without a config hash cannot be compared, so it is kept.
  if (hash.empty() || hash == string_at(request.at("Labels"), {label::kConfigHash})) return false;
  if (options.deletes_data) return true;
  warn("volume \"" + existing.name +
       "\" does not match its configuration in the Compose file and was left unchanged. Pass --yes to "
       "recreate it, which deletes its data");
  return false;
}

}  // namespace

Result<EnsuredNetwork> ensure_network(const Context& ctx, const Project& project, const YamlEntry& network,
                                      const ReplaceOptions& options) {
  const std::string name = network.value.text_of("name");
  const auto existing = ctx.client.networks().inspect(name);
  if (!existing && existing.error().code != Code::kNotFound) return fail(existing.error());
  EnsuredNetwork out{.name = existing ? existing->name : name};
  if (is_enabled(network.value, "external")) {
    // On a worker, a missing network may be an overlay network that the node has not received yet.
    if (existing || is_swarm_worker(ctx)) return out;
    return fail(Code::kNotFound, "network " + name + " declared as external, but could not be found");
  }
  if (existing) {
    TRY(const bool is_outdated, is_network_outdated(project, network, *existing));
    if (!is_outdated) return out;
    TRY(out.disconnected, remove_network(ctx, project, name, options));
  }
  ctx.report("Network", name, "Creating");
  TRY(const client::WriteResult created,
      ctx.client.networks().create(make_network_request(project, network.key, sha256_hex)));
  for (const std::string& warning : created.warnings) warn(warning);
  ctx.report("Network", name, "Created");
  return out;
}

Result<> ensure_volume(const Context& ctx, const Project& project, const YamlEntry& volume,
                       const ReplaceOptions& options) {
  const std::string name = volume.value.text_of("name");
  const auto existing = ctx.client.volumes().inspect(name);
  if (!existing && existing.error().code != Code::kNotFound) return fail(existing.error());
  if (is_enabled(volume.value, "external")) {
    if (existing) return {};
    return fail(Code::kNotFound, "external volume \"" + name + "\" not found");
  }
  const JsonObject request = make_volume_request(project, volume.key, sha256_hex);
  if (existing) {
    if (!should_recreate_volume(project, *existing, request, options)) return {};
    // The daemon does not remove a volume that a container refers to, even a stopped one.
    TRY(const std::vector<ProjectContainer> containers, list_project_containers(ctx, project.name, name));
    TRYV(check_users_may_stop("volume " + name, containers, options));
    TRYV(stop_dependents_first(ctx, project, containers, options.stop));
    TRYV(remove_containers(ctx, containers));
    ctx.report("Volume", name, "Removing");
    TRYV(ignore_not_found(ctx.client.volumes().remove(name)));
    ctx.report("Volume", name, "Removed");
  }
  ctx.report("Volume", name, "Creating");
  TRYV(ctx.client.volumes().create(request));
  ctx.report("Volume", name, "Created");
  return {};
}

}  // namespace panal::compose
