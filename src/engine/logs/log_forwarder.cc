// Forwards a container's log to a log server, in order and including the lines written while no daemon ran.
// The container never waits for the server. Entries are lost if the server is unreachable until their file is
// rotated away.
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

// An encoded log entry.
struct Message {
  std::vector<std::string> packets;
  std::string expected_ack;  // empty if the server sends none
};
using Encoder = std::function<Message(const LogEntry&)>;

Encoder gelf_encoder(const Container& c, const std::string& hostname) {
  const GelfOptions options = parse_gelf_options(c.host.log_config.config).value_or(GelfOptions{});
  uint64_t id = std::hash<std::string>()(c.id + std::to_string(::getpid()));
  return [options, fields = gelf_fields(c, hostname), id](const LogEntry& entry) mutable -> Message {
    if (entry.text.empty()) return {};  // Graylog rejects empty messages
    const std::string record = gelf_record(fields, entry);
    if (!options.udp) return {{record}, {}};
    return {split_gelf_message(compress_gelf(record, options), ++id), {}};
  };
}

Encoder fluentd_encoder(const Container& c) {
  const FluentdOptions options = parse_fluentd_options(c.host.log_config.config).value_or(FluentdOptions{});
  std::array<std::optional<PartialMessage>, 2> partials;
  return [options, source = fluentd_source(c), partials, short_id = c.id.substr(0, 12),
          count = uint64_t{0}](const LogEntry& entry) mutable -> Message {
    const std::string id = short_id + "-" +
                           std::to_string(entry.time.time_since_epoch().count() % 1'000'000'000) + "-" +
                           std::to_string(++count % 10'000'000);
    auto& partial = partials[entry.is_stderr];
    if (entry.partial && !partial) partial = PartialMessage{id, 0, false};
    if (partial) {
      ++partial->number;
      partial->last = !entry.partial;
    }
    const std::string chunk = options.request_ack ? id : "";
    Message out{{fluentd_record(source, entry, partial, options.nanoseconds, chunk)}, chunk};
    if (!entry.partial) partial.reset();
    return out;
  };
}

Encoder make_encoder(const Container& c, const std::string& driver, const std::string& hostname) {
  if (driver == "gelf") return gelf_encoder(c, hostname);
  if (driver == "fluentd") return fluentd_encoder(c);
  if (driver == "journald")
    return [fields = journal_fields(c)](const LogEntry& entry) {
      return Message{{journal_record(fields, entry)}, {}};
    };
  return [options = syslog_options(c, hostname, ::getpid())](const LogEntry& entry) {
    return Message{{syslog_record(options, entry)}, {}};
  };
}

constexpr size_t kMaxPartialLineLag = 1000;  // in chunks

// Forwards the log of one container and saves how far it has come.
class LogForwarder {
 public:
  LogForwarder(Loop& loop, const ContainerLogsDeps& deps, LivePtr live, const std::string& driver,
               const std::string& log, std::string checkpoint_path, std::function<bool()> should_stop)
      : loop_(loop),
        open_sink_(deps.open_sink),
        live_(std::move(live)),
        driver_(driver),
        target_(parse_log_target(driver, live_->record.host.log_config.config).value_or(LogTarget{})),
        encode_(make_encoder(live_->record, driver, deps.hostname)),
        checkpoint_path_(std::move(checkpoint_path)),
        should_stop_(std::move(should_stop)),
        reader_(log),
        joiner_(kMaxPartialLineLag, [this](const Joiner::Line& line) {
          if (to_skip_ > 0)
            --to_skip_;
          else
            ready_.push_back({line.time, line.stream == 2, !line.newline, std::string(line.text)});
        }) {}

  Task<void> open() {
    const auto fields = split(std::string(trim(read_file(checkpoint_path_, 64).value_or(""))), ' ');
    std::vector<size_t> numbers;
    for (const auto& word : fields)
      if (const auto n = parse_int(word); n && *n >= 0) numbers.push_back(static_cast<size_t>(*n));
    if (numbers.size() != fields.size() || numbers.size() < 2 || numbers[0] == 0) {
      // an open file stays readable after the container is removed
      (void)co_await reader_.advance(loop_);
      co_return;
    }
    to_skip_ = numbers.size() > 2 ? numbers[2] : 0;
    co_await reader_.seek(loop_, {numbers[0], numbers[1]});
  }

  // Sends all available lines. If the container has `exited`, that includes an unfinished line.
  Task<void> send_all(bool exited) {
    size_t unsaved = 0;
    while (!should_stop_()) {
      const auto position = reader_.position();
      const auto line = reader_.next();
      if (!line && co_await reader_.advance(loop_)) continue;
      if (!line && !exited) break;
      if (line) {
        const bool complete = line->text.ends_with('\n');
        positions_.push_back({++chunk_count_, position});
        joiner_.add({line->stream, line->time,
                     std::string_view(line->text).substr(0, line->text.size() - complete), complete},
                    chunk_count_);
      } else {
        joiner_.flush();
      }
      for (; !ready_.empty() && !should_stop_(); ++unsaved) {
        co_await send(encode_(ready_.front()));
        ready_.pop_front();
      }
      trim_positions();
      if (!line) break;
      if (unsaved >= 1024) {
        save_checkpoint();
        unsaved = 0;
      }
    }
    if (unsaved > 0) save_checkpoint();
  }

 private:
  void trim_positions() {
    const auto resume_point = joiner_.resume_point();
    while (!positions_.empty() && (!resume_point || positions_.front().first < resume_point->offset))
      positions_.pop_front();
  }
  // Saves where the next daemon resumes. The write is atomic, because a truncated checkpoint would cause the
  // whole log to be sent again.
  void save_checkpoint() {
    if (should_stop_() || live_->removed || live_->record.state.phase == Phase::kRemoving) return;
    const auto resume_point = joiner_.resume_point();
    const auto position = resume_point ? positions_.front().second : reader_.position();
    const size_t emitted = resume_point ? resume_point->emitted : 0;
    const std::string temporary = checkpoint_path_ + ".new";
    if (write_file(temporary, std::to_string(position.number) + " " + std::to_string(position.offset) + " " +
                                  std::to_string(emitted)))
      ::rename(temporary.c_str(), checkpoint_path_.c_str());
  }
  Task<void> wait(Duration delay) {
    const MonoTime due = loop_.now() + delay;
    while (loop_.now() < due && !should_stop_()) (void)co_await live_->changed.wait(loop_, due - loop_.now());
  }
  Task<Result<>> try_to_send(const Message& message) {
    if (sink_ && target_.reconnect_interval > Duration{0} &&
        loop_.now() - opened_ > target_.reconnect_interval)
      sink_.reset();
    if (!sink_) {
      CO_TRY(sink_, co_await open_sink_(target_.address));
      opened_ = loop_.now();
    }
    for (const auto& packet : message.packets) CO_TRYV(co_await sink_->send(packet, message.expected_ack));
    co_return Result<>{};
  }
  Task<void> send(const Message& message) {
    if (message.packets.empty()) co_return;
    Duration delay = target_.retry_delay;
    for (int64_t attempt = 0; !should_stop_(); ++attempt) {
      const auto sent = co_await try_to_send(message);
      if (sent) {
        unreachable_ = false;
        co_return;
      }
      sink_.reset();
      if (!std::exchange(unreachable_, true))
        log::warn(
            "msg=\"failed to send logs to the log server\" driver={} container={} address={} error=\"{}\"",
            driver_, live_->record.id, target_.address.target, sent.error().message);
      if (target_.max_retries && attempt >= *target_.max_retries) co_return;
      co_await wait(delay);
      delay = std::min<Duration>(std::max<Duration>(delay * 2, 1ms),
                                 std::max<Duration>(60s, target_.retry_delay));
    }
  }

  Loop& loop_;
  OpenLogSink open_sink_;
  LivePtr live_;
  const std::string driver_;
  const LogTarget target_;
  Encoder encode_;
  const std::string checkpoint_path_;
  const std::function<bool()> should_stop_;
  LogReader reader_;
  std::deque<LogEntry> ready_;
  size_t to_skip_ = 0;  // entries after the checkpoint that were already sent
  Joiner joiner_;
  size_t chunk_count_ = 0;
  // The positions of the chunks since the oldest unfinished line.
  std::deque<std::pair<size_t, LogReader::Position>> positions_;
  std::unique_ptr<LogSink> sink_;
  MonoTime opened_;
  bool unreachable_ = false;
};

}  // namespace

