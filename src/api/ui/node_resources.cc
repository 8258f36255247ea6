// Handles GET /panal/images and /panal/volumes, which list the images and volumes of all nodes. A node that
// does not respond in time is left out.
#include <set>

#include "api/ui/node_query.h"
#include "base/json.h"
#include "node/swarm_node.h"

namespace panal {

// Indexes the service IDs by image name, and by the digest that the name is pinned to.
static std::multimap<std::string, std::string> services_by_image(ApiDeps& deps) {
  std::multimap<std::string, std::string> out;
  const ManagerPtr manager = deps.swarm.manager();
  if (!manager) return out;
  for (const auto& [id, service] : manager->store().services) {
    const std::string& image = service.spec.task.container.image;
    const size_t digest = image.find('@');
    out.emplace(image.substr(0, digest), id);
    if (digest != std::string::npos) out.emplace(image.substr(digest + 1), id);
  }
  return out;
}

// Responds with one row for each image ID, which lists its tags, the nodes that have it and the services that
// use it. An image has the same ID on every node, but its tags may differ.
static Task<Result<>> handle_images(ApiDeps& deps, Call& call) {
  const auto responses = co_await query_nodes(deps, query_for_all_nodes(deps, {.images = true}));
  struct ImageRow {
    NodeImage image;
    std::set<std::string> names, nodes, services;
  };
  std::map<std::string, ImageRow> by_id;
  const auto services = services_by_image(deps);
  for (const auto& [node_id, response] : responses)
    for (const NodeImage& image : response.images) {
      ImageRow& row = by_id[image.id];
      row.image = image;
      row.names.insert(image.names.begin(), image.names.end());
      row.nodes.insert(node_id);
      std::vector<std::string> references = image.names;
      references.insert(references.end(), image.digests.begin(), image.digests.end());
      for (const auto& name : references) {
        const auto [begin, end] = services.equal_range(name);
        for (auto it = begin; it != end; ++it) row.services.insert(it->second);
      }
    }
  JsonArray rows;
  for (const auto& [id, row] : by_id)
    rows.push_back(JsonObject{{"id", id},
                              {"tags", json_array(row.names)},
                              {"size", row.image.size_bytes},
                              {"created", row.image.created},
                              {"nodes", json_array(row.nodes)},
                              {"services", json_array(row.services)}});
  co_return co_await call.reply_json(200, rows);
}

// Indexes the service IDs by the names of the volumes that their specs mount, whether or not they have tasks.
static std::map<std::string, std::set<std::string>> services_by_volume(ApiDeps& deps) {
  std::map<std::string, std::set<std::string>> out;
  const ManagerPtr manager = deps.swarm.manager();
  if (!manager) return out;
  for (const auto& [id, service] : manager->store().services)
    for (const Mount& mount : service.spec.task.container.mounts)
      if (mount.type == "volume") out[mount.source].insert(id);
  return out;
}

static Task<Result<>> handle_volumes(ApiDeps& deps, Call& call) {
  const auto responses = co_await query_nodes(deps, query_for_all_nodes(deps, {.volumes = true}));
  auto services = services_by_volume(deps);
  JsonArray rows;
  for (const auto& [node_id, response] : responses)
    for (const NodeVolume& volume : response.volumes)
      rows.push_back(JsonObject{{"name", volume.name},
                                {"driver", volume.driver},
                                {"node", node_id},
                                {"services", json_array(services[volume.name])}});
  co_return co_await call.reply_json(200, rows);
}

void add_node_resource_routes(Api& api) {
  serve_node_queries(api.deps());
  api.route("GET", "/panal/images", Access::kOverview, handle_images);
  api.route("GET", "/panal/volumes", Access::kOverview, handle_volumes);
}

}  // namespace panal
