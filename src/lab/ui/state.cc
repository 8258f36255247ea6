#include "lab/ui/state.h"

#include <algorithm>

#include "base/json.h"
#include "lab/network.h"

namespace panal {

// Describes a node. "power" means that its daemon is running, "network" that `lab cut` has not disconnected
// it, and "alone" that it was added without joining the swarm.
static JsonObject node_row(const LabState& lab, const LabNode& node) {
  JsonObject row{{"name", node.name},         {"address", lab.address(node)},
                 {"site", node.site},         {"manager", node.is_manager},
                 {"power", is_running(node)}, {"network", !node.is_disconnected}};
  if (node.is_standalone) row["alone"] = true;
  if (node.is_unfinished) row["unfinished"] = true;
  return row;
}

static JsonObject site_row(const LabSite& site) {
  JsonObject row{{"name", site.name}, {"subnet", site_subnet(site)},          {"nat", nat_name(site.nat)},
                 {"mtu", site.mtu},   {"no-fragments", site.drops_fragments}, {"no-udp", site.drops_udp}};
  if (site.has_router()) row["address"] = router_public_address(site);
  return row;
}

// Returns "stopping", "starting", "up", or "none" if the lab does not exist.
static std::string_view lab_phase(const LabState& lab, const std::string& step, const LabActivity& activity) {
  // `step` is the progress of an `up` or `down` command in any process, where "end" is the removal of the
  // lab. `activity` covers a command from the web UI that has not published a step yet.
  if (step == "end" || activity.is_stopping) return "stopping";
  if (!step.empty() || activity.is_starting) return "starting";
  // After a reboot, the state directory remains but the namespaces do not.
  return lab.nodes().empty() || !has_switch(lab) ? "none" : "up";
}

std::string lab_state_line(const LabState& lab, const LabActivity& activity) {
  const std::string step = lab.current_step();
  const std::string_view state = lab_phase(lab, step, activity);
  JsonArray nodes;
  if (state != "none")
    for (const LabNode& node : lab.nodes()) nodes.emplace_back(node_row(lab, node));
  JsonArray sites;
  for (const LabSite& site : lab.sites()) sites.emplace_back(site_row(site));
  // The start time of the first node's init process distinguishes this lab from earlier ones of that name.
  const std::string id = nodes.empty() ? "" : std::to_string(lab.nodes()[0].init_start_time);
  JsonObject line{{"available", true},
                  {"id", id},
                  {"name", lab.name()},
                  {"state", state},
                  {"step", step},
                  {"nodes", std::move(nodes)},
                  {"sites", std::move(sites)},
                  {"error", activity.error}};
  if (!activity.image.empty())
    line["image"] = JsonObject{{"name", activity.image}, {"here", activity.is_image_loaded}};
  return dump(line) + "\n";
}

}  // namespace panal
