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
  static constexpr size_t kLongest = 16 << 10;  // of what is given in one, as Docker's
  struct Line {
    int stream = 1;
    Time time;
    std::string_view text;  // without its newline
    bool newline = true;
  };
  using Take = std::function<void(const Line&)>;
  /// `far`: how far behind an unfinished line may be before it is given as it is.
  LineJoiner(size_t far, Take take) : far_(far), take_(std::move(take)) {}

  /// `at`: where the piece stands in the log; grows.
  void add(const Line& piece, size_t at) {
    if (since_ && at - since_->at > far_) give_unfinished();
    auto& open = open_[piece.stream == 2];
    if (!open && (piece.newline || piece.text.size() >= kLongest)) return give(piece);
    if (!since_) since_ = Mark{at, 0};
    if (!open) open = Open{at, {}, {}};
    open->time = piece.time;
    open->text += piece.text;
    if (!piece.newline && open->text.size() < kLongest) return;
    end(open, piece.newline);
  }
  /// Gives lines that wait for their ends.
  void give_unfinished() {
    const bool error_first = open_[0] && open_[1] && open_[1]->at < open_[0]->at;
    for (const size_t which : {size_t{error_first}, size_t{!error_first}})
      if (open_[which]) end(open_[which], false);
  }
  /// Where to begin again so that the same lines are given: since then some line has always been unfinished,
  /// and so many were given. Nothing when none is unfinished.
  struct Mark {
    size_t at = 0, given = 0;
  };
  const std::optional<Mark>& mark() const { return since_; }

 private:
  struct Open {
    size_t at = 0;
    Time time;
    std::string text;
  };
  void end(std::optional<Open>& open, bool newline) {
    const Open done = *std::exchange(open, std::nullopt);
    give({&open == &open_[1] ? 2 : 1, done.time, done.text, newline});
    if (!open_[0] && !open_[1]) since_.reset();
  }
  void give(const Line& line) {
    if (since_) ++since_->given;
    take_(line);
  }

  const size_t far_;
  Take take_;
  std::optional<Open> open_[2];
  std::optional<Mark> since_;
};

}  // namespace panal
