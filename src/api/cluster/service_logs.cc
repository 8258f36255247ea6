// Handles the logs of services and tasks. Each node reads the logs of its own containers, and the manager
// that received the request merges them.
#include "api/cluster/service_logs.h"

#include <algorithm>

#include "agent/task_container.h"
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/log_line_assembler.h"
#include "api/containers/streams.h"
#include "base/host_port.h"
#include "base/text.h"
#include "io/timer.h"
#include "model/cluster_json.h"
#include "model/swarm_ports.h"
#include "swarm/control/lookup.h"
#include "swarm/transport.h"

namespace panal {

// A manager's request for one task's log. A `tail` of -1 means all lines. `since` and `until` are in Unix
// nanoseconds, or 0 if they are not set.
struct LogRequest {
  std::string task;
  bool stdout_enabled = true, stderr_enabled = true, follow = false, details = false;
  int64_t tail = -1, since = 0, until = 0;
};
template <class A>
void fields(A& a, LogRequest& r) {
  a("Task", r.task);
  a("Out", r.stdout_enabled);
  a("Err", r.stderr_enabled);
  a("Follow", r.follow);
  a("Tail", r.tail);
  a("Since", r.since);
  a("Until", r.until);
  a.opt("Details", r.details);
}
// On the wire, the text is base64-encoded, because a process may write any bytes.
template <class A>
void fields(A& a, LogRecord& r) {
  a("T", r.time);
  a("S", r.stream);
  a("X", r.text);
  a.opt("D", r.details);
}

// Streams a task's log to a manager. It runs on the task's node.
static Task<Result<>> serve_task_log(ApiDeps& deps, RpcStream& stream) {
  CO_TRY(auto first, co_await stream.read());
  if (!first) co_return fail(Code::kInvalid, "invalid log request: the message is missing");
  CO_TRY(const auto request, decode_json<LogRequest>(*first));
  LivePtr live;
  for (const auto& [id, candidate] : deps.containers.all())
    if (candidate->record.managed_by_swarm && task_id_of(candidate->record) == request.task) live = candidate;
  if (!live) co_return fail(Code::kNotFound, "task " + request.task + " has no container on this node");
  CO_TRYV(check_log_readable(live->record));
  LogQuery query;
  query.out = request.stdout_enabled;
  query.err = request.stderr_enabled;
  query.follow = request.follow;
  if (request.tail >= 0) query.tail = static_cast<size_t>(request.tail);
  if (request.since) query.since = WallTime(Duration(request.since));
  if (request.until) query.until = WallTime(Duration(request.until));
  const std::string details = request.details ? format_log_details(log_attributes(live->record)) : "";
  bool is_closed = false;
  const auto write = [&](const LogLine& line, const std::string& text) -> Task<Result<>> {
    LogRecord record{line.time.time_since_epoch().count(), line.stream, base64_encode(text), details};
    auto sent = co_await stream.write(encode_json(record));
    if (!sent) is_closed = true;
    co_return sent;
  };
  // A failed write would reveal a cancelled call, too, but the task may never log again.
  const auto watch_call = [&]() -> Task<void> {
    co_await stream.wait_closed();
    is_closed = true;
    live->changed.notify(deps.loop);
  };
  Scope watcher;
  watcher.spawn(watch_call());
  const auto result = co_await follow_log(deps, live, query, [&is_closed] { return is_closed; }, write);
  stream.stop_reading();
  co_await watcher.join();
  co_return result;
}

namespace {

struct TaskSource {
  ClusterTask task;
  std::string address;
};

// Reads the log of one task from its node, line by line, at the pace of the client.
class TaskLogReader {
 public:
  explicit TaskLogReader(TaskSource source) : source_(std::move(source)) {}
  const ClusterTask& task() const { return source_.task; }
  const std::optional<LogRecord>& line() const { return line_; }  // nullopt at the end
  // The error that ended the stream early, if any. A removed container is not an error.
  const std::optional<Error>& failure() const { return failure_; }

