#include "cli/attach/stream_copier.h"

#include <algorithm>

#include "cli/terminal/stdio.h"

namespace panal::cli {

bool Frames::write(int fd, std::string_view data) {
  const auto written = write_output(fd, data);
  if (!written) error_ = written.error().message;
  return written.has_value();
}

bool Frames::take(std::string_view data) {
  if (!multiplexed_) return write(1, data);
  while (!data.empty()) {
    if (left_ == 0) {
      const size_t wanted = std::min(8 - head_.size(), data.size());
      head_ += data.substr(0, wanted);
      data.remove_prefix(wanted);
      if (head_.size() < 8) return true;
      stream_ = head_[0];
      for (size_t i = 4; i < 8; ++i) left_ = left_ << 8 | static_cast<uint8_t>(head_[i]);
      head_.clear();
      continue;
    }
    const std::string_view part = data.substr(0, left_);
    data.remove_prefix(part.size());
    left_ -= part.size();
    if (stream_ == 3) {
      error_ += part;
      if (left_ == 0) return false;
    } else if (!write(stream_ == 2 ? 2 : 1, part)) {
      return false;
    }
  }
  return true;
}

}  // namespace panal::cli
