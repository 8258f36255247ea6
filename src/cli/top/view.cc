#include "cli/top/view.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/format/list.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr size_t kMostTroubles = 10;

std::string count_text(size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

/// Puts together what the swarm's lists say.
class SwarmView {
 public:
  SwarmView(const Json& nodes, const Json& services, const Json& tasks, const Loads& loads)
      : nodes_(nodes), services_(services), tasks_(tasks), loads_(loads) {}

  Scene scene() {
    for (const auto& task : array_at(tasks_, {})) add_task(task);
    Section nodes = node_section(), services = service_section();
    Scene out;
    out.summary =
        fmt::format("{} of {} ready, {} of {} running, {}", ready_, count_text(nodes.rows.size(), "node"),
                    running_, count_text(wanted_, "task"), count_text(services.rows.size(), "service"));
    out.sections = {std::move(nodes), std::move(services)};
    if (!troubles_.rows.empty()) out.sections.push_back(std::move(troubles_));
    return out;
  }

 private:
  struct Sum {
    Load load;
    size_t tasks = 0;
  };

  void add_task(const Json& task) {
    const std::string state = text_at(task, {"Status", "State"}), node = text_at(task, {"NodeID"});
    if (state != "running") {
      if (troubles_.rows.size() < kMostTroubles) add_trouble(task, state, node);
      return;
    }
    const Load load = loads_.of(text_at(task, {"Status", "ContainerStatus", "ContainerID"}));
    for (Sum* sum : {&by_node_[node], &by_service_[text_at(task, {"ServiceID"})]}) {
      sum->load += load;
      ++sum->tasks;
    }
  }

  void add_trouble(const Json& task, const std::string& state, const std::string& node) {
    const std::string why = text_at(task, {"Status", "Err"});
    const std::string slot = text_at(task, {"Slot"});
    troubles_.rows.push_back({name_of(services_, text_at(task, {"ServiceID"}), {"Spec", "Name"}) +
                                  (slot.empty() ? "" : "." + slot),
                              {name_of(nodes_, node, {"Description", "Hostname"}), state, cut_text(why, 60)},
                              {}});
  }

  static std::string name_of(const Json& all, const std::string& id,
                             std::initializer_list<std::string_view> field) {
    const auto& list = array_at(all, {});
    const auto found = std::ranges::find(list, id, [](const Json& one) { return text_at(one, {"ID"}); });
    return found == list.end() ? short_id(id) : text_at(*found, field);
  }

  Section node_section() {
    Section out{"NODE", {"TASKS", "ROLE", "STATE"}, {}};
    for (const auto& node : array_at(nodes_, {})) {
      const std::string state = text_at(node, {"Status", "State"}),
                        availability = text_at(node, {"Spec", "Availability"});
      const bool leads = text_at(node, {"ManagerStatus", "Leader"}) == "true";
      ready_ += state == "ready";
      const Sum& sum = by_node_[text_at(node, {"ID"})];
      out.rows.push_back({text_at(node, {"Description", "Hostname"}),
                          {std::to_string(sum.tasks), leads ? "leader" : text_at(node, {"Spec", "Role"}),
                           state + (availability == "active" ? "" : ", " + availability)},
                          sum.load});
    }
    return out;
  }

  Section service_section() {
    Section out{"SERVICE", {"TASKS", "IMAGE", "UPDATE"}, {}};
    for (const auto& service : array_at(services_, {})) {
      const auto running = static_cast<size_t>(number_at(service, {"ServiceStatus", "RunningTasks"})),
                 wanted = static_cast<size_t>(number_at(service, {"ServiceStatus", "DesiredTasks"}));
      running_ += running;
      wanted_ += wanted;
      const std::string image = text_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "Image"});
      out.rows.push_back({text_at(service, {"Spec", "Name"}),
                          {fmt::format("{}/{}", running, wanted), image.substr(0, image.find('@')),
                           text_at(service, {"UpdateStatus", "State"})},
                          by_service_[text_at(service, {"ID"})].load});
    }
    return out;
  }

  const Json &nodes_, &services_, &tasks_;
  const Loads& loads_;
  std::map<std::string, Sum> by_node_, by_service_;
  Section troubles_{"NOT RUNNING", {"NODE", "STATE", "REASON"}, {}, false};
  size_t ready_ = 0, running_ = 0, wanted_ = 0;
};

