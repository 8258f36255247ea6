// GET /panal/images, /panal/volumes: what the nodes have, and which of them. A node that does not answer in
// time has no part in it.
#include <set>

#include "api/ui/node_query.h"
#include "api/ui/routes.h"
#include "base/json.h"
#include "node/swarm_node.h"

namespace panal {

static JsonArray texts(const std::set<std::string>& from) {
  JsonArray out;
  for (const auto& text : from) out.push_back(Json(text));
  return out;
}

/// Services by the image that their tasks run: as its name, and as the digest that the name is pinned to.
static std::multimap<std::string, std::string> services_by_image(ApiParts& p) {
  std::multimap<std::string, std::string> out;
  const ManagerPtr manager = p.swarm->manager();
  if (!manager) return out;
  for (const auto& [id, service] : manager->store().services) {
    const std::string& image = service.spec.task.container.image;
    const size_t digest = image.find('@');
    out.emplace(image.substr(0, digest), id);
    if (digest != std::string::npos) out.emplace(image.substr(digest + 1), id);
  }
  return out;
}

/// An image has one id everywhere, but each node may call it otherwise.
static Task<Result<>> images(Api& api, Call& call) {
  const auto looks = co_await look_at_nodes(api.parts(), wish_of_all(api.parts(), {.images = true}));
  struct Held {
    HeldImage image;
    std::set<std::string> names, nodes, services;
  };
  std::map<std::string, Held> by_id;
  const auto services = services_by_image(api.parts());
  for (const auto& [node_id, look] : looks)
    for (const HeldImage& image : look.images) {
      Held& held = by_id[image.id];
      held.image = image;
      held.names.insert(image.names.begin(), image.names.end());
      held.nodes.insert(node_id);
      std::vector<std::string> called = image.names;
      called.insert(called.end(), image.digests.begin(), image.digests.end());
      for (const auto& name : called) {
        const auto [begin, end] = services.equal_range(name);
        for (auto it = begin; it != end; ++it) held.services.insert(it->second);
      }
    }
  JsonArray rows;
  for (const auto& [id, held] : by_id)
    rows.push_back(JsonObject{{"id", id},
                              {"tags", texts(held.names)},
                              {"size", held.image.size_bytes},
                              {"created", held.image.created},
                              {"nodes", texts(held.nodes)},
                              {"services", texts(held.services)}});
  co_await call.http.reply(200, dump(rows));
  co_return Result<>{};
}

static Task<Result<>> volumes(Api& api, Call& call) {
  const auto looks = co_await look_at_nodes(api.parts(), wish_of_all(api.parts(), {.volumes = true}));
  JsonArray rows;
  for (const auto& [node_id, look] : looks)
    for (const HeldVolume& volume : look.volumes)
      rows.push_back(JsonObject{{"name", volume.name}, {"driver", volume.driver}, {"node", node_id}});
  co_await call.http.reply(200, dump(rows));
  co_return Result<>{};
}

void add_holding_routes(Api& api) {
  api.route("GET", "/panal/images", [&api](Call& c) { return images(api, c); });
  api.route("GET", "/panal/volumes", [&api](Call& c) { return volumes(api, c); });
}

}  // namespace panal