  // Opens the stream and reads the first line. An error is reported through failure().
  Task<void> open(Transport& transport, LogRequest request) {
    request.task = source_.task.meta.id;
    ended_ = false;
    failure_.reset();
    auto opened = co_await transport.open(HostPort{source_.address, kPeerPort}.text(), "/panal.Node/Logs");
    if (!opened) failure_ = Error{Code::kUnavailable, "node " + source_.task.node_id + " is not available"};
    // The client may have disconnected while the stream was being opened.
    if (!opened || cancelled_) co_return;
    stream_ = std::move(*opened);
    if (auto sent = co_await stream_->write(encode_json(request)); !sent) co_return fail_with(sent.error());
    stream_->finish();
    co_await next();
  }
  // Reopens a broken stream, and continues after the lines that line() has already returned.
  Task<void> resume(Transport& transport, LogRequest request) {
    if (const int64_t from = lines_.rewind()) request.since = from;
    co_await open(transport, std::move(request));
  }
  // Advances line() to the next complete line.
  Task<void> next() {
    line_.reset();
    while (!line_ && !ended_) {
      auto message = co_await stream_->read();
      if (!message) co_return fail_with(message.error());
      // An empty read is the end of the stream. A record that cannot be decoded ends it, too.
      auto chunk = *message ? decode_json<LogRecord>(**message) : fail(Code::kNotFound, "");
      if (chunk) {
        chunk->text = base64_decode(chunk->text).value_or("");
        line_ = lines_.add(std::move(*chunk));
      } else {
        ended_ = true;
      }
    }
    if (!line_) line_ = lines_.flush();
  }
  void cancel() {
    cancelled_ = true;
    if (stream_) stream_->cancel();
  }

 private:
  void fail_with(const Error& error) {
    ended_ = true;
    // kNotFound means that the task has no container on its node.
    if (error.code != Code::kNotFound) failure_ = error;
  }

  TaskSource source_;
  std::unique_ptr<RpcStream> stream_;
  LogLineAssembler lines_;
  std::optional<LogRecord> line_;
  std::optional<Error> failure_;
  bool ended_ = false, cancelled_ = false;
};

// The tasks whose logs can be read now. With `follow`, the list is recomputed after each change to the store.
struct Sources {
  std::vector<TaskSource> tasks;
  // If false, no more tasks can appear, so a follower stops looking for them.
  bool may_grow = true;
  std::set<std::string> missing;  // the reasons why other tasks cannot be read
};
using FindSources = std::function<Sources(const Manager&)>;

// Prefixes a log line with its timestamp and its details, if the client requested them. The docker CLI reads
// the task, service and node of each line from the details.
std::string format_line(const LogQuery& query, const LogRecord& record, const ClusterTask& task) {
  std::string out;
  if (query.timestamps) out += rfc3339_nano(WallTime(Duration(record.time))) + " ";
  if (query.details)
    out += (record.details.empty() ? "" : record.details + ",") + "com.docker.swarm.node.id=" + task.node_id +
           ",com.docker.swarm.service.id=" + task.service_id + ",com.docker.swarm.task.id=" + task.meta.id +
           " ";
  return out + record.text;
}

// Serves one client's request for the logs of a set of tasks.
class LogStream {
 public:
  LogStream(ApiDeps& deps, Call& call, LogQuery query, bool tty)
      : deps_(deps), call_(call), query_(query), tty_(tty) {}

