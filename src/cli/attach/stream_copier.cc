#include "cli/attach/stream_copier.h"

#include <algorithm>

#include "cli/terminal/stdio.h"

namespace panal::cli {

bool StreamCopier::write(int fd, std::string_view data) {
  const auto written = write_output(fd, data);
  if (!written) error_ = written.error().message;
  return written.has_value();
}

bool StreamCopier::feed(std::string_view data) {
  if (!multiplexed_) return write(1, data);
  while (!data.empty()) {
    if (remaining_ == 0) {
      const size_t missing = std::min(8 - header_.size(), data.size());
      header_ += data.substr(0, missing);
      data.remove_prefix(missing);
      if (header_.size() < 8) return true;
      stream_ = header_[0];
      for (size_t i = 4; i < 8; ++i) remaining_ = remaining_ << 8 | static_cast<uint8_t>(header_[i]);
      header_.clear();
      continue;
    }
    const std::string_view payload = data.substr(0, remaining_);
    data.remove_prefix(payload.size());
    remaining_ -= payload.size();
    if (stream_ == 3) {
      error_ += payload;
      if (remaining_ == 0) return false;
    } else if (!write(stream_ == 2 ? 2 : 1, payload)) {
      return false;
    }
  }
  return true;
}

}  // namespace panal::cli
