// What a program wrote, as the engine sends it: frames with the number of a stream, or plain from a terminal.
#pragma once
#include <string>
#include <string_view>

#include "cli/command/command.h"

namespace panal::cli {

class StreamCopier {
 public:
  explicit StreamCopier(bool multiplexed) : multiplexed_(multiplexed) {}
  /// Copies the payload to stdout and stderr. Returns false when the daemon reported an error or a write
  /// failed; error() then has the message.
  bool feed(std::string_view data);
  const std::string& error() const { return error_; }

 private:
  bool write(int fd, std::string_view data);

  bool multiplexed_;
  std::string header_, error_;
  size_t remaining_ = 0;  // bytes of this frame that are still to come
  char stream_ = 0;
};

/// &since= and &until= of logs and events, reckoned by this machine's clock.
Result<std::string> make_time_query(const Args& args);

}  // namespace panal::cli
