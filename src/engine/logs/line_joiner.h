// conmon writes down what a program writes as it comes: a line may stand in several pieces, and those of the
// other stream between them. Here they are joined, as Docker does it before a line goes to its log.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace panal {

/// `Time`: as the caller has it; a line gets that of its last piece.
template <class Time>
class LineJoiner {
 public:
  static constexpr size_t kMaxLineBytes = 16 << 10;  // of what is given in one, as Docker's
  struct Line {
    int stream = 1;
    Time time;
    std::string_view text;  // without its newline
    bool newline = true;
  };
  using Consumer = std::function<void(const Line&)>;
  /// `far`: how far behind an unfinished line may be before it is given as it is.
  LineJoiner(size_t max_lag, Consumer consumer) : max_lag_(max_lag), consumer_(std::move(consumer)) {}

  /// `at`: where the piece stands in the log; grows.
  void add(const Line& chunk, size_t offset) {
    if (resume_point_ && offset - resume_point_->offset > max_lag_) flush();
    auto& partial = partial_[chunk.stream == 2];
    if (!partial && (chunk.newline || chunk.text.size() >= kMaxLineBytes)) return emit(chunk);
    if (!resume_point_) resume_point_ = ResumePoint{offset, 0};
    if (!partial) partial = PartialLine{offset, {}, {}};
    partial->time = chunk.time;
    partial->text += chunk.text;
    if (!chunk.newline && partial->text.size() < kMaxLineBytes) return;
    finish(partial, chunk.newline);
  }
  /// Gives lines that wait for their ends.
  void flush() {
    const bool error_first = partial_[0] && partial_[1] && partial_[1]->offset < partial_[0]->offset;
    for (const size_t index : {size_t{error_first}, size_t{!error_first}})
      if (partial_[index]) finish(partial_[index], false);
  }
  /// Where to begin again so that the same lines are given: since then some line has always been unfinished,
  /// and so many were given. Nothing when none is unfinished.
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
