// Somebody who follows what changes, on a connection that lasts: gets lines of JSON, and is cut when it does
// not read them.
#pragma once
#include "api/api.h"

namespace panal {

class LineStream {
 public:
  /// `wake`: called when it has gone, so that nobody waits for the next change to notice.
  LineStream(Loop& loop, Stream& client, std::function<void()> on_disconnect);
  bool is_disconnected() const { return disconnected_; }
  Task<Result<>> send(std::string_view line);
  /// How long it may hear nothing: then an empty line of JSON, {}, shows that the connection lives.
  Duration time_until_heartbeat() const;
  Task<Result<>> send_heartbeat() { return send("{}\n"); }
  /// Closes the connection; must be waited for.
  Task<void> close();

 private:
  Task<void> watch(std::function<void()> on_disconnect);

  Loop& loop_;
  Stream& client_;
  MonoTime last_sent_;
  bool disconnected_ = false;
  Scope watch_;
};

}  // namespace panal
