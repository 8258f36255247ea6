// Copies a container's output to stdout and stderr. The daemon multiplexes both streams into frames with an
// 8-byte header, unless the container has a TTY.
#pragma once
#include <string>
#include <string_view>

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
  std::string header_, error_;
  size_t remaining_ = 0;  // payload bytes left in the current frame
  char stream_ = 0;
};

}  // namespace panal::cli
