#include "cli/top/view.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/format/list.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxProblemTasks = 10;

std::string format_count(size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

// Builds the view from the lists of nodes, services and tasks.
class SwarmViewBuilder {
 public:
  SwarmViewBuilder(const Json& nodes, const Json& services, const Json& tasks, const UsageSampler& sampler)
      : nodes_(nodes), services_(services), tasks_(tasks), sampler_(sampler) {}

  TopView build() {
    for (const auto& task : array_at(tasks_, {})) add_task(task);
    TopSection nodes = node_section(), services = service_section();
    TopView out;
    out.summary =
        fmt::format("{} of {} ready, {} of {} running, {}", ready_, format_count(nodes.rows.size(), "node"),
                    running_, format_count(desired_, "task"), format_count(services.rows.size(), "service"));
    out.sections = {std::move(nodes), std::move(services)};
    if (!problems_.rows.empty()) out.sections.push_back(std::move(problems_));
    return out;
  }

 private:
  struct Totals {
    ResourceUsage usage;
    size_t tasks = 0;
  };

  void add_task(const Json& task) {
    const std::string state = string_at(task, {"Status", "State"}), node = string_at(task, {"NodeID"});
    if (state != "running") {
      if (problems_.rows.size() < kMaxProblemTasks) add_problem(task, state, node);
      return;
    }
    const ResourceUsage usage =
        sampler_.usage_of(string_at(task, {"Status", "ContainerStatus", "ContainerID"}));
    for (Totals* totals : {&by_node_[node], &by_service_[string_at(task, {"ServiceID"})]}) {
      totals->usage += usage;
      ++totals->tasks;
    }
  }

  void add_problem(const Json& task, const std::string& state, const std::string& node) {
    const std::string reason = string_at(task, {"Status", "Err"});
    const std::string slot = string_at(task, {"Slot"});
    problems_.rows.push_back(
        {name_of(services_, string_at(task, {"ServiceID"}), {"Spec", "Name"}) +
             (slot.empty() ? "" : "." + slot),
         {name_of(nodes_, node, {"Description", "Hostname"}), state, ellipsize(reason, 60)},
         {}});
  }

  static std::string name_of(const Json& objects, const std::string& id,
                             std::initializer_list<std::string_view> field) {
    const auto& list = array_at(objects, {});
    const auto found = std::ranges::find(list, id, [](const Json& item) { return string_at(item, {"ID"}); });
    return found == list.end() ? short_id(id) : string_at(*found, field);
  }

  TopSection node_section() {
    TopSection out{"NODE", {"TASKS", "ROLE", "STATE"}, {}};
    for (const auto& node : array_at(nodes_, {})) {
      const std::string state = string_at(node, {"Status", "State"}),
                        availability = string_at(node, {"Spec", "Availability"});
      const bool is_leader = string_at(node, {"ManagerStatus", "Leader"}) == "true";
      ready_ += state == "ready";
      const Totals& totals = by_node_[string_at(node, {"ID"})];
      out.rows.push_back(
          {string_at(node, {"Description", "Hostname"}),
           {std::to_string(totals.tasks), is_leader ? "leader" : string_at(node, {"Spec", "Role"}),
            state + (availability == "active" ? "" : ", " + availability)},
           totals.usage});
    }
    return out;
  }

  TopSection service_section() {
    TopSection out{"SERVICE", {"TASKS", "IMAGE", "UPDATE"}, {}};
    for (const auto& service : array_at(services_, {})) {
      const auto running = static_cast<size_t>(int_at(service, {"ServiceStatus", "RunningTasks"})),
                 desired = static_cast<size_t>(int_at(service, {"ServiceStatus", "DesiredTasks"}));
      running_ += running;
      desired_ += desired;
      const std::string image = string_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "Image"});
      out.rows.push_back({string_at(service, {"Spec", "Name"}),
                          {fmt::format("{}/{}", running, desired), image.substr(0, image.find('@')),
                           string_at(service, {"UpdateStatus", "State"})},
                          by_service_[string_at(service, {"ID"})].usage});
    }
    return out;
  }

  const Json &nodes_, &services_, &tasks_;
  const UsageSampler& sampler_;
  std::map<std::string, Totals> by_node_, by_service_;
  TopSection problems_{"NOT RUNNING", {"NODE", "STATE", "REASON"}, {}, false};
  size_t ready_ = 0, running_ = 0, desired_ = 0;
};

