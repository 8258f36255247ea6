#include "cli/top/view.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/format/list.h"
#include "cli/format/problems.h"
#include "cli/format/values.h"
#include "cli/system/status_screen.h"
#include "client/diagnostics.h"
#include "client/errors.h"
#include "client/swarm.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxWaitingTasks = 10;

std::string format_count(size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

using client::NodeInfo;
using client::ServiceInfo;
using client::TaskInfo;

// What GET /panal/status adds to the tables. Docker lacks that route, and a user may lack the right to it.
// The tables then have no columns for it.
class TopStatus {
 public:
  explicit TopStatus(const client::Client& daemon)
      : report_(client::fetch_status(daemon, client::ProbeAge::kRecent)) {
    if (!report_) return;
    for (const WorkloadVerdict& workload : report_->workloads) verdicts_[workload.id] = &workload;
    for (const NodeStatus& node : report_->nodes)
      if (node.usage) hosts_[node.id] = *node.usage;
  }
  TopStatus(const TopStatus&) = delete;
  TopStatus& operator=(const TopStatus&) = delete;

  const Result<StatusReport>& report() const { return report_; }
  std::optional<HostUsage> host(const std::string& node_id) const {
    const auto found = hosts_.find(node_id);
    return found == hosts_.end() ? std::nullopt : std::optional(found->second);
  }
  std::string verdict(const std::string& workload_id) const {
    const auto found = verdicts_.find(workload_id);
    if (found == verdicts_.end()) return "-";
    const std::string& message = found->second->message;
    return std::string(name_of(found->second->state)) + (message.empty() ? "" : ": " + problem_line(message));
  }
  // Returns the standalone containers, except those that are meant to be stopped.
  std::vector<WorkloadVerdict> containers() const {
    std::vector<WorkloadVerdict> out;
    if (!report_) return out;
    for (const WorkloadVerdict& workload : report_->workloads)
      if (workload.type == WorkloadType::kContainer && workload.state != WorkloadState::kStopped)
        out.push_back(workload);
    return out;
  }

 private:
  const Result<StatusReport> report_;
  std::map<std::string, const WorkloadVerdict*> verdicts_;
  std::map<std::string, HostUsage> hosts_;
};

struct SwarmObjects {
  std::string own_node_id;
  std::vector<NodeInfo> nodes;
  std::vector<ServiceInfo> services;
  std::vector<TaskInfo> tasks;  // those that should be running
};

class SwarmViewBuilder {
 public:
  SwarmViewBuilder(const SwarmObjects& swarm, const TopStatus& status, const UsageSampler& sampler)
      : swarm_(swarm), status_(status), sampler_(sampler) {}

  TopView build() {
    for (const TaskInfo& task : swarm_.tasks) add_task(task);
    TopView out{.summary = summary(), .sections = {node_section(), service_section()}};
    if (TopSection containers = container_section(); !containers.rows.empty())
      out.sections.push_back(std::move(containers));
    if (!not_running_.rows.empty()) out.sections.push_back(std::move(not_running_));
    return out;
  }

 private:
  struct Totals {
    ResourceUsage usage;
    size_t tasks = 0;
  };

  // Adds a running task to the totals of its node and its service. Any other task goes to the "NOT RUNNING"
  // section, until that section is full.
  void add_task(const TaskInfo& task) {
    if (task.state != TaskInfo::State::kRunning) {
      if (not_running_.rows.size() < kMaxWaitingTasks) add_not_running(task);
      return;
    }
    for (Totals* totals : {&by_node_[task.node_id], &by_service_[task.service_id]}) {
      totals->usage += sampler_.usage_of(task.container_id);
      ++totals->tasks;
    }
  }

  void add_not_running(const TaskInfo& task) {
    const auto service = std::ranges::find(swarm_.services, task.service_id, &ServiceInfo::id);
    const auto node = std::ranges::find(swarm_.nodes, task.node_id, &NodeInfo::id);
    std::string name = service == swarm_.services.end() ? short_id(task.service_id) : service->name;
    if (task.slot != 0) name += "." + std::to_string(task.slot);
    not_running_.rows.push_back(
        {name,
         {node == swarm_.nodes.end() ? short_id(task.node_id) : node->hostname,
          std::string(client::task_state_name(task.state)), ellipsize(task.error, 60)}});
  }

  std::string summary() const {
    int64_t running = 0;
    int64_t desired = 0;
    for (const ServiceInfo& service : swarm_.services) {
      running += service.running_tasks;
      desired += service.desired_tasks;
    }
    return fmt::format(
        "{} of {} ready, {} of {} running, {}", std::ranges::count(swarm_.nodes, "ready", &NodeInfo::state),
        format_count(swarm_.nodes.size(), "node"), running,
        format_count(static_cast<size_t>(desired), "task"), format_count(swarm_.services.size(), "service"));
  }

  TopSection node_section() {
    TopSection out{"NODE", {"TASKS", "ROLE", "STATE"}, {}};
    if (status_.report()) out.headings.emplace_back("DISK");
    for (const NodeInfo& node : swarm_.nodes) {
      const Totals& totals = by_node_[node.id];
      const std::string state = node.state + (node.availability == "active" ? "" : ", " + node.availability);
      out.rows.push_back({node.hostname,
                          {std::to_string(totals.tasks), node.is_leader ? "leader" : node.role, state},
                          totals.usage});
      if (status_.report()) show_host_usage(node, out.rows.back());
    }
    return out;
  }

  // A node that reports no usage keeps the sums of its tasks.
  void show_host_usage(const NodeInfo& node, TopRow& row) const {
    const std::optional<HostUsage> host = status_.host(node.id);
    row.cells.push_back(host ? format_share(host->used_disk_bytes, host->disk_bytes) : "-");
    if (host)
      row.usage = {host->cpu_percent / 100 * static_cast<double>(host->cpu_count),
                   static_cast<double>(host->used_memory_bytes)};
  }

  // Managers have no access to the statistics of other nodes' standalone containers.
  TopSection container_section() const {
    TopSection out{"CONTAINER", {"NODE", "IMAGE", "VERDICT"}, {}};
    for (const WorkloadVerdict& container : status_.containers())
      out.rows.push_back(
          {problem_line(container.name),
           {problem_line(container.node), problem_line(container.image), status_.verdict(container.id)},
           sampler_.usage_of(container.id),
           container.node_id == swarm_.own_node_id});
    return out;
  }

  TopSection service_section() {
    TopSection out{"SERVICE", {"TASKS", "IMAGE", "UPDATE"}, {}};
    if (status_.report()) out.headings.emplace_back("VERDICT");
    for (const ServiceInfo& service : swarm_.services) {
      out.rows.push_back({service.name,
                          {fmt::format("{}/{}", service.running_tasks, service.desired_tasks),
                           service.image().substr(0, service.image().find('@')),
                           std::string(client::update_state_name(service.update_state))},
                          by_service_[service.id].usage});
      if (status_.report()) out.rows.back().cells.push_back(status_.verdict(service.id));
    }
    return out;
  }

  const SwarmObjects& swarm_;
  const TopStatus& status_;
  const UsageSampler& sampler_;
  std::map<std::string, Totals> by_node_;
  std::map<std::string, Totals> by_service_;
  TopSection not_running_{"NOT RUNNING", {"NODE", "STATE", "REASON"}, {}, false};
};

// Adds a section with the daemon's list of problems, unless it is empty.
void add_problems(const TopStatus& status, TopView& view) {
  if (!status.report()) return;
  TopSection section{.title = "PROBLEM", .headings = {"NODE", "SINCE", "MESSAGE"}, .has_usage = false};
  for (const Problem& problem : status.report()->report.problems)
    section.rows.push_back(
        {problem_line(problem.kind.check()),
         {problem_line(problem.node), format_time_since(problem.since), problem_line(problem.message)}});
  if (!section.rows.empty()) view.sections.push_back(std::move(section));
}

Result<TopView> collect_swarm_view(const client::Client& daemon, const std::string& node_id,
                                   const TopStatus& status, UsageSampler& sampler) {
  SwarmObjects swarm;
  swarm.own_node_id = node_id;
  TRY(swarm.nodes, daemon.nodes().list());
  TRY(swarm.services, daemon.services().list_with_status());
  TRY(swarm.tasks, daemon.tasks().list(client::Filters().add("desired-state", "running")));
  std::vector<std::string> containers;
  for (const TaskInfo& task : swarm.tasks)
    if (task.state == TaskInfo::State::kRunning) containers.push_back(task.container_id);
  for (const WorkloadVerdict& container : status.containers())
    if (container.node_id == node_id) containers.push_back(container.id);
  sampler.sample(containers);
  TopView view = SwarmViewBuilder(swarm, status, sampler).build();
  add_problems(status, view);
  return view;
}

Result<TopSection> collect_containers(const client::Client& daemon, const TopStatus& status,
                                      UsageSampler& sampler) {
  TRY(const auto containers, daemon.containers().list({}));
  std::vector<std::string> ids;
  for (const client::ContainerSummary& container : containers) ids.push_back(container.id);
  sampler.sample(ids);
  TopSection out{"CONTAINER", {"IMAGE", "STATUS"}, {}};
  for (const client::ContainerSummary& container : containers)
    out.rows.push_back({container.names.empty() ? container.id : container.names.front(),
                        {container.image, container.status},
                        sampler.usage_of(container.id)});
  if (!status.report()) return out;

  out.headings.emplace_back("VERDICT");
  for (size_t i = 0; i < ids.size(); ++i) out.rows[i].cells.push_back(status.verdict(ids[i]));
  // The list lacks a container that has failed and does not run.
  for (const WorkloadVerdict& container : status.containers())
    if (std::ranges::count(ids, container.id) == 0)
      out.rows.push_back({problem_line(container.name),
                          {problem_line(container.image), "Not running", status.verdict(container.id)},
                          {}});
  return out;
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
    if (section.has_usage && !row.knows_usage)
      out += "\t-\t-";
    else if (section.has_usage)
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
  // The summary takes the first line.
  size_t used = 1;
  for (const TopSection& section : sections) {
    out.push_back(section.rows.size());
    used += section.rows.size() + 3;  // a blank line, the heading and the "more" line
  }
  // The longest section gives up one row at a time, but none gives up its last row.
  for (; used > max_lines && max_lines > 0; --used) {
    const auto longest = std::ranges::max_element(out);
    if (longest == out.end() || *longest <= 1) break;
    --*longest;
  }
  return out;
}

}  // namespace

Result<TopView> collect_view(const client::Client& daemon, UsageSampler& sampler) {
  TRY(const client::LocalNodeInfo node, daemon.swarm().local_node());
  const TopStatus status(daemon);
  if (node.is_manager) return collect_swarm_view(daemon, node.node_id, status, sampler);
  TRY(const TopSection containers, collect_containers(daemon, status, sampler));
  const char* membership = node.state == "pending"  ? "is still trying to join a swarm"
                           : node.state == "locked" ? "is a locked manager"
                                                    : "is not part of a swarm";
  const std::string summary =
      node.state == "active"
          ? " is a worker; run this command on a manager to see the whole swarm"
          : ": " + format_count(containers.rows.size(), "container") + " (this node " + membership + ")";
  TopView view{.summary = node.hostname + summary, .sections = {containers}};
  add_problems(status, view);
  return view;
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
