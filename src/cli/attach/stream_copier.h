// Copies a container's output to stdout and stderr. The output is multiplexed unless the container has a TTY.
#pragma once
#include <string>
#include <string_view>

#include "client/frames.h"

namespace panal::cli {

class StreamCopier {
 public:
  explicit StreamCopier(bool multiplexed) : multiplexed_(multiplexed) {}
  // Copies the payload to stdout and stderr. Returns false when the daemon reported an error or a write
  // failed; error() then has the message.
  bool feed(std::string_view data);
  const std::string& error() const { return error_; }

 private:
  bool write(int fd, std::string_view data);

  bool multiplexed_;
  client::FrameReader frames_;
  std::string error_;
};

}  // namespace panal::cli
