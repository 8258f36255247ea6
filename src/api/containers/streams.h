// Copies data between API clients and the streams and logs of containers. The attach, exec and logs endpoints
// share these functions.
#pragma once
#include "api/api.h"
#include "engine/logs/log_reader.h"

namespace panal {

// Copies the client's input to the process, and closes the process's stdin when it ends. If the input
// contains `detach_keys`, it calls `on_detach` and returns instead. An empty string disables that.
Task<void> pump_input(Stream& client, AttachStream& process, std::string detach_keys,
                      std::function<void()> on_detach);
// Copies the selected streams to the client until the output ends. Unless `raw` is set, each chunk is framed.
Task<void> pump_output(Stream& client, AttachStream& process, bool raw, bool want_out, bool want_err);
// Closes a hijacked connection gracefully: shuts down the write side and lets the client finish first,
// because closing a socket with unread input resets the connection. `input` holds the coroutine that reads
// from the client, which gets two seconds to end.
Task<void> close_hijacked(Loop& loop, Stream& client, Scope& input);
// Returns the Content-Type of a container's output. API 1.42 added a separate type for multiplexed streams.
std::string stream_type(const HttpRequest& request, bool tty);
// Delays the first output for clients that lose data which arrives together with the response headers.
Task<void> delay_for_python_sdk(Loop& loop, const HttpRequest& request);

// Fails if the container's log driver stores nothing.
Result<> check_log_readable(const Container& c);
using LogWriter = std::function<Task<Result<>>(const LogLine&, const std::string& text)>;
using LogFlush = std::function<Task<Result<>>()>;
// Writes the log lines that match `query`. It waits for new lines only if `query.follow` is set, and then
// returns once the container exits, `query.until` has passed or `is_cancelled` returns true.
Task<Result<>> follow_log(ApiDeps& deps, LivePtr live, LogQuery query, std::function<bool()> is_cancelled,
                          LogWriter write, LogFlush flush = nullptr);

}  // namespace panal
