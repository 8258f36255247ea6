// A LineStream sends lines of JSON to a client over a long-lived connection. It closes the connection if the
// client stops reading. The owner must await close() before destroying it.
#pragma once
#include "api/api.h"

namespace panal {

class LineStream {
 public:
  // `on_disconnect` is called when the client hangs up, so that the owner can stop waiting for the next
  // change.
  LineStream(Loop& loop, Stream& client, std::function<void()> on_disconnect);
  // If it is set, it rewrites each line.
  std::function<std::string(std::string_view)> filter;

  bool is_disconnected() const { return disconnected_; }
  // `line` must include its newline.
  Task<Result<>> send(std::string_view line);
  // The time until an idle stream must send "{}" to show that the connection is alive.
  Duration time_until_heartbeat() const;
  Task<Result<>> send_heartbeat() { return send("{}\n"); }
  // Returns `result`, or success after a disconnect, which is the normal end of a stream.
  Task<Result<>> close(Result<> result);

 private:
  Task<void> watch(std::function<void()> on_disconnect);

  Loop& loop_;
  Stream& client_;
  MonoTime last_sent_;
  bool disconnected_ = false;
  Scope watch_;
};

}  // namespace panal
