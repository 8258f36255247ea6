// GET /panal/figures?service=ID, or ?node=ID: what these tasks use, a line every two seconds. Nodes are asked
// while somebody listens.
#include "api/cluster/common.h"
#include "api/ui/line_stream.h"
#include "api/ui/node_query.h"
#include "api/ui/routes.h"
#include "api/ui/rows.h"

namespace panal {

static constexpr Duration kPause = 2s;

namespace {

/// By what changes between two looks.
class Figures {
 public:
  /// `of`: the tasks to look at.
  Figures(ApiParts& parts, std::function<Index::Ids(const Store&)> of) : parts_(parts), of_(std::move(of)) {}

  Task<std::string> next() {
    const auto looks = co_await look_at_nodes(parts_, wishes());
    JsonObject tasks;
    std::map<std::string, Reading> now;
    for (const auto& [node_id, look] : looks)
      for (const TaskFigures& figures : look.usage) {
        const auto task = tasks_.find(figures.container);
        if (task == tasks_.end()) continue;
        const Reading reading{look.at_ns, figures};
        tasks[task->second] = row(reading);
        now[figures.container] = reading;
      }
    last_ = std::move(now);
    co_return dump(JsonObject{{"now", Row::seconds(parts_.loop.wall_now())}, {"tasks", std::move(tasks)}}) +
        "\n";
  }

 private:
  struct Reading {
    int64_t at_ns = 0;
    TaskFigures figures;
  };

  std::map<std::string, LookWish> wishes() {
    std::map<std::string, LookWish> out;
    tasks_.clear();
    const ManagerPtr manager = parts_.swarm->manager();
    if (!manager) return out;
    for (const auto& id : of_(manager->store())) {
      const ClusterTask& task = *manager->store().task(id);
      if (task.status.state != TaskState::kRunning || is_attachment(task)) continue;
      out[task.node_id].usage.push_back(task.status.container_id);
      if (task.counted) out[task.node_id].counted.push_back(task.status.container_id);
      tasks_[task.status.container_id] = id;
    }
    return out;
  }

  Json row(const Reading& now) const {
    Row out;
    out.with("memory", now.figures.memory_bytes);
    const auto last = last_.find(now.figures.container);
    if (last == last_.end() || now.at_ns <= last->second.at_ns) return out.done();
    const double seconds = static_cast<double>(now.at_ns - last->second.at_ns) / 1e9;
    const auto rate = [&](uint64_t before, uint64_t after) {
      return after > before ? static_cast<double>(after - before) / seconds : 0.0;
    };
    const TaskFigures &was = last->second.figures, &is = now.figures;
    const bool is_counted = was.answered && is.answered;
    return out.with("cpu", rate(was.cpu_ns, is.cpu_ns) / 1e9)
        .with("requests", rate(was.connections, is.connections))
        .with("counted", is_counted)
        .with("answered", is_counted ? rate(*was.answered, *is.answered) : 0.0)
        .done();
  }

  ApiParts& parts_;
  const std::function<Index::Ids(const Store&)> of_;
  std::map<std::string, std::string> tasks_;  // by container
  std::map<std::string, Reading> last_;       // by container
};

}  // namespace

/// Whose tasks: of a service, or of a node.
static Result<std::function<Index::Ids(const Store&)>> tasks_asked_for(const Manager& manager,
                                                                       const HttpRequest& request) {
  const std::string node = request.param("node");
  if (!node.empty()) {
    if (!manager.store().node(node)) return fail(Code::kNotFound, "node " + node + " not found");
    return [node](const Store& store) { return store.by.tasks_on(node); };
  }
  TRY(const Service* service, find_service(manager, request.param("service")));
  return [id = service->meta.id](const Store& store) { return store.by.tasks_of(id); };
}

static Task<Result<>> tell_figures(ApiParts& p, Figures& figures, LineListener& to, Event& wake) {
  while (!to.gone() && p.swarm->manager()) {
    const std::string line = co_await figures.next();
    CO_TRYV(co_await to.tell(line));
    if (!to.gone()) (void)co_await wake.wait(p.loop, kPause);
  }
  co_return Result<>{};
}

static Task<Result<>> figures(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const ManagerPtr manager, co_await manager_of(api));
  CO_TRY(auto tasks, tasks_asked_for(*manager, call.request()));
  CO_TRY(Stream * client, co_await call.http.hijack("application/x-ndjson"));
  Figures figures(p, std::move(tasks));
  Event wake;
  LineListener listener(p.loop, *client, [&] { wake.notify(p.loop); });
  const auto done = co_await tell_figures(p, figures, listener, wake);
  const bool gone = listener.gone();
  co_await listener.end();
  if (gone) co_return Result<>{};
  co_return done;
}

void add_figure_routes(Api& api) {
  api.route("GET", "/panal/figures", [&api](Call& c) { return figures(api, c); });
}

}  // namespace panal
