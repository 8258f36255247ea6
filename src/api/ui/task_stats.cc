// Handles GET /panal/figures?service=ID and ?node=ID, which stream the resource usage of the selected tasks
// every two seconds. Nodes are queried only while a client is connected.
#include "api/access/gate.h"
#include "api/cluster/common.h"
#include "api/ui/line_stream.h"
#include "api/ui/node_query.h"
#include "api/ui/rows.h"

namespace panal {

static constexpr Duration kSampleInterval = 2s;

using TaskSelector = std::function<Index::Ids(const Store&)>;

namespace {

// Computes rates from the difference between consecutive samples.
class TaskStatsSampler {
 public:
  TaskStatsSampler(ApiDeps& deps, TaskSelector select_tasks)
      : deps_(deps), select_tasks_(std::move(select_tasks)) {}

  // Queries the nodes, and returns the usage of the selected tasks as one line of JSON.
  Task<std::string> next_line() {
    const auto responses = co_await query_nodes(deps_, build_requests());
    JsonObject tasks;
    std::map<std::string, Sample> samples;
    for (const auto& [node_id, response] : responses)
      for (const TaskStats& stats : response.usage) {
        const auto task = tasks_.find(stats.container);
        if (task == tasks_.end()) continue;
        const Sample sample{response.at_ns, stats};
        tasks[task->second] = row(sample);
        samples[stats.container] = sample;
      }
    last_ = std::move(samples);
    co_return dump(JsonObject{{"now", Row::seconds(deps_.loop.wall_now())}, {"tasks", std::move(tasks)}}) +
        "\n";
  }

 private:
  struct Sample {
    int64_t at_ns = 0;
    TaskStats stats;
  };

  // Returns the query for each node that runs a selected task, and refills `tasks_`.
  std::map<std::string, NodeQuery> build_requests() {
    std::map<std::string, NodeQuery> out;
    tasks_.clear();
    const ManagerPtr manager = deps_.swarm.manager();
    if (!manager) return out;
    for (const auto& id : select_tasks_(manager->store())) {
      const ClusterTask& task = *manager->store().task(id);
      if (task.status.state != TaskState::kRunning || is_attachment(task)) continue;
      out[task.node_id].usage.push_back(task.status.container_id);
      if (task.reports_requests) out[task.node_id].counted.push_back(task.status.container_id);
      tasks_[task.status.container_id] = id;
    }
    return out;
  }

  // Renders a task's usage since its previous sample. Its first sample has no rates. "cpu" is in CPUs,
  // "requests" is new connections per second, and "answered" is counted requests per second.
  Json row(const Sample& sample) const {
    Row out;
    out.with("memory", sample.stats.memory_bytes);
    const auto last = last_.find(sample.stats.container);
    if (last == last_.end() || sample.at_ns <= last->second.at_ns) return out.build();
    const double seconds = static_cast<double>(sample.at_ns - last->second.at_ns) / 1e9;
    const auto rate = [&](uint64_t before, uint64_t after) {
      return after > before ? static_cast<double>(after - before) / seconds : 0.0;
    };
    const TaskStats &previous = last->second.stats, &current = sample.stats;
    const bool is_counted = previous.requests && current.requests;
    return out.with("cpu", rate(previous.cpu_ns, current.cpu_ns) / 1e9)
        .with("requests", rate(previous.connections, current.connections))
        .with("counted", is_counted)
        .with("answered", is_counted ? rate(*previous.requests, *current.requests) : 0.0)
        .build();
  }

  ApiDeps& deps_;
  const TaskSelector select_tasks_;
  std::map<std::string, std::string> tasks_;  // task IDs by container ID
  std::map<std::string, Sample> last_;        // by container ID
};

}  // namespace

// Returns a function that selects the tasks of the requested node or service.
static Result<TaskSelector> task_selector(ApiDeps& deps, const Manager& manager, const Call& call) {
  const HttpRequest& request = call.request();
  const std::string node = request.param("node");
  if (!node.empty()) {
    if (!manager.store().node(node)) return fail(Code::kNotFound, "node " + node + " not found");
    return [node, &deps, &call](const Store& store) {
      Index::Ids ids = store.indexes.tasks_by_node(node);
      const access::Rights rights = rights_of(deps, call.user);
      std::erase_if(ids, [&](const std::string& id) { return !rights.sees(*store.task(id)); });
      return ids;
    };
  }
  TRY(const Service* service,
      rights_of(deps, call.user).find_service(manager.store(), request.param("service")));
  return [id = service->meta.id](const Store& store) { return store.indexes.tasks_by_service(id); };
}

static Task<Result<>> stream_stats(ApiDeps& deps, TaskStatsSampler& sampler, LineStream& stream,
                                   Event& wake) {
  while (!stream.is_disconnected() && deps.swarm.manager()) {
    const std::string line = co_await sampler.next_line();
    CO_TRYV(co_await stream.send(line));
    if (!stream.is_disconnected()) (void)co_await wake.wait(deps.loop, kSampleInterval);
  }
  co_return Result<>{};
}

static Task<Result<>> handle_task_stats(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(auto tasks, task_selector(deps, *manager, call));
  CO_TRY(Stream * client, co_await call.http.hijack("application/x-ndjson"));
  TaskStatsSampler sampler(deps, std::move(tasks));
  Event wake;
  LineStream stream(deps.loop, *client, [&] { wake.notify(deps.loop); });
  const auto result = co_await stream_stats(deps, sampler, stream, wake);
  co_return co_await stream.close(result);
}

void add_task_stats_routes(Api& api) { api.route("GET", "/panal/figures", Access::kRead, handle_task_stats); }

}  // namespace panal
