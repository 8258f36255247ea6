// Moving bytes between clients, processes and logs.
#pragma once
#include "api/api.h"
#include "engine/logs/log_reader.h"

namespace panal {

Task<void> pump_input(Stream& client, AttachStream& process, std::string detach_keys,
                      std::function<void()> on_detach);
Task<void> pump_output(Stream& client, AttachStream& process, bool raw, bool want_out, bool want_err);
/// Ends a taken-over connection: says that no more comes, lets the client finish (unread input would reset
/// it), then closes.
Task<void> close_hijacked(Loop& loop, Stream& client, Scope& input);
std::string stream_type(const HttpRequest& request, bool tty);
/// Between the head of a stream and the first output: time that some clients need.
Task<void> wait_for_slow_client(Loop& loop, const HttpRequest& request);
/// "ctrl-p,ctrl-q" -> the bytes.
std::string parse_detach_keys(const std::string& text, std::string& error);

struct LogQuery {
  bool out = true, err = true, follow = false, timestamps = false, details = false;
  std::optional<size_t> tail;
  std::optional<WallTime> since, until;
};
/// Refuses a container whose log driver keeps nothing.
Result<> check_log_readable(const Container& c);
Result<LogQuery> parse_log_query(const HttpRequest& request, WallTime now);
using LogWriter = std::function<Task<Result<>>(const LogLine&, const std::string& text)>;
using LogFlush = std::function<Task<Result<>>()>;
/// Reads a container's log as asked, following it until the container has ended or `gone()`.
Task<Result<>> follow_log(ApiDeps& deps, LivePtr live, LogQuery query, std::function<bool()> is_cancelled,
                          LogWriter write, LogFlush flush = nullptr);

}  // namespace panal
