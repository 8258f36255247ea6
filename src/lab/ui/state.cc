#include "lab/ui/state.h"

#include <algorithm>

#include "base/json.h"
#include "sys/netlink/rtnl.h"

namespace panal {

static JsonObject row_of(const Lab& lab, const LabNode& n) {
  JsonObject row{{"name", n.name},
                 {"address", lab.address(n)},
                 {"manager", n.manager},
                 {"power", lab.alive(n)},
                 {"network", !n.cut}};
  if (n.alone) row["alone"] = true;
  if (n.unfinished) row["unfinished"] = true;
  return row;
}

static std::string_view state_of(const Lab& lab, const std::string& step, const LabWork& work) {
  if (step == "end" || work.ends) return "stopping";
  if (!step.empty() || work.starts) return "starting";
  // After a restart of the machine the folder is all that is left of it.
  return lab.nodes().empty() || !is_namespace(lab.network_of("switch")) ? "none" : "up";
}

std::string lab_line(const Lab& lab, const LabWork& work) {
  const std::string step = lab.step();
  const std::string_view state = state_of(lab, step, work);
  JsonArray nodes;
  if (state != "none")
    for (const LabNode& n : lab.nodes()) nodes.emplace_back(row_of(lab, n));
  const std::string id = nodes.empty() ? "" : std::to_string(lab.nodes()[0].holder_start);
  JsonObject line{{"available", true},  {"id", id},     {"name", lab.name()},
                  {"state", state},     {"step", step}, {"nodes", std::move(nodes)},
                  {"error", work.error}};
  if (!work.image.empty()) line["image"] = JsonObject{{"name", work.image}, {"here", work.image_is_here}};
  return dump(line) + "\n";
}

}  // namespace panal
