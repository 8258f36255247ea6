// Logs of services and tasks: every node reads its own containers' logs, the manager that was asked merges
// them.
#include <algorithm>

#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/containers/streams.h"
#include "base/host_port.h"
#include "base/text.h"
#include "model/cluster_json.h"
#include "model/swarm_ports.h"

namespace panal {

struct LogRequest {
  std::string task;
  bool out = true, err = true, follow = false, details = false;
  int64_t tail = -1, since = 0, until = 0;
};
template <class A>
void fields(A& a, LogRequest& r) {
  a("Task", r.task), a("Out", r.out), a("Err", r.err), a("Follow", r.follow), a("Tail", r.tail),
      a("Since", r.since), a("Until", r.until);
  a.opt("Details", r.details);
}
struct LogRecord {
  int64_t time = 0;
  int stream = 1;
  std::string text;     // base64: a program may write any bytes
  std::string details;  // as `--details` shows them
};
template <class A>
void fields(A& a, LogRecord& r) {
  a("T", r.time), a("S", r.stream), a("X", r.text);
  a.opt("D", r.details);
}

// On the node that ran the task.
static Task<Result<>> serve_log(Api& api, RpcStream& stream) {
  ApiParts& p = api.parts();
  CO_TRY(auto first, co_await stream.read());
  if (!first) co_return fail(Code::kInvalid, "invalid log request: the message is missing");
  CO_TRY(const auto request, from_text<LogRequest>(*first));
  LivePtr live;
  for (const auto& [id, candidate] : p.containers.all())
    if (auto label = candidate->c.config.labels.find("com.docker.swarm.task.id");
        label != candidate->c.config.labels.end() && label->second == request.task)
      live = candidate;
  if (!live) co_return fail(Code::kNotFound, "task " + request.task + " has no container on this node");
  CO_TRYV(readable_log(live->c));
  LogQuery q;
  q.out = request.out, q.err = request.err, q.follow = request.follow;
  if (request.tail >= 0) q.tail = static_cast<size_t>(request.tail);
  if (request.since) q.since = WallTime(Duration(request.since));
  if (request.until) q.until = WallTime(Duration(request.until));
  const std::string details = request.details ? details_text(log_attributes(live->c)) : "";
  bool gone = false;
  const auto write = [&](const LogLine& line, const std::string& text) -> Task<Result<>> {
    LogRecord record{line.time.time_since_epoch().count(), line.stream, base64(text), details};
    auto sent = co_await stream.write(to_text(record));
    if (!sent) gone = true;
    co_return sent;
  };
  co_return co_await follow_log(p, live, q, [&gone] { return gone; }, write);
}

namespace {

struct TaskSource {
  ClusterTask task;
  std::string address;
};

/// A program writes a line in pieces, and the log keeps them so. Clients are told whole lines, or as much of
/// a long one as Docker's have at once.
class WholeLines {
 public:
  /// The line that the piece ends, with the time of its beginning.
  std::optional<LogRecord> add(LogRecord piece) {
    last_ = piece.time;
    auto& line = open_[piece.stream];
    if (line)
      line->text += piece.text;
    else
      line = std::move(piece);
    if (!line->text.ends_with('\n') && line->text.size() < kLongest) return std::nullopt;
    return std::exchange(line, std::nullopt);
  }
  /// From when on to read again, where the log broke off; 0: all.
  int64_t begin_again() {
    int64_t from = last_ ? last_ + 1 : 0;
    for (auto& [stream, line] : open_)
      if (line) from = std::min(from, line->time);
    open_.clear();
    return from;
  }
  /// What the program has left unfinished; other tasks' lines follow.
  std::optional<LogRecord> rest() {
    for (auto& [stream, line] : open_) {
      if (!line) continue;
      line->text += '\n';
      return std::exchange(line, std::nullopt);
    }
    return std::nullopt;
  }

 private:
  static constexpr size_t kLongest = 16 << 10;
  std::map<int, std::optional<LogRecord>> open_;
  int64_t last_ = 0;  // time of the last piece
};

/// The log of one task, read from its node line by line, as fast as the client takes them.
class TaskLog {
 public:
  explicit TaskLog(TaskSource from) : from_(std::move(from)) {}
  const ClusterTask& task() const { return from_.task; }
  const std::optional<LogRecord>& line() const { return line_; }  // none: the end
  /// Why there was an end before that of the log. A container that was removed has none.
  const std::optional<Error>& failure() const { return failure_; }

