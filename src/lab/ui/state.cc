#include "lab/ui/state.h"

#include <algorithm>

#include "base/json.h"
#include "sys/netlink/rtnl.h"

namespace panal {

static JsonObject node_row(const Lab& lab, const LabNode& node) {
  JsonObject row{{"name", node.name},
                 {"address", lab.address(node)},
                 {"manager", node.is_manager},
                 {"power", lab.is_running(node)},
                 {"network", !node.is_disconnected}};
  if (node.is_standalone) row["alone"] = true;
  if (node.is_unfinished) row["unfinished"] = true;
  return row;
}

static std::string_view lab_phase(const Lab& lab, const std::string& step, const LabActivity& activity) {
  if (step == "end" || activity.is_stopping) return "stopping";
  if (!step.empty() || activity.is_starting) return "starting";
  // After a reboot, the state directory remains but the namespaces do not.
  return lab.nodes().empty() || !is_namespace(lab.netns_path("switch")) ? "none" : "up";
}

std::string lab_state_line(const Lab& lab, const LabActivity& activity) {
  const std::string step = lab.current_step();
  const std::string_view state = lab_phase(lab, step, activity);
  JsonArray nodes;
  if (state != "none")
    for (const LabNode& node : lab.nodes()) nodes.emplace_back(node_row(lab, node));
  const std::string id = nodes.empty() ? "" : std::to_string(lab.nodes()[0].holder_start_time);
  JsonObject line{{"available", true},      {"id", id},     {"name", lab.name()},
                  {"state", state},         {"step", step}, {"nodes", std::move(nodes)},
                  {"error", activity.error}};
  if (!activity.image.empty())
    line["image"] = JsonObject{{"name", activity.image}, {"here", activity.is_image_loaded}};
  return dump(line) + "\n";
}

}  // namespace panal
