#include "cli/service/failure_report.h"

#include <future>
#include <thread>

#include "cli/service/list.h"
#include "client/frames.h"

namespace panal::cli {

static constexpr Duration kFailureLogTimeout = 2s;

std::vector<std::string> read_last_lines(bool has_tty, const LogRequest& request) {
  LastLines tail;
  client::FrameReader frames;
  const client::BodySink sink = [&](std::string_view data) {
    if (has_tty) {
      tail.feed(data);
      return true;
    }
    while (const auto chunk = frames.next_chunk(data))
      if (chunk->stream != client::StreamId::kSystemError) tail.feed(chunk->payload);
    return true;
  };
  // The user may have no access to logs, and the container may be gone.
  (void)request({.tail = std::to_string(LastLines::kMaxLines)}, sink);
  return tail.lines();
}

static TaskFailure read_task_failure(const client::Client& client, const client::ServiceInfo& service,
                                     const client::TaskInfo& task) {
  TaskFailure failure{
      .task = task,
      .name = service.name + "." + (service.is_global() ? task.node_id : std::to_string(task.slot))};
  if (!task.container_id.empty()) {
    // A request has no timeout, so a thread that owns its arguments makes it.
    std::promise<std::vector<std::string>> promise;
    auto lines = promise.get_future();
    std::thread([client, task, result = std::move(promise)]() mutable {
      result.set_value(read_last_lines(task.has_tty, [&](const auto& options, const client::BodySink& sink) {
        return client.tasks().logs(task.id, options, sink);
      }));
    }).detach();
    if (lines.wait_for(kFailureLogTimeout) == std::future_status::ready) failure.lines = lines.get();
  }
  if (!task.node_id.empty()) failure.node = NameResolver(client).node_name(task.node_id);
  return failure;
}

void FailureReport::record(const client::Client& client, const client::ServiceInfo& service,
                           const FailureSeries& series) {
  if (!series.latest || (latest_ && latest_->task.id == series.latest->id)) return;
  latest_ = read_task_failure(client, service, *series.latest);
  if (first_) return;
  first_ = series.first == series.latest ? *latest_ : read_task_failure(client, service, *series.first);
}

std::vector<std::string> FailureReport::lines() const {
  return first_ && latest_ ? format_failures(*first_, *latest_) : std::vector<std::string>();
}

std::vector<std::string> explain_failure(const client::Client& client, const client::ServiceInfo& service) {
  // After a rollback, the tasks that caused it no longer have the current spec.
  const bool is_rolled_back = service.has_rollback();
  const auto tasks = is_rolled_back ? client.tasks().list(client::Filters().add("service", service.id))
                                    : client.tasks().list_up_to_date(service.id);
  if (!tasks) return {};
  FailureReport report;
  report.record(client, service,
                find_failure_series(service, *tasks, service.update_started.value_or(service.updated)));
  return report.lines();
}

}  // namespace panal::cli