  Task<void> begin(Transport& transport, LogRequest request) {
    request.task = from_.task.meta.id;
    ended_ = false;
    failure_.reset();
    auto opened = co_await transport.open(HostPort{from_.address, kPeerPort}.text(), "/panal.Node/Logs");
    if (!opened) failure_ = Error{Code::kUnavailable, "node " + from_.task.node_id + " is not available"};
    if (!opened || cancelled_) co_return;
    stream_ = std::move(*opened);
    if (auto asked = co_await stream_->write(to_text(request)); !asked) co_return fail_with(asked.error());
    stream_->finish();
    co_await next();
  }
  /// Goes on where it broke off.
  Task<void> resume(Transport& transport, LogRequest request) {
    if (const int64_t from = lines_.begin_again()) request.since = from;
    co_await begin(transport, std::move(request));
  }
  Task<void> next() {
    line_.reset();
    while (!line_ && !ended_) {
      auto message = co_await stream_->read();
      if (!message) co_return fail_with(message.error());
      auto piece = *message ? from_text<LogRecord>(**message) : fail(Code::kNotFound, "");
      if (piece) {
        piece->text = unbase64(piece->text).value_or("");
        line_ = lines_.add(std::move(*piece));
      } else {
        ended_ = true;
      }
    }
    if (!line_) line_ = lines_.rest();
  }
  void cancel() {
    cancelled_ = true;
    if (stream_) stream_->cancel();
  }

 private:
  void fail_with(const Error& error) {
    ended_ = true;
    if (error.code != Code::kNotFound) failure_ = error;
  }

  TaskSource from_;
  std::unique_ptr<RpcStream> stream_;
  WholeLines lines_;
  std::optional<LogRecord> line_;
  std::optional<Error> failure_;
  bool ended_ = false, cancelled_ = false;
};

// The tasks there are now, and whether there may be more: with follow they are asked for again whenever the
// store changed.
struct Sources {
  std::vector<TaskSource> tasks;
  bool more = true;
  std::set<std::string> missing;  // why some cannot be read
};
using FindSources = std::function<Sources(const Manager&)>;

std::string line_text(const LogQuery& q, const LogRecord& r, const ClusterTask& task) {
  std::string out;
  if (q.timestamps) out += rfc3339_nano(WallTime(Duration(r.time))) + " ";
  if (q.details)
    out += (r.details.empty() ? "" : r.details + ",") + "com.docker.swarm.node.id=" + task.node_id +
           ",com.docker.swarm.service.id=" + task.service_id + ",com.docker.swarm.task.id=" + task.meta.id +
           " ";
  return out + r.text;
}

/// One client's wish to see the logs of tasks.
class LogStream {
 public:
  LogStream(ApiParts& parts, Call& call, LogQuery query, bool tty)
      : p_(parts), call_(call), q_(std::move(query)), tty_(tty) {}

