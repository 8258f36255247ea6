// What a classic build tells its client: JSON lines in the order of the Dockerfile, although stages run side
// by side. The first stage that has not ended speaks directly; what others say waits its turn, up to a limit
// at which they wait, too.
#pragma once
#include <string>
#include <vector>

#include "build/reporter.h"
#include "io/loop.h"

namespace panal {

class Transcript final : public BuildReport {
 public:
  /// `quiet`: nothing is told but errors and the end.
  Transcript(Loop& loop, size_t parts, bool quiet) : loop_(loop), parts_(parts), quiet_(quiet) {}
  /// What comes next; empty when all parts have ended.
  Task<std::string> next();
  /// Nobody listens any more: nothing waits.
  void abandon();
  static std::string line(std::string_view text);

  void plan(const Dockerfile& file, const BuildPlan& plan) override;
  Task<void> warning(std::string text) override;
  Task<void> begin(size_t stage, int number, const Instruction& step, const Variables& variables) override;
  Task<void> triggers(size_t stage, size_t count) override;
  Task<void> cached(size_t stage) override;
  Task<void> container(size_t stage, std::string id) override;
  Task<void> output(size_t stage, int stream, std::string data) override;
  Task<void> removed(size_t stage, std::string container_id) override;
  void progress(size_t stage, const ProgressLine& line) override;
  Task<void> end(size_t stage, std::string image_id) override;
  void failed(size_t, const Error&) override {}
  void end_stage(size_t stage, const std::string& image_id = {}) override;

 private:
  struct Part {
    std::string pending;
    bool ended = false;
  };
  Task<void> say(size_t part, std::string text);
  std::string head(int number, const std::string& text) const;
  Loop& loop_;
  std::vector<Part> parts_;
  size_t current_ = 0;
  int steps_ = 0;
  bool quiet_, abandoned_ = false;
  Event changed_;
};

}  // namespace panal