Result<Scene> look_at_swarm(Engine& engine, Loads& loads) {
  TRY(const Json nodes, engine.get("/nodes"));
  TRY(const Json services, engine.get("/services?status=true"));
  TRY(const Json tasks, engine.get("/tasks?filters=" + filter_query("desired-state", "running")));
  std::vector<std::string> containers;
  for (const auto& task : array_at(tasks, {}))
    if (text_at(task, {"Status", "State"}) == "running")
      containers.push_back(text_at(task, {"Status", "ContainerStatus", "ContainerID"}));
  loads.look(containers);
  return SwarmView(nodes, services, tasks, loads).scene();
}

Result<Scene> look_at_node(Engine& engine, Loads& loads, const std::string& name) {
  TRY(const Json all, engine.get("/containers/json"));
  std::vector<std::string> ids;
  for (const auto& container : array_at(all, {})) ids.push_back(text_at(container, {"Id"}));
  loads.look(ids);
  Section out{"CONTAINER", {"IMAGE", "STATUS"}, {}};
  for (const auto& container : array_at(all, {})) {
    const auto& names = array_at(container, {"Names"});
    const std::string id = text_at(container, {"Id"}), own = names.empty() ? id : str(names.front());
    out.rows.push_back({own.starts_with('/') ? own.substr(1) : own,
                        {text_at(container, {"Image"}), text_at(container, {"Status"})},
                        loads.of(id)});
  }
  Scene scene;
  scene.summary =
      name + ": " + count_text(out.rows.size(), "container") + " (this node is not part of a swarm)";
  scene.sections = {std::move(out)};
  return scene;
}

void put_in_order(std::vector<SceneRow>& rows, Order order) {
  std::ranges::stable_sort(rows, natural_less, &SceneRow::name);
  if (order == Order::kProcessors)
    std::ranges::stable_sort(rows, std::greater<>(), [](const SceneRow& row) { return row.load.processors; });
  if (order == Order::kMemory)
    std::ranges::stable_sort(rows, std::greater<>(), [](const SceneRow& row) { return row.load.memory; });
}

std::string section_text(const Section& section, size_t most) {
  std::string out = section.title + (section.has_load ? "\tCPU\tMEMORY" : "");
  for (const auto& heading : section.headings) out += "\t" + heading;
  for (size_t i = 0; i < std::min(section.rows.size(), most); ++i) {
    const SceneRow& row = section.rows[i];
    out += "\n" + row.name;
    if (section.has_load)
      out += fmt::format("\t{:.1f}%\t{}", row.load.processors * 100, memory_text(row.load.memory));
    for (const auto& cell : row.cells) out += "\t" + cell;
  }
  out = align(out);
  if (section.rows.size() > most) out += fmt::format("\n... and {} more", section.rows.size() - most);
  return out;
}

/// How many rows each section may show.
std::vector<size_t> shares(const std::vector<Section>& sections, size_t lines) {
  std::vector<size_t> out;
  size_t used = 1;
  for (const Section& section : sections) {
    out.push_back(section.rows.size());
    used += section.rows.size() + 3;  // a blank line, the heading, and what is left out
  }
  for (; used > lines && lines > 0; --used) {
    const auto longest = std::ranges::max_element(out);
    if (longest == out.end() || *longest <= 1) break;
    --*longest;
  }
  return out;
}

}  // namespace

Result<Scene> look_around(Engine& engine, Loads& loads) {
  TRY(const Json info, engine.get("/info"));
  if (text_at(info, {"Swarm", "ControlAvailable"}) == "true") return look_at_swarm(engine, loads);
  TRY(Scene out, look_at_node(engine, loads, text_at(info, {"Name"})));
  if (text_at(info, {"Swarm", "LocalNodeState"}) == "active")
    out.summary =
        text_at(info, {"Name"}) + " is a worker; run this command on a manager to see the whole swarm";
  return out;
}

std::string scene_text(const Scene& scene, Order order, size_t lines) {
  std::string out = scene.summary;
  const auto most = shares(scene.sections, lines);
  for (size_t i = 0; i < scene.sections.size(); ++i) {
    Section section = scene.sections[i];
    put_in_order(section.rows, section.has_load ? order : Order::kName);
    out += "\n\n" + section_text(section, most[i]);
  }
  if (!scene.error.empty()) out += "\n\n" + scene.error;
  return out;
}

}  // namespace panal::cli