  // Sends the whole response. `find` returns the tasks to read, and is called repeatedly when following.
  Task<Result<>> run(const FindSources& find) {
    call_.http.on_close([this] {
      for (auto& log : logs_) log.cancel();
      // This wakes follow(), which may be waiting for a change to the store.
      if (const ManagerPtr manager = deps_.swarm.manager()) manager->changed().notify(deps_.loop);
    });
    CO_TRYV(co_await call_.http.begin_chunked(
        200, tty_ ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream"));
    if (query_.follow)
      co_await follow(find);
    else if (const ManagerPtr manager = deps_.swarm.manager())
      CO_TRYV(co_await merge(find(*manager)));
    co_return co_await call_.http.end_chunked();
  }

 private:
  LogRequest make_request(std::optional<size_t> tail) const {
    LogRequest request;
    request.stdout_enabled = query_.out;
    request.stderr_enabled = query_.err;
    request.follow = query_.follow;
    request.details = query_.details;
    if (tail) request.tail = static_cast<int64_t>(*tail);
    if (query_.since) request.since = query_.since->time_since_epoch().count();
    if (query_.until) request.until = query_.until->time_since_epoch().count();
    return request;
  }
  Task<Result<>> send(const TaskLogReader& log) {
    const std::string text = format_line(query_, *log.line(), log.task());
    co_return tty_ ? co_await call_.http.write(text)
                   : co_await call_.http.write(stream_frame(log.line()->stream, text));
  }

  // Sends all existing lines in timestamp order.
  Task<Result<>> merge(const Sources& sources) {
    Scope openers;
    for (const auto& source : sources.tasks)
      openers.spawn(logs_.emplace_back(source).open(deps_.swarm.transport(), make_request(query_.tail)));
    co_await openers.join();
    for (;;) {
      TaskLogReader* oldest = nullptr;
      for (auto& log : logs_)
        if (log.line() && (!oldest || log.line()->time < oldest->line()->time)) oldest = &log;
      if (call_.http.is_closed()) co_return Result<>{};
      if (!oldest) co_return co_await report_missing(sources.missing);
      CO_TRYV(co_await send(*oldest));
      co_await oldest->next();
    }
  }
  // Reports the logs that could not be read: those in `reasons`, and those whose streams have failed.
  // The message is Docker's. The docker CLI prints it and exits with an error.
  Task<Result<>> report_missing(std::set<std::string> reasons) {
    // Stream 3 of the multiplexed format carries the daemon's own errors.
    constexpr int kSystemError = 3;
    for (const auto& log : logs_)
      if (log.failure()) reasons.insert(log.failure()->message);
    // The output of a TTY is not framed, so it has no error stream.
    if (reasons.empty() || tty_) co_return Result<>{};
    co_return co_await call_.http.write(stream_frame(
        kSystemError,
        "Error grabbing logs: rpc error: code = Unknown desc = warning: incomplete log stream. some logs "
        "could not be retrieved for the following reasons: " +
            join(std::vector(reasons.begin(), reasons.end()), ", ") + "\n"));
  }

  // Sends lines as they arrive, including those of tasks that start later.
  Task<void> follow(const FindSources& find) {
    Scope readers;
    // The tail limit applies only to the tasks of the first pass. Later tasks are read from their beginning.
    for (auto tail = query_.tail; !call_.http.is_closed(); tail.reset()) {
      const ManagerPtr manager = deps_.swarm.manager();
      if (!manager) break;
      const Sources sources = find(*manager);
      for (const auto& source : sources.tasks) {
        const auto reader = std::ranges::find_if(
            logs_, [&](const TaskLogReader& reader) { return reader.task().meta.id == source.task.meta.id; });
        if (reader == logs_.end()) readers.spawn(stream_task(logs_.emplace_back(source), tail));
        // Resume a stream whose node was unreachable.
        else if (reader->failure() && reader->failure()->code == Code::kUnavailable)
          readers.spawn(resume_task(*reader));
      }
      if (!sources.may_grow) break;
      // The timeout retries unreachable nodes even if the store does not change.
      (void)co_await manager->changed().wait(deps_.loop, 5s);
    }
    co_await readers.join();
  }
  Task<void> stream_task(TaskLogReader& log, std::optional<size_t> tail) {
    co_await log.open(deps_.swarm.transport(), make_request(tail));
    co_await stream_lines(log);
  }
  Task<void> resume_task(TaskLogReader& log) {
    co_await log.resume(deps_.swarm.transport(), make_request({}));
    co_await stream_lines(log);
  }
  Task<void> stream_lines(TaskLogReader& log) {
    while (log.line() && !call_.http.is_closed()) {
      if (!co_await send(log)) co_return log.cancel();
      co_await log.next();
    }
  }

  ApiDeps& deps_;
  Call& call_;
  const LogQuery query_;
  const bool tty_;
  std::list<TaskLogReader> logs_;
};

Task<Result<>> stream_logs(ApiDeps& deps, Call& call, FindSources find, bool tty) {
  CO_TRY(LogQuery query, parse_log_query(call.request(), deps.loop.wall_now()));
  LogStream stream(deps, call, query, tty);
  co_return co_await stream.run(find);
}

}  // namespace

// Adds the task, or the reason that its log is unavailable. A task that has not begun to start has no log.
static void add_source(const Manager& manager, const ClusterTask& task, Sources& out) {
  const Node* node = manager.store().node(task.node_id);
  if (!node || task.status.state < TaskState::kStarting) return;
  if (node->state == NodeState::kReady)
    out.tasks.push_back({task, rpc_host(manager.store().cluster.transport, *node)});
  else
    out.missing.insert("node " + task.node_id + " is not available");
}

Task<std::string> read_task_log_tail(ApiDeps& deps, const Manager& manager, std::string task_id) {
  constexpr int kMaxLines = 10, kMaxLineBytes = 500;
  Sources sources;
  if (const ClusterTask* task = manager.store().task(task_id)) add_source(manager, *task, sources);
  if (sources.tasks.empty()) co_return "";
  TaskLogReader log(sources.tasks.front());
  const CancelToken never;
  Timer timeout(deps.loop, never);
  timeout.start(3s, [&log] { log.cancel(); });
  co_await log.open(deps.swarm.transport(), {.tail = kMaxLines});
  std::string text;
  for (int count = 0; log.line() && count < kMaxLines; ++count) {
    text += to_utf8(log.line()->text.substr(0, kMaxLineBytes));
    if (!text.ends_with('\n')) text += '\n';
    co_await log.next();
  }
  co_return text;
}

// Handles GET /services/{id}/logs. More tasks may appear for as long as the service exists.
static Task<Result<>> service_logs(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Service* service, control::find_service(manager->store(), call.arg()));
  const auto sources = [id = service->meta.id](const Manager& current) {
    Sources out{{}, current.store().service(id) != nullptr, {}};
    for (const auto& task_id : current.store().indexes.tasks_by_service(id))
      add_source(current, *current.store().task(task_id), out);
    return out;
  };
  co_return co_await stream_logs(deps, call, sources, service->spec.task.container.tty);
}

// Handles GET /tasks/{id}/logs. A follower waits for the task's log until the task has ended or was removed.
static Task<Result<>> task_logs(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const ClusterTask* task, control::find_task(manager->store(), call.arg()));
  const auto sources = [id = task->meta.id](const Manager& current) {
    const ClusterTask* task = current.store().task(id);
    Sources out{{}, task && !is_terminal(task->status.state), {}};
    if (task) add_source(current, *task, out);
    return out;
  };
  co_return co_await stream_logs(deps, call, sources, task->spec.container.tty);
}

void add_service_log_routes(Api& api) {
  api.route("GET", "/services/{}/logs", {Access::kLogs, Subject::kService}, service_logs);
  api.route("GET", "/tasks/{}/logs", {Access::kLogs, Subject::kTask}, task_logs);
  api.deps().swarm.transport().serve_stream(
      "/panal.Node/Logs", {"manager"},
      [&deps = api.deps()](Peer, RpcStream& stream) { return serve_task_log(deps, stream); });
}

}  // namespace panal
