// Containers: logs. The files and their turns are those of node/logs/.
#include "api/api.h"
#include "api/body.h"
#include "api/containers/streams.h"
#include "base/text.h"

namespace panal {

Result<> readable_log(const Container& c) {
  if (c.host.log_config.type == "none")
    return fail(Code::kUnsupported, "configured logging driver does not support reading");
  return {};
}

static constexpr size_t kMostAtOnce = 32 << 10;

static Task<Result<>> logs(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const LivePtr live, p.containers.find(call.arg()));
  CO_TRY(const LogQuery query, parse_log_query(call.request(), p.loop.wall_now()));
  if (live->c.state.phase == Phase::kRemoving || live->c.state.phase == Phase::kDead)
    co_return fail(Code::kConflict, "can not get logs from container which is dead or marked for removal");
  CO_TRYV(readable_log(live->c));
  const bool tty = live->c.config.tty;
  for (Duration left; !query.follow && (left = first_moment_left(live->c, p.loop.wall_now())) > Duration{0};)
    co_await live->changed.wait(p.loop, left);
  call.http.on_close([live, &p] { live->changed.notify(p.loop); });
  CO_TRYV(co_await call.http.begin(200, stream_type(call.request(), tty)));
  std::string lines;  // many go at once, as long as there are more
  const auto flush = [&]() -> Task<Result<>> {
    const std::string out = std::exchange(lines, {});
    co_return out.empty() ? Result<>{} : co_await call.http.write(out);
  };
  const auto write = [&](const LogLine& line, const std::string& text) -> Task<Result<>> {
    lines += tty ? text : stream_frame(line.stream, text);
    co_return lines.size() < kMostAtOnce ? Result<>{} : co_await flush();
  };
  CO_TRYV(co_await follow_log(p, live, query, [&call] { return call.http.closed(); }, write, flush));
  co_return co_await call.http.end();
}

namespace {

/// One reader of a container's log, whatever file that is in.
class LogTeller {
 public:
  LogTeller(ApiParts& p, LivePtr live, LogQuery q, std::function<bool()> gone, LogWriter write,
            LogFlush flush)
      : p_(p),
        live_(std::move(live)),
        q_(std::move(q)),
        gone_(std::move(gone)),
        write_(std::move(write)),
        flush_(std::move(flush)),
        json_(p_.containers.logs().json(live_)),
        path_(json_ ? json_->path() : p_.containers.logs().path(live_->c)),
        reader_(json_ ? LogReader(path_, [log = json_] { return log->segments(); }) : LogReader(path_)),
        details_(q_.details ? details_text(log_attributes(live_->c)) + " " : "") {
    if (json_ && q_.follow) ++json_->followers;
  }
  LogTeller(const LogTeller&) = delete;
  LogTeller& operator=(const LogTeller&) = delete;
  ~LogTeller() {
    if (json_ && q_.follow) --json_->followers;
  }

  Task<Result<>> run() {
    co_await catch_up();
    watch();
    if (q_.tail)
      CO_TRYV(co_await reader_.seek_tail(p_.loop, *q_.tail - count_late(),
                                         [this](const LogLine& l) { return keeps(l); }));
    if (q_.since && !q_.tail) co_await reader_.seek_time(p_.loop, *q_.since);
    wake_at_end();
    for (bool first = true;; first = false) {
      const bool running = may_say_more();
      if (!first && !running) co_await catch_up();
      CO_TRYV(co_await tell_all());
      if (gone_()) co_return Result<>{};
      if (!q_.follow || !running || live_->removed) co_return co_await tell_late();
      if (q_.until && p_.loop.wall_now() > *q_.until) co_return Result<>{};
      // The log was complete before the state changed, so after an end one more pass sees everything.
      if (!may_say_more()) continue;
      if (json_)
        co_await live_->changed.wait(p_.loop, 5s);
      else
        co_await watch_->changed(live_->changed);
    }
  }

 private:
  // Following ends with the run. Compose and log viewers open a new stream at each start event.
  bool may_say_more() const {
    return live_->exits == run_ && (is_up(live_->c.state.phase) || live_->mutex.locked());
  }
  bool keeps(const LogLine& l) const {
    return (l.stream == 1 ? q_.out : q_.err) && (!q_.since || l.time >= *q_.since) &&
           (!q_.until || l.time <= *q_.until);
  }
  // What the container has written is in the file now, or else in `late_`.
  Task<void> catch_up() {
    if (!json_) co_return;
    late_.clear();
    const auto moved = co_await p_.containers.logs().move(live_);
    for (const auto& line : split(moved.rest, '\n'))
      if (auto l = parse_log_line(line); l && keeps(*l)) late_.push_back(std::move(*l));
  }
  size_t count_late() {
    if (q_.follow && is_up(live_->c.state.phase)) late_.clear();  // it comes by the file
    if (late_.size() > *q_.tail) late_.erase(late_.begin(), late_.end() - static_cast<ptrdiff_t>(*q_.tail));
    return late_.size();
  }
  void watch() {
    if (q_.follow && !json_) watch_ = p_.watch_file(path_);
  }
  void wake_at_end() {
    if (!q_.follow || !q_.until) return;
    p_.loop.call_after(std::max<Duration>(*q_.until - p_.loop.wall_now(), Duration{0}),
                       [weak = std::weak_ptr(live_), &loop = p_.loop] {
                         if (const auto l = weak.lock()) l->changed.notify(loop);
                       });
  }
  Task<Result<>> tell_all() {
    for (;;) {
      const auto line = reader_.next();
      if (gone_()) co_return Result<>{};
      if (!line) {
        if (!co_await reader_.advance(p_.loop)) break;
        watch();
        continue;
      }
      if (keeps(*line)) CO_TRYV(co_await tell(*line));
      if (++lines_ % 1024 == 0) co_await p_.loop.yield();  // others have their turn
    }
    co_return flush_ ? co_await flush_() : Result<>{};
  }
  Task<Result<>> tell_late() {
    for (const auto& line : late_) CO_TRYV(co_await tell(line));
    co_return flush_ ? co_await flush_() : Result<>{};
  }
  Task<Result<>> tell(const LogLine& line) {
    std::string text;
    if (line_start_[line.stream]) {
      if (q_.timestamps) text += rfc3339_nano(line.time) + " ";
      text += details_;
    }
    line_start_[line.stream] = line.text.ends_with('\n');
    text += line.text;
    co_return co_await write_(line, text);
  }

  ApiParts& p_;
  const LivePtr live_;
  const uint64_t run_ = live_->exits;
  const LogQuery q_;
  const std::function<bool()> gone_;
  const LogWriter write_;
  const LogFlush flush_;
  const std::shared_ptr<JsonLog> json_;
  const std::string path_;
  LogReader reader_;
  const std::string details_;
  std::unique_ptr<FileWatch> watch_;
  std::vector<LogLine> late_;
  bool line_start_[3] = {true, true, true};
  size_t lines_ = 0;
};

}  // namespace

Task<Result<>> follow_log(ApiParts& p, LivePtr live, LogQuery q, std::function<bool()> gone, LogWriter write,
                          LogFlush flush) {
  LogTeller teller(p, std::move(live), std::move(q), std::move(gone), std::move(write), std::move(flush));
  co_return co_await teller.run();
}

void add_container_log_routes(Api& api) {
  api.route("GET", "/containers/{}/logs", [&api](Call& c) { return logs(api, c); }, Reach::kTasks);
}

}  // namespace panal
