// Somebody who follows what changes, on a connection that lasts: gets lines of JSON, and is cut when it does
// not read them.
#pragma once
#include "api/api.h"

namespace panal {

class LineListener {
 public:
  /// `wake`: called when it has gone, so that nobody waits for the next change to notice.
  LineListener(Loop& loop, Stream& client, std::function<void()> wake);
  bool gone() const { return gone_; }
  Task<Result<>> tell(std::string_view line);
  /// How long it may hear nothing: then an empty line of JSON, {}, shows that the connection lives.
  Duration until_beat() const;
  Task<Result<>> beat() { return tell("{}\n"); }
  /// Closes the connection; must be waited for.
  Task<void> end();

 private:
  Task<void> watch(std::function<void()> wake);

  Loop& loop_;
  Stream& client_;
  MonoTime last_;
  bool gone_ = false;
  Scope watch_;
};

}  // namespace panal