  Task<Result<>> run(const FindSources& find) {
    call_.http.on_close([this] {
      for (auto& log : logs_) log.cancel();
      if (const ManagerPtr m = p_.swarm->manager()) m->changed().notify(p_.loop);
    });
    CO_TRYV(co_await call_.http.begin(
        200, tty_ ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream"));
    if (q_.follow)
      co_await follow(find);
    else if (const ManagerPtr m = p_.swarm->manager())
      CO_TRYV(co_await merge(find(*m)));
    co_return co_await call_.http.end();
  }

 private:
  LogRequest request(std::optional<size_t> tail) const {
    LogRequest r;
    r.out = q_.out;
    r.err = q_.err;
    r.follow = q_.follow;
    r.details = q_.details;
    if (tail) r.tail = static_cast<int64_t>(*tail);
    if (q_.since) r.since = q_.since->time_since_epoch().count();
    if (q_.until) r.until = q_.until->time_since_epoch().count();
    return r;
  }
  Task<Result<>> send(const TaskLog& log) {
    const std::string text = line_text(q_, *log.line(), log.task());
    co_return tty_ ? co_await call_.http.write(text)
                   : co_await call_.http.write(stream_frame(log.line()->stream, text));
  }

  // All there is, by time: the oldest of the lines that come next goes first.
  Task<Result<>> merge(const Sources& sources) {
    Scope begin;
    for (const auto& s : sources.tasks)
      begin.spawn(logs_.emplace_back(s).begin(p_.swarm->transport(), request(q_.tail)));
    co_await begin.join();
    for (;;) {
      TaskLog* first = nullptr;
      for (auto& log : logs_)
        if (log.line() && (!first || log.line()->time < first->line()->time)) first = &log;
      if (call_.http.closed()) co_return Result<>{};
      if (!first) co_return co_await tell_missing(sources.missing);
      CO_TRYV(co_await send(*first));
      co_await first->next();
    }
  }
  // In Docker's words; the stock client ends with them and fails.
  Task<Result<>> tell_missing(std::set<std::string> reasons) {
    constexpr int kSystemError = 3;
    for (const auto& log : logs_)
      if (log.failure()) reasons.insert(log.failure()->message);
    if (reasons.empty() || tty_) co_return Result<>{};
    co_return co_await call_.http.write(stream_frame(
        kSystemError,
        "Error grabbing logs: rpc error: code = Unknown desc = warning: incomplete log stream. some logs "
        "could not be retrieved for the following reasons: " +
            join(std::vector(reasons.begin(), reasons.end()), ", ") + "\n"));
  }

  // As it comes, also of tasks that begin meanwhile.
  Task<void> follow(const FindSources& find) {
    Scope readers;
    for (auto tail = q_.tail; !call_.http.closed(); tail.reset()) {
      const ManagerPtr m = p_.swarm->manager();
      if (!m) break;
      const Sources now = find(*m);
      for (const auto& s : now.tasks) {
        const auto known =
            std::ranges::find_if(logs_, [&](const TaskLog& l) { return l.task().meta.id == s.task.meta.id; });
        if (known == logs_.end())
          readers.spawn(tell(logs_.emplace_back(s), tail));
        else if (known->failure() && known->failure()->code == Code::kUnavailable)  // the node was away
          readers.spawn(tell_on(*known));
      }
      if (!now.more) break;
      (void)co_await m->changed().wait(p_.loop, 5s);
    }
    co_await readers.join();
  }
  Task<void> tell(TaskLog& log, std::optional<size_t> tail) {
    co_await log.begin(p_.swarm->transport(), request(tail));
    co_await tell_lines(log);
  }
  Task<void> tell_on(TaskLog& log) {
    co_await log.resume(p_.swarm->transport(), request({}));
    co_await tell_lines(log);
  }
  Task<void> tell_lines(TaskLog& log) {
    while (log.line() && !call_.http.closed()) {
      if (!co_await send(log)) co_return log.cancel();
      co_await log.next();
    }
  }

  ApiParts& p_;
  Call& call_;
  const LogQuery q_;
  const bool tty_;
  std::list<TaskLog> logs_;
};

Task<Result<>> stream_logs(Api& api, Call& call, FindSources find, bool tty) {
  CO_TRY(LogQuery query, parse_log_query(call.request(), api.parts().loop.wall_now()));
  LogStream stream(api.parts(), call, std::move(query), tty);
  co_return co_await stream.run(find);
}

}  // namespace

static void add_source(const Manager& m, const ClusterTask& t, Sources& out) {
  const Node* n = m.store().node(t.node_id);
  if (!n || t.status.state < TaskState::kStarting) return;
  if (n->state == NodeState::kReady)
    out.tasks.push_back({t, n->address});
  else
    out.missing.insert("node " + t.node_id + " is not available");
}

static Task<Result<>> service_logs(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Service* s, find_service(*m, call.arg()));
  const auto sources = [id = s->meta.id](const Manager& now) {
    Sources out{{}, now.store().service(id) != nullptr, {}};
    for (const auto& task_id : now.store().by.tasks_of(id)) add_source(now, *now.store().task(task_id), out);
    return out;
  };
  const bool tty = s->spec.task.container.tty;
  co_return co_await stream_logs(api, call, sources, tty);
}

static Task<Result<>> task_logs(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const ClusterTask* t, find_task(*m, call.arg()));
  const auto sources = [id = t->meta.id](const Manager& now) {
    const ClusterTask* t = now.store().task(id);
    Sources out{{}, t && !terminal(t->status.state), {}};
    if (t) add_source(now, *t, out);
    return out;
  };
  const bool tty = t->spec.container.tty;
  co_return co_await stream_logs(api, call, sources, tty);
}

void add_service_log_routes(Api& api) {
  api.route("GET", "/services/{}/logs", [&api](Call& c) { return service_logs(api, c); });
  api.route("GET", "/tasks/{}/logs", [&api](Call& c) { return task_logs(api, c); });
  api.parts().swarm->transport().serve_stream(
      "/panal.Node/Logs", {"manager"}, [&api](Peer, RpcStream& stream) { return serve_log(api, stream); });
}

}  // namespace panal