Result<TopView> collect_swarm_view(Client& engine, UsageSampler& sampler) {
  TRY(const Json nodes, engine.get("/nodes"));
  TRY(const Json services, engine.get("/services?status=true"));
  TRY(const Json tasks, engine.get("/tasks?filters=" + encode_filter("desired-state", "running")));
  std::vector<std::string> containers;
  for (const auto& task : array_at(tasks, {}))
    if (string_at(task, {"Status", "State"}) == "running")
      containers.push_back(string_at(task, {"Status", "ContainerStatus", "ContainerID"}));
  sampler.sample(containers);
  return SwarmViewBuilder(nodes, services, tasks, sampler).build();
}

Result<TopView> collect_node_view(Client& engine, UsageSampler& sampler, const std::string& name) {
  TRY(const Json objects, engine.get("/containers/json"));
  std::vector<std::string> ids;
  for (const auto& container : array_at(objects, {})) ids.push_back(string_at(container, {"Id"}));
  sampler.sample(ids);
  TopSection out{"CONTAINER", {"IMAGE", "STATUS"}, {}};
  for (const auto& container : array_at(objects, {})) {
    const auto& names = array_at(container, {"Names"});
    const std::string id = string_at(container, {"Id"}),
                      container_name = names.empty() ? id : str(names.front());
    out.rows.push_back({container_name.starts_with('/') ? container_name.substr(1) : container_name,
                        {string_at(container, {"Image"}), string_at(container, {"Status"})},
                        sampler.usage_of(id)});
  }
  TopView view;
  view.summary =
      name + ": " + format_count(out.rows.size(), "container") + " (this node is not part of a swarm)";
  view.sections = {std::move(out)};
  return view;
}

void sort_top_rows(std::vector<TopRow>& rows, SortOrder order) {
  std::ranges::stable_sort(rows, natural_less, &TopRow::name);
  if (order == SortOrder::kCpu)
    std::ranges::stable_sort(rows, std::greater<>(), [](const TopRow& row) { return row.usage.cpus; });
  if (order == SortOrder::kMemory)
    std::ranges::stable_sort(rows, std::greater<>(), [](const TopRow& row) { return row.usage.memory; });
}

std::string render_section(const TopSection& section, size_t max_rows) {
  std::string out = section.title + (section.has_usage ? "\tCPU\tMEMORY" : "");
  for (const auto& heading : section.headings) out += "\t" + heading;
  for (size_t i = 0; i < std::min(section.rows.size(), max_rows); ++i) {
    const TopRow& row = section.rows[i];
    out += "\n" + row.name;
    if (section.has_usage)
      out += fmt::format("\t{:.1f}%\t{}", row.usage.cpus * 100, format_binary_size(row.usage.memory));
    for (const auto& cell : row.cells) out += "\t" + cell;
  }
  out = align_columns(out);
  if (section.rows.size() > max_rows) out += fmt::format("\n... and {} more", section.rows.size() - max_rows);
  return out;
}

// Returns the number of rows that each section may show.
std::vector<size_t> allocate_rows(const std::vector<TopSection>& sections, size_t max_lines) {
  std::vector<size_t> out;
  size_t used = 1;
  for (const TopSection& section : sections) {
    out.push_back(section.rows.size());
    used += section.rows.size() + 3;  // a blank line, the heading and the "more" line
  }
  for (; used > max_lines && max_lines > 0; --used) {
    const auto longest = std::ranges::max_element(out);
    if (longest == out.end() || *longest <= 1) break;
    --*longest;
  }
  return out;
}

}  // namespace

Result<TopView> collect_view(Client& engine, UsageSampler& sampler) {
  TRY(const Json info, engine.get("/info"));
  if (string_at(info, {"Swarm", "ControlAvailable"}) == "true") return collect_swarm_view(engine, sampler);
  TRY(TopView out, collect_node_view(engine, sampler, string_at(info, {"Name"})));
  if (string_at(info, {"Swarm", "LocalNodeState"}) == "active")
    out.summary =
        string_at(info, {"Name"}) + " is a worker; run this command on a manager to see the whole swarm";
  return out;
}

std::string render_view(const TopView& view, SortOrder order, size_t max_lines) {
  std::string out = view.summary;
  const auto max_rows = allocate_rows(view.sections, max_lines);
  for (size_t i = 0; i < view.sections.size(); ++i) {
    TopSection section = view.sections[i];
    sort_top_rows(section.rows, section.has_usage ? order : SortOrder::kName);
    out += "\n\n" + render_section(section, max_rows[i]);
  }
  if (!view.error.empty()) out += "\n\n" + view.error;
  return out;
}

}  // namespace panal::cli