Task<Result<>> ContainerLogs::check_driver(const Container& c) {
  CO_TRY(const LogPlan plan, make_log_plan(c.host.log_config));
  if (plan.forward_driver.empty()) co_return Result<>{};
  CO_TRY(const LogTarget target, parse_log_target(plan.forward_driver, c.host.log_config.config));
  if (!target.required_at_start) co_return Result<>{};
  auto opened = co_await deps_.open_sink(target.address);
  if (opened) co_return Result<>{};
  co_return fail(Code::kInternal,
                 "failed to create task for container: failed to initialize logging driver: " +
                     (plan.forward_driver == "journald" ? "journald is not enabled on this host"
                                                        : opened.error().message));
}

// Runs while the container does, and after its exit until everything is sent. The last output of an --rm
// container is still sent after its files are deleted.
Task<void> ContainerLogs::forward(LivePtr live, std::string driver) {
  const auto is_active = [&] { return is_running(live->record.state.phase) && !should_stop(live); };
  std::optional<MonoTime> drain_deadline;
  const auto is_finished = [&] {
    if (should_stop(live) && !drain_deadline) drain_deadline = loop_.now() + 10s;
    return stopping_ || (drain_deadline && loop_.now() > *drain_deadline);
  };
  LogForwarder forwarder(loop_, deps_, live, driver, path(live->record),
                         containers_dir_ + "/" + live->record.id + "/forwarded", is_finished);
  co_await forwarder.open();
  while (!is_finished()) {
    const bool was_active = is_active();
    if (was_active) watch_for_growth(live);
    co_await forwarder.send_all(!was_active);
    if (!was_active && !is_active()) break;
    while (was_active && !live->log_has_grown && is_active()) (void)co_await live->changed.wait(loop_);
  }
  live->processing_log = false;
}

}  // namespace panal
