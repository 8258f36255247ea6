// conmon records output as it arrives, so a line can be split into chunks with chunks of the other stream
// between them. LineJoiner reassembles the lines, as Docker does before it logs them.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace panal {

// `Time` is the caller's timestamp type. A line gets the time of its last chunk.
template <class Time>
class LineJoiner {
 public:
  static constexpr size_t kMaxLineBytes = 16 << 10;  // longer lines are split, as in Docker
  struct Line {
    int stream = 1;  // 1 is stdout, 2 is stderr
    Time time;
    std::string_view text;  // without the newline
    bool newline = true;
  };
  using Consumer = std::function<void(const Line&)>;
  // An unfinished line is emitted as it is once the log has grown by more than `max_lag` past resume_point().
  LineJoiner(size_t max_lag, Consumer consumer) : max_lag_(max_lag), consumer_(std::move(consumer)) {}

  // `offset` is the position of the chunk in the log, and must increase.
  void add(const Line& chunk, size_t offset) {
    if (resume_point_ && offset - resume_point_->offset > max_lag_) flush();
    auto& partial = partial_[chunk.stream == 2];
    // A chunk that is a whole line, or is too long to be extended, needs no buffering.
    if (!partial && (chunk.newline || chunk.text.size() >= kMaxLineBytes)) return emit(chunk);
    if (!resume_point_) resume_point_ = ResumePoint{offset, 0};
    if (!partial) partial = PartialLine{offset, {}, {}};
    partial->time = chunk.time;
    partial->text += chunk.text;
    if (!chunk.newline && partial->text.size() < kMaxLineBytes) return;
    finish(partial, chunk.newline);
  }
  // Emits the unfinished lines, in the order in which they began.
  void flush() {
    const bool error_first = partial_[0] && partial_[1] && partial_[1]->offset < partial_[0]->offset;
    for (const size_t index : {size_t{error_first}, size_t{!error_first}})
      if (partial_[index]) finish(partial_[index], /*newline=*/false);
  }
  // Where to restart in order to get the same lines. Some line has been unfinished ever since `offset`, and
  // `emitted` lines were emitted since then. Unset if no line is unfinished.
  struct ResumePoint {
    size_t offset = 0, emitted = 0;
  };
  const std::optional<ResumePoint>& resume_point() const { return resume_point_; }

 private:
  struct PartialLine {
    size_t offset = 0;
    Time time;
    std::string text;
  };
  void finish(std::optional<PartialLine>& partial, bool newline) {
    const PartialLine finished = *std::exchange(partial, std::nullopt);
    emit({&partial == &partial_[1] ? 2 : 1, finished.time, finished.text, newline});
    if (!partial_[0] && !partial_[1]) resume_point_.reset();
  }
  void emit(const Line& line) {
    if (resume_point_) ++resume_point_->emitted;
    consumer_(line);
  }

  const size_t max_lag_;
  Consumer consumer_;
  std::optional<PartialLine> partial_[2];
  std::optional<ResumePoint> resume_point_;
};

}  // namespace panal
