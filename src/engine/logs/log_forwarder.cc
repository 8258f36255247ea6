// Log drivers that hand entries to another program: each line of a container's own log is handed on, in
// order, also those written while no daemon ran. The container never waits for that program; one that is away
// for longer than the log files last misses entries.
#include <deque>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "container/logs/log_formats.h"
#include "container/logs/log_targets.h"
#include "engine/logs/container_logs.h"
#include "engine/logs/gelf_packets.h"
#include "engine/logs/line_joiner.h"
#include "engine/logs/log_reader.h"

namespace panal {

namespace {

using Joiner = LineJoiner<WallTime>;

/// An entry as it is sent.
struct Parcel {
  std::vector<std::string> packets;
  std::string answer;  // what the other side says when it has it
};
using Pack = std::function<Parcel(const LogEntry&)>;

Pack gelf_pack(const Container& c, const std::string& hostname) {
  const GelfStyle style = gelf_style(c.host.log_config.config).value_or(GelfStyle{});
  uint64_t id = std::hash<std::string>()(c.id + std::to_string(::getpid()));
  return [style, fields = gelf_fields(c, hostname), id](const LogEntry& entry) mutable -> Parcel {
    if (entry.text.empty()) return {};  // Graylog refuses them
    const std::string record = gelf_record(fields, entry);
    if (!style.datagrams) return {{record}, {}};
    return {gelf_packets(gelf_packed(record, style), ++id), {}};
  };
}

Pack fluentd_pack(const Container& c) {
  const FluentdStyle style = fluentd_style(c.host.log_config.config).value_or(FluentdStyle{});
  std::array<std::optional<LinePart>, 2> parts;
  return [style, source = fluentd_source(c), parts, begin = c.id.substr(0, 12),
          count = uint64_t{0}](const LogEntry& entry) mutable -> Parcel {
    const std::string id = begin + "-" +
                           std::to_string(entry.time.time_since_epoch().count() % 1'000'000'000) + "-" +
                           std::to_string(++count % 10'000'000);
    auto& part = parts[entry.is_error];
    if (entry.partial && !part) part = LinePart{id, 0, false};
    if (part) {
      ++part->number;
      part->last = !entry.partial;
    }
    const std::string chunk = style.answered ? id : "";
    Parcel out{{fluentd_record(source, entry, part, style.nanoseconds, chunk)}, chunk};
    if (!entry.partial) part.reset();
    return out;
  };
}

Pack pack_for(const Container& c, const std::string& driver, const std::string& hostname) {
  if (driver == "gelf") return gelf_pack(c, hostname);
  if (driver == "fluentd") return fluentd_pack(c);
  if (driver == "journald")
    return [fields = journal_fields(c)](const LogEntry& entry) {
      return Parcel{{journal_record(fields, entry)}, {}};
    };
  return [style = syslog_style(c, hostname, ::getpid())](const LogEntry& entry) {
    return Parcel{{syslog_record(style, entry)}, {}};
  };
}

constexpr size_t kFarBehind = 1000;  // pieces that an unfinished line may hold up

/// The way of one container's lines, from its log to the other program.
class Forwarding {
 public:
  Forwarding(Loop& loop, const LogParts& parts, LivePtr live, const std::string& driver,
             const std::string& log, std::string place_file, std::function<bool()> over)
      : loop_(loop),
        open_sink_(parts.open_sink),
        live_(std::move(live)),
        driver_(driver),
        target_(log_target(driver, live_->c.host.log_config.config).value_or(LogTarget{})),
        pack_(pack_for(live_->c, driver, parts.hostname)),
        place_file_(std::move(place_file)),
        over_(std::move(over)),
        reader_(log),
        joiner_(kFarBehind, [this](const Joiner::Line& line) {
          if (known_ > 0)
            --known_;
          else
            ready_.push_back({line.time, line.stream == 2, !line.newline, std::string(line.text)});
        }) {}

  Task<void> begin() {
    const auto words = split(std::string(trim(read_file(place_file_, 64).value_or(""))), ' ');
    std::vector<size_t> numbers;
    for (const auto& word : words)
      if (const auto n = parse_int(word); n && *n >= 0) numbers.push_back(static_cast<size_t>(*n));
    if (numbers.size() != words.size() || numbers.size() < 2 || numbers[0] == 0) {
      (void)co_await reader_.advance(loop_);  // open, it can be read to its end when the container is removed
      co_return;
    }
    known_ = numbers.size() > 2 ? numbers[2] : 0;
    co_await reader_.seek(loop_, {numbers[0], numbers[1]});
  }

  /// Sends all there is. `ended`: also a line that has no end.
  Task<void> send_all(bool ended) {
    size_t unnoted = 0;
    while (!over_()) {
      const auto place = reader_.place();
      const auto line = reader_.next();
      if (!line && co_await reader_.advance(loop_)) continue;
      if (!line && !ended) break;
      if (line) {
        const bool whole = line->text.ends_with('\n');
        places_.push_back({++pieces_, place});
        joiner_.add({line->stream, line->time,
                     std::string_view(line->text).substr(0, line->text.size() - whole), whole},
                    pieces_);
      } else {
        joiner_.give_unfinished();
      }
      for (; !ready_.empty() && !over_(); ++unnoted) {
        co_await send(pack_(ready_.front()));
        ready_.pop_front();
      }
      forget_places();
      if (!line) break;
      if (unnoted >= 1024) {
        note();
        unnoted = 0;
      }
    }
    if (unnoted > 0) note();
  }

 private:
  void forget_places() {
    const auto mark = joiner_.mark();
    while (!places_.empty() && (!mark || places_.front().first < mark->at)) places_.pop_front();
  }
  // Where a daemon after this one goes on. One that is cut short would send all of the log again.
  void note() {
    if (over_() || live_->removed || live_->c.state.phase == Phase::kRemoving) return;
    const auto mark = joiner_.mark();
    const auto place = mark ? places_.front().second : reader_.place();
    const size_t given = mark ? mark->given : 0;
    const std::string fresh = place_file_ + ".new";
    if (write_file(fresh, std::to_string(place.number) + " " + std::to_string(place.offset) + " " +
                              std::to_string(given)))
      ::rename(fresh.c_str(), place_file_.c_str());
  }
  Task<void> wait(Duration pause) {
    const MonoTime due = loop_.now() + pause;
    while (loop_.now() < due && !over_()) (void)co_await live_->changed.wait(loop_, due - loop_.now());
  }
  Task<Result<>> try_to_send(const Parcel& parcel) {
    if (sink_ && target_.renewed_after > Duration{0} && loop_.now() - opened_ > target_.renewed_after)
      sink_.reset();
    if (!sink_) {
      CO_TRY(sink_, co_await open_sink_(target_.address));
      opened_ = loop_.now();
    }
    for (const auto& packet : parcel.packets) CO_TRYV(co_await sink_->send(packet, parcel.answer));
    co_return Result<>{};
  }
  Task<void> send(const Parcel& parcel) {
    if (parcel.packets.empty()) co_return;
    Duration pause = target_.pause;
    for (int64_t tries = 0; !over_(); ++tries) {
      const auto sent = co_await try_to_send(parcel);
      if (sent) {
        away_ = false;
        co_return;
      }
      sink_.reset();
      if (!std::exchange(away_, true))
        log::warn(
            "msg=\"failed to send logs to the log server\" driver={} container={} address={} error=\"{}\"",
            driver_, live_->c.id, target_.address.target, sent.error().message);
      if (target_.most_retries && tries >= *target_.most_retries) co_return;
      co_await wait(pause);
      pause = std::min<Duration>(std::max<Duration>(pause * 2, 1ms), std::max<Duration>(60s, target_.pause));
    }
  }

  Loop& loop_;
  OpenLogSink open_sink_;
  LivePtr live_;
  const std::string driver_;
  const LogTarget target_;
  Pack pack_;
  const std::string place_file_;
  const std::function<bool()> over_;
  LogReader reader_;
  std::deque<LogEntry> ready_;
  size_t known_ = 0;  // entries after the noted place that were sent before
  Joiner joiner_;
  size_t pieces_ = 0;
  /// Of pieces that belong to unfinished lines, or follow.
  std::deque<std::pair<size_t, LogReader::Place>> places_;
  std::unique_ptr<LogSink> sink_;
  MonoTime opened_;
  bool away_ = false;
};

}  // namespace

Task<Result<>> ContainerLogs::check(const Container& c) {
  CO_TRY(const LogPlan plan, log_plan(c.host.log_config));
  if (plan.forward.empty()) co_return Result<>{};
  CO_TRY(const LogTarget target, log_target(plan.forward, c.host.log_config.config));
  if (!target.must_answer) co_return Result<>{};
  auto opened = co_await parts_.open_sink(target.address);
  if (opened) co_return Result<>{};
  co_return fail(
      Code::kInternal,
      "failed to create task for container: failed to initialize logging driver: " +
          (plan.forward == "journald" ? "journald is not enabled on this host" : opened.error().message));
}

// While the container runs, and after its end until all is handed over; one at a time for each. What a
// container with --rm said last is still handed over when its files are gone.
Task<void> ContainerLogs::forward(LivePtr live, std::string driver) {
  const auto up = [&] { return is_running(live->c.state.phase) && !is_gone(live); };
  std::optional<MonoTime> patient_until;
  const auto over = [&] {
    if (is_gone(live) && !patient_until) patient_until = loop_.now() + 10s;
    return stopping_ || (patient_until && loop_.now() > *patient_until);
  };
  Forwarding forwarding(loop_, parts_, live, driver, path(live->c), folder_ + "/" + live->c.id + "/forwarded",
                        over);
  co_await forwarding.begin();
  while (!over()) {
    const bool was_up = up();
    if (was_up) ring_when_it_grows(live);
    co_await forwarding.send_all(!was_up);
    if (!was_up && !up()) break;
    while (was_up && !live->log_grown && up()) (void)co_await live->changed.wait(loop_);
  }
  live->log_moves = false;
}

}  // namespace panal
