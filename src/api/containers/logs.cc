// The logs endpoint. engine/logs/ owns the files and their rotation.
#include "api/api.h"
#include "api/body.h"
#include "api/containers/streams.h"
#include "base/text.h"
#include "engine/containers/transitions.h"

namespace panal {

Result<> check_log_readable(const Container& c) {
  if (c.host.log_config.type == "none")
    return fail(Code::kUnsupported, "configured logging driver does not support reading");
  return {};
}

static constexpr size_t kMaxBatchBytes = 32 << 10;

static Task<Result<>> handle_logs(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  CO_TRY(const LogQuery query, parse_log_query(call.request(), deps.loop.wall_now()));
  if (live->record.state.phase == Phase::kRemoving || live->record.state.phase == Phase::kDead)
    co_return fail(Code::kConflict, "can not get logs from container which is dead or marked for removal");
  CO_TRYV(check_log_readable(live->record));
  const bool tty = live->record.config.tty;
  // A container that started less than 100 ms ago may not have written anything yet. Docker responds to a
  // start more slowly, so clients expect its first output to be there.
  // The output of one that is exiting is complete, and --rm would delete it after the teardown.
  if (!query.follow && live->state() != lifecycle::State::kExiting)
    co_await wait_for_startup_grace(deps.loop, live);
  // A disconnect wakes the LogStreamer, which waits for this event while it follows the log.
  call.http.on_close([live, &deps] { live->changed.notify(deps.loop); });
  CO_TRYV(co_await call.http.begin_chunked(200, stream_type(call.request(), tty)));
  std::string lines;  // batched while more are available
  const auto flush = [&]() -> Task<Result<>> {
    const std::string out = std::exchange(lines, {});
    co_return out.empty() ? Result<>{} : co_await call.http.write(out);
  };
  const auto write = [&](const LogLine& line, const std::string& text) -> Task<Result<>> {
    lines += tty ? text : stream_frame(line.stream, text);
    co_return lines.size() < kMaxBatchBytes ? Result<>{} : co_await flush();
  };
  CO_TRYV(co_await follow_log(deps, live, query, [&call] { return call.http.is_closed(); }, write, flush));
  co_return co_await call.http.end_chunked();
}

namespace {

// Streams the log of one container to one client, across rotated files. conmon writes a raw log. With the
// json-file driver, the daemon converts it to JSON files, and `json_` is set: the streamer reads those files
// and is woken through `live_->changed`. With other drivers, it reads and watches the raw log itself.
class LogStreamer {
 public:
  LogStreamer(ApiDeps& deps, LivePtr live, LogQuery query, std::function<bool()> is_cancelled,
              LogWriter write, LogFlush flush)
      : deps_(deps),
        live_(std::move(live)),
        query_(query),
        is_cancelled_(std::move(is_cancelled)),
        write_(std::move(write)),
        flush_(std::move(flush)),
        json_(deps_.containers.logs().json_log(live_)),
        path_(json_ ? json_->path() : deps_.containers.logs().path(live_->record)),
        reader_(json_ ? LogReader(path_, [log = json_] { return log->segments(); }) : LogReader(path_)),
        details_(query_.details ? format_log_details(log_attributes(live_->record)) + " " : "") {
    // The daemon converts the raw log more often while it has followers.
    if (json_ && query_.follow) ++json_->followers;
  }
  LogStreamer(const LogStreamer&) = delete;
  LogStreamer& operator=(const LogStreamer&) = delete;
  ~LogStreamer() {
    if (json_ && query_.follow) --json_->followers;
  }

  // Sends the lines that exist. With `follow`, it then sends new ones until the container exits, the `until`
  // time has passed or the caller cancels.
  Task<Result<>> run() {
    co_await catch_up();
    watch();
    if (query_.tail)
      // `pending_` has the newest lines, which are not in the file yet. The file supplies the rest.
      CO_TRYV(co_await reader_.seek_tail(deps_.loop, *query_.tail - trim_pending_to_tail(),
                                         [this](const LogLine& entry) { return matches(entry); }));
    if (query_.since && !query_.tail) co_await reader_.seek_time(deps_.loop, *query_.since);
    wake_at_until();
    for (bool first = true;; first = false) {
      const bool running = may_write_more();
      // The container has exited since the previous pass, so its last output must still be converted.
      if (!first && !running) co_await catch_up();
      CO_TRYV(co_await send_available());
      if (is_cancelled_()) co_return Result<>{};
      if (!query_.follow || !running || live_->removed) co_return co_await send_pending();
      if (query_.until && deps_.loop.wall_now() > *query_.until) co_return Result<>{};
      // The log is complete before the state changes, so one more pass after an exit reads everything.
      if (!may_write_more()) continue;
      if (json_)
        co_await live_->changed.wait(deps_.loop, 5s);
      else
        co_await watch_->wait_for_change(live_->changed);
    }
  }

