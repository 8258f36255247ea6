#include "engine/logs/log_forwarder.h"

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/logs/gelf_packets.h"

namespace panal {

namespace {

LogForwarder::Encoder gelf_encoder(const Container& c, const std::string& hostname) {
  const GelfOptions options = parse_gelf_options(c.host.log_config.config).value_or(GelfOptions{});
  // The server reassembles UDP chunks by message ID, so each run of a container and each daemon process
  // counts from a different start.
  const auto started = c.state.started_at.time_since_epoch().count();
  uint64_t id = std::hash<std::string>()(c.id + std::to_string(started) + " " + std::to_string(::getpid()));
  return [options, fields = gelf_fields(c, hostname),
          id](const LogEntry& entry) mutable -> LogForwarder::Message {
    if (entry.text.empty()) return {};  // Graylog rejects empty messages
    const std::string record = gelf_record(fields, entry);
    if (!options.udp) return {{record}, {}};
    return {split_gelf_message(compress_gelf(record, options), ++id), {}};
  };
}

LogForwarder::Encoder fluentd_encoder(const Container& c) {
  const FluentdOptions options = parse_fluentd_options(c.host.log_config.config).value_or(FluentdOptions{});
  std::array<std::optional<PartialMessage>, 2> partials;
  return [options, source = fluentd_source(c), partials, short_id = c.id.substr(0, 12),
          count = uint64_t{0}](const LogEntry& entry) mutable -> LogForwarder::Message {
    const std::string id = short_id + "-" +
                           std::to_string(entry.time.time_since_epoch().count() % 1'000'000'000) + "-" +
                           std::to_string(++count % 10'000'000);
    // Each stream has its own unfinished line, whose parts share the ID of the first one.
    auto& partial = partials[entry.is_stderr];
    if (entry.partial && !partial) partial = PartialMessage{id, 0, false};
    if (partial) {
      ++partial->number;
      partial->last = !entry.partial;
    }
    const std::string chunk = options.request_ack ? id : "";
    LogForwarder::Message out{{fluentd_record(source, entry, partial, options.nanoseconds, chunk)}, chunk};
    if (!entry.partial) partial.reset();
    return out;
  };
}

LogForwarder::Encoder make_encoder(const Container& c, const std::string& driver,
                                   const std::string& hostname) {
  if (driver == "gelf") return gelf_encoder(c, hostname);
  if (driver == "fluentd") return fluentd_encoder(c);
  if (driver == "journald")
    return [fields = journal_fields(c)](const LogEntry& entry) {
      return LogForwarder::Message{{journal_record(fields, entry)}, {}};
    };
  return [options = syslog_options(c, hostname, ::getpid())](const LogEntry& entry) {
    return LogForwarder::Message{{syslog_record(options, entry)}, {}};
  };
}

// An unfinished line is sent as it is once this many later chunks have been read.
constexpr size_t kMaxPartialLineChunks = 1000;

}  // namespace

LogForwarder::LogForwarder(Loop& loop, const Container& container, Options options)
    : loop_(loop),
      container_(container),
      options_(std::move(options)),
      target_(parse_log_target(options_.driver, container.host.log_config.config).value_or(LogTarget{})),
      encode_(make_encoder(container, options_.driver, options_.hostname)),
      reader_(options_.log_path),
      joiner_(kMaxPartialLineChunks, [this](const Joiner::Line& line) {
        // The joiner calls this for each line. The first lines after a checkpoint may have been sent already.
        // Stream 2 is stderr.
        if (to_skip_ > 0)
          --to_skip_;
        else
          ready_.push_back({line.time, line.stream == 2, !line.newline, std::string(line.text)});
      }) {}

Task<void> LogForwarder::open() {
  // The checkpoint is "FILE_NUMBER OFFSET SENT", where SENT counts the entries after the offset that were
  // already sent. Without a valid one, the log is sent from its beginning.
  const auto fields = split(std::string(trim(read_file(options_.checkpoint_path, 64).value_or(""))), ' ');
  std::vector<size_t> numbers;
  for (const auto& field : fields)
    if (const auto n = parse_int(field); n && *n >= 0) numbers.push_back(static_cast<size_t>(*n));
  if (numbers.size() != fields.size() || numbers.size() < 2 || numbers[0] == 0) {
    // The first file is opened now, because an open file stays readable after the container is removed.
    (void)co_await reader_.advance(loop_);
    co_return;
  }
  to_skip_ = numbers.size() > 2 ? numbers[2] : 0;
  co_await reader_.seek(loop_, {numbers[0], numbers[1]});
}

Task<void> LogForwarder::send_all(bool exited) {
  size_t unsaved = 0;
  while (!options_.should_stop()) {
    const auto position = reader_.position();
    const auto line = reader_.next();
    // The current file has ended, but rotation may have created a newer one.
    if (!line && co_await reader_.advance(loop_)) continue;
    // At the end of the log, an unfinished line waits for its rest unless the container has exited.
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
    for (; !ready_.empty() && !options_.should_stop(); ++unsaved) {
      co_await send(encode_(ready_.front()));
      ready_.pop_front();
    }
    trim_positions();
    if (!line) break;
    // Saving periodically limits how many entries a daemon crash sends twice.
    if (unsaved >= 1024) {
      save_checkpoint();
      unsaved = 0;
    }
  }
  if (unsaved > 0) save_checkpoint();
}

// Drops the positions before the oldest unfinished line, so that the first one is where a checkpoint must
// resume.
void LogForwarder::trim_positions() {
  const auto resume_point = joiner_.resume_point();
  while (!positions_.empty() && (!resume_point || positions_.front().first < resume_point->offset))
    positions_.pop_front();
}

// Saves where the next daemon resumes. The write is atomic, because a truncated checkpoint would cause the
// whole log to be sent again. If it fails, the previous checkpoint remains, and some entries are sent twice.
void LogForwarder::save_checkpoint() {
  // After a stop, the reader may be ahead of the entries that were sent. A removal deletes the directory.
  if (options_.should_stop() || container_.state.phase == Phase::kRemoving) return;
  const auto resume_point = joiner_.resume_point();
  const auto position = resume_point ? positions_.front().second : reader_.position();
  const size_t emitted = resume_point ? resume_point->emitted : 0;
  const std::string temporary = options_.checkpoint_path + ".new";
  if (write_file(temporary, std::to_string(position.number) + " " + std::to_string(position.offset) + " " +
                                std::to_string(emitted)))
    (void)::rename(temporary.c_str(), options_.checkpoint_path.c_str());
}

// Makes one attempt to send a message. It connects first if there is no connection, or if the reconnect
// interval has passed.
Task<Result<>> LogForwarder::try_to_send(const Message& message) {
  if (sink_ && target_.reconnect_interval > Duration{0} && loop_.now() - opened_ > target_.reconnect_interval)
    sink_.reset();
  if (!sink_) {
    CO_TRY(sink_, co_await options_.open_sink(target_.address));
    opened_ = loop_.now();
  }
  for (const auto& packet : message.packets) CO_TRYV(co_await sink_->send(packet, message.expected_ack));
  co_return Result<>{};
}

// Retries with exponential backoff, and drops the message after `max_retries`. Only the first failure of an
// outage is logged.
Task<void> LogForwarder::send(const Message& message) {
  if (message.packets.empty()) co_return;
  Duration delay = target_.retry_delay;
  for (int64_t attempt = 0; !options_.should_stop(); ++attempt) {
    const auto sent = co_await try_to_send(message);
    if (sent) {
      unreachable_ = false;
      co_return;
    }
    sink_.reset();
    if (!std::exchange(unreachable_, true))
      log::warn("failed to send logs to the log server", {{"driver", options_.driver},
                                                          {"container", container_.id},
                                                          {"address", target_.address.target},
                                                          {"error", sent.error().message}});
    if (target_.max_retries && attempt >= *target_.max_retries) co_return;
    co_await options_.wake_up.wait_until(loop_, options_.should_stop, delay);
    delay =
        std::min<Duration>(std::max<Duration>(delay * 2, 1ms), std::max<Duration>(60s, target_.retry_delay));
  }
}

}  // namespace panal
