#include "cli/build/progress/display.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "base/json.h"
#include "base/text.h"
#include "cli/build/progress/raw_json.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr size_t kLastLines = 6;

class Quiet final : public BuildDisplay {
  void refresh(bool) override {}
};

class Raw final : public BuildDisplay {
  void hear(const kit::Status& status) override {
    std::fprintf(stderr, "%s\n", dump(raw_status(status)).c_str());
  }
  void refresh(bool) override { std::fflush(stderr); }
};

}  // namespace

Result<std::unique_ptr<BuildDisplay>> display_of(std::string how, const Trace& trace) {
  if (how.empty() || how == "auto") how = ::isatty(2) ? "tty" : "plain";
  if (how == "plain") return plain_display(trace);
  if (how == "tty" && !::isatty(2))
    return fail(Code::kInvalid, "--progress tty requires stderr to be a terminal; use --progress plain");
  if (how == "tty") return screen_display(trace);
  if (how == "rawjson") return std::make_unique<Raw>();
  if (how == "quiet" || how == "none") return std::make_unique<Quiet>();
  return fail(Code::kInvalid,
              "invalid progress mode " + how + ": must be auto, plain, tty, quiet or rawjson");
}

bool is_colored(FILE* file) { return ::isatty(::fileno(file)) && !std::getenv("NO_COLOR"); }

void show_failure(const Trace& trace, bool all) {
  const Step* step = trace.failed();
  if (!step) return;
  std::fprintf(stderr, "------\n > %s:\n", harmless(step->name).c_str());
  const size_t from = all ? 0 : step->lines.size() - std::min(step->lines.size(), kLastLines);
  for (size_t i = from; i < step->lines.size(); ++i)
    std::fprintf(stderr, "%s\n", harmless(step->lines[i]).c_str());
  std::fputs("------\n", stderr);
}

// As many lines around as make five together, or two on each side of several.
std::string excerpt(const std::string& name, const std::string& text, int first, int last) {
  const auto lines = split(text, '\n');
  const int count = static_cast<int>(lines.size());
  if (first < 1 || first > count) return "";
  last = std::clamp(last, first, count);
  const int room = first == last ? 4 : 2;
  int from = first, to = last;
  for (int shown = 0; shown < room; ++shown) {
    if (from > 1) {
      --from;
      ++shown;
    }
    if (to < count) {
      ++to;
      ++shown;
    }
  }
  constexpr std::string_view kRule = "--------------------\n";
  std::string out = fmt::format("{}:{}\n{}", name, first, kRule);
  for (int i = from; i <= to; ++i)
    out += fmt::format(" {:3} | {} {}\n", i, i >= first && i <= last ? ">>>" : "   ",
                       lines[static_cast<size_t>(i - 1)]);
  return out + std::string(kRule);
}

static void show_whole(const kit::VertexWarning& warning) {
  std::string out;
  for (const auto& line : warning.detail()) out += line + "\n";
  if (!warning.url().empty()) out += "More info: " + warning.url() + "\n";
  if (warning.has_source() && warning.ranges_size() > 0)
    out += excerpt(warning.source().filename(), warning.source().data(), warning.ranges(0).start().line(),
                   warning.ranges(0).end().line());
  std::fprintf(stderr, "%s\n", harmless(out).c_str());
}

void show_warnings(const Trace& trace, bool whole) {
  const auto& all = trace.warnings();
  if (all.empty()) return;
  const std::string title = fmt::format("{} warning{} found{}:", all.size(), all.size() == 1 ? "" : "s",
                                        whole ? "" : " (use --debug to expand)");
  const bool colored = is_colored(stderr);
  std::fprintf(stderr, "\n %s%s%s\n", colored ? "\x1b[33m" : "", title.c_str(), colored ? "\x1b[0m" : "");
  for (const auto& warning : all) {
    std::fprintf(stderr, " - %s\n", harmless(warning.text()).c_str());
    if (whole) show_whole(warning);
  }
}

}  // namespace panal::cli