 private:
  // Returns true while the run of the container in which the request arrived has not ended. A restart does
  // not continue the stream, because Compose and log viewers open a new one at each start event.
  bool may_write_more() const {
    return live_->exit_count == run_ && lifecycle::holds_resources(live_->state());
  }
  bool matches(const LogLine& entry) const {
    return (entry.stream == 1 ? query_.out : query_.err) && (!query_.since || entry.time >= *query_.since) &&
           (!query_.until || entry.time <= *query_.until);
  }
  // Converts the raw log. Afterwards, all output so far is in the JSON file or in `pending_`.
  Task<void> catch_up() {
    if (!json_) co_return;
    pending_.clear();
    const auto converted = co_await deps_.containers.logs().convert(live_);
    for (const auto& line : split(converted.pending_lines, '\n'))
      if (auto entry = parse_log_line(line); entry && matches(*entry)) pending_.push_back(std::move(*entry));
  }
  // Trims `pending_` to the requested tail, and returns how many of its lines will be sent.
  size_t trim_pending_to_tail() {
    if (query_.follow && is_up(live_->record.state.phase))
      pending_.clear();  // they will arrive through the file
    if (pending_.size() > *query_.tail)
      pending_.erase(pending_.begin(), pending_.end() - static_cast<ptrdiff_t>(*query_.tail));
    return pending_.size();
  }
  // Starts to watch the raw log for writes. It is called again for each new file after a rotation.
  void watch() {
    if (query_.follow && !json_) watch_ = deps_.watch_file(path_);
  }
  // Wakes run() at the `until` time, so that the stream ends even if the container writes nothing.
  void wake_at_until() {
    if (!query_.follow || !query_.until) return;
    deps_.loop.call_after(std::max<Duration>(*query_.until - deps_.loop.wall_now(), Duration{0}),
                          [weak = std::weak_ptr(live_), &loop = deps_.loop] {
                            if (const auto entry = weak.lock()) entry->changed.notify(loop);
                          });
  }
  // Sends the matching lines from the reader's position to the end of the newest file.
  Task<Result<>> send_available() {
    for (;;) {
      const auto line = reader_.next();
      if (is_cancelled_()) co_return Result<>{};
      if (!line) {
        if (!co_await reader_.advance(deps_.loop)) break;
        watch();
        continue;
      }
      if (matches(*line)) CO_TRYV(co_await send_line(*line));
      if (++lines_ % 1024 == 0) co_await deps_.loop.yield();  // lets other requests run
    }
    co_return flush_ ? co_await flush_() : Result<>{};
  }
  Task<Result<>> send_pending() {
    for (const auto& line : pending_) CO_TRYV(co_await send_line(line));
    co_return flush_ ? co_await flush_() : Result<>{};
  }
  // Sends one log entry, which may be only a part of a line. The timestamp and details precede the first
  // part.
  Task<Result<>> send_line(const LogLine& line) {
    std::string text;
    if (line_start_[line.stream]) {
      if (query_.timestamps) text += rfc3339_nano(line.time) + " ";
      text += details_;
    }
    line_start_[line.stream] = line.text.ends_with('\n');
    text += line.text;
    co_return co_await write_(line, text);
  }

  ApiDeps& deps_;
  const LivePtr live_;
  const uint64_t run_ = live_->exit_count;
  const LogQuery query_;
  const std::function<bool()> is_cancelled_;
  const LogWriter write_;
  const LogFlush flush_;
  const std::shared_ptr<JsonLog> json_;
  const std::string path_;
  LogReader reader_;
  const std::string details_;
  std::unique_ptr<FileWatch> watch_;
  // The matching output that is not in the JSON file yet.
  std::vector<LogLine> pending_;
  // Whether the next chunk of each stream (1 is stdout, 2 is stderr) begins a line and so gets the prefix.
  bool line_start_[3] = {true, true, true};
  size_t lines_ = 0;
};

}  // namespace

Task<Result<>> follow_log(ApiDeps& deps, LivePtr live, LogQuery query, std::function<bool()> is_cancelled,
                          LogWriter write, LogFlush flush) {
  LogStreamer streamer(deps, std::move(live), query, std::move(is_cancelled), std::move(write),
                       std::move(flush));
  co_return co_await streamer.run();
}

void add_container_log_routes(Api& api) {
  api.route("GET", "/containers/{}/logs", {Access::kLogs, Subject::kContainer}, handle_logs,
            RouteScope::kSwarmTasks);
}

}  // namespace panal
