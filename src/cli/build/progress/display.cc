#include "cli/build/progress/display.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "base/json.h"
#include "base/text.h"
#include "base/time.h"
#include "buildkit.pb.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

// Empty strings and unset times are omitted. Fields that Go declares as bytes are encoded in base64.
void set_string(JsonObject& out, const char* name, const std::string& text) {
  if (!text.empty()) out[name] = to_utf8(text);
}

void set_time(JsonObject& out, const char* name, bool is_set, const buildkit::Time& time) {
  if (is_set) out[name] = rfc3339(WallTime(Duration(time.seconds() * 1'000'000'000 + time.nanos())));
}

JsonObject vertex_to_json(const buildkit::Vertex& vertex) {
  JsonObject out{{"digest", vertex.digest()}};
  if (vertex.inputs_size() > 0) out["inputs"] = JsonArray(vertex.inputs().begin(), vertex.inputs().end());
  set_string(out, "name", vertex.name());
  set_time(out, "started", vertex.has_started(), vertex.started());
  set_time(out, "completed", vertex.has_completed(), vertex.completed());
  if (vertex.cached()) out["cached"] = true;
  set_string(out, "error", vertex.error());
  return out;
}

JsonObject vertex_status_to_json(const buildkit::VertexStatus& vertex_status) {
  JsonObject out{{"id", vertex_status.id()}, {"vertex", vertex_status.vertex()}};
  set_string(out, "name", vertex_status.name());
  if (vertex_status.total() != 0) out["total"] = vertex_status.total();
  out["current"] = vertex_status.current();
  set_time(out, "timestamp", vertex_status.has_time(), vertex_status.time());
  set_time(out, "started", vertex_status.has_started(), vertex_status.started());
  set_time(out, "completed", vertex_status.has_completed(), vertex_status.completed());
  return out;
}

JsonObject warning_to_json(const buildkit::VertexWarning& warning) {
  JsonObject out{
      {"vertex", warning.vertex()}, {"level", warning.level()}, {"short", base64_encode(warning.text())}};
  JsonArray detail;
  for (const auto& line : warning.detail()) detail.emplace_back(base64_encode(line));
  if (!detail.empty()) out["detail"] = detail;
  set_string(out, "url", warning.url());
  return out;
}

// Converts BuildKit status messages to the JSON that buildx prints for --progress=rawjson.
JsonObject status_to_json(const buildkit::Status& status) {
  JsonArray vertexes, statuses, logs, warnings;
  for (const auto& vertex : status.vertexes()) vertexes.push_back(vertex_to_json(vertex));
  for (const auto& vertex_status : status.statuses())
    statuses.push_back(vertex_status_to_json(vertex_status));
  for (const auto& log : status.logs()) {
    JsonObject entry{{"vertex", log.vertex()}, {"stream", log.stream()}, {"data", base64_encode(log.text())}};
    set_time(entry, "timestamp", log.has_time(), log.time());
    logs.push_back(std::move(entry));
  }
  for (const auto& warning : status.warnings()) warnings.push_back(warning_to_json(warning));
  JsonObject out;
  if (!vertexes.empty()) out["vertexes"] = std::move(vertexes);
  if (!statuses.empty()) out["statuses"] = std::move(statuses);
  if (!logs.empty()) out["logs"] = std::move(logs);
  if (!warnings.empty()) out["warnings"] = std::move(warnings);
  return out;
}

constexpr size_t kFailureTailLines = 6;

class QuietDisplay final : public BuildDisplay {
  void refresh(bool) override {}
};

class RawJsonDisplay final : public BuildDisplay {
  void on_status(const buildkit::Status& status) override {
    std::fprintf(progress_stream(), "%s\n", dump(status_to_json(status)).c_str());
  }
  void refresh(bool) override { std::fflush(progress_stream()); }
};

}  // namespace

FILE* progress_stream() { return std::getenv("PANAL_BUILD_PROGRESS_TO_STDOUT") ? stdout : stderr; }

Result<std::unique_ptr<BuildDisplay>> make_display(std::string mode, const Trace& trace) {
  const bool is_terminal = ::isatty(::fileno(progress_stream())) != 0;
  if (mode.empty() || mode == "auto") mode = is_terminal ? "tty" : "plain";
  if (mode == "plain") return make_plain_display(trace);
  if (mode == "tty" && !is_terminal && !::isatty(2))
    return fail(Code::kInvalid, "--progress tty requires stderr to be a terminal; use --progress plain");
  if (mode == "tty") return make_tty_display(trace);
  if (mode == "rawjson") return std::make_unique<RawJsonDisplay>();
  if (mode == "quiet" || mode == "none") return std::make_unique<QuietDisplay>();
  return fail(Code::kInvalid,
              "invalid progress mode " + mode + ": must be auto, plain, tty, quiet or rawjson");
}

bool supports_color(FILE* file) { return ::isatty(::fileno(file)) && !std::getenv("NO_COLOR"); }

void print_failed_step(const Trace& trace, bool full_log) {
  const Step* step = trace.failed_step();
  if (!step) return;
  std::fprintf(stderr, "------\n > %s:\n", escape_control_characters(step->name).c_str());
  const size_t from =
      full_log ? 0 : step->log_lines.size() - std::min(step->log_lines.size(), kFailureTailLines);
  for (size_t i = from; i < step->log_lines.size(); ++i)
    std::fprintf(stderr, "%s\n", escape_control_characters(step->log_lines[i]).c_str());
  std::fputs("------\n", stderr);
}

// The context is about four lines in total around a single line, and two around a range.
std::string format_source_excerpt(const std::string& name, const std::string& text, int first, int last) {
  const auto lines = split(text, '\n');
  const int count = static_cast<int>(lines.size());
  if (first < 1 || first > count) return "";
  last = std::clamp(last, first, count);
  const int context_lines = first == last ? 4 : 2;
  int from = first, to = last;
  // Each round extends the excerpt by one line in both directions. The loop's own increment ends it even if
  // the file has no more lines.
  for (int shown = 0; shown < context_lines; ++shown) {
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

static void print_warning_details(const buildkit::VertexWarning& warning) {
  std::string out;
  for (const auto& line : warning.detail()) out += line + "\n";
  if (!warning.url().empty()) out += "More info: " + warning.url() + "\n";
  if (warning.has_source() && warning.ranges_size() > 0)
    out += format_source_excerpt(warning.source().filename(), warning.source().data(),
                                 warning.ranges(0).start().line(), warning.ranges(0).end().line());
  std::fprintf(stderr, "%s\n", escape_control_characters(out).c_str());
}

void print_warnings(const Trace& trace, bool verbose) {
  const auto& warnings = trace.warnings();
  if (warnings.empty()) return;
  const std::string title =
      fmt::format("{} warning{} found{}:", warnings.size(), warnings.size() == 1 ? "" : "s",
                  verbose ? "" : " (use --debug to expand)");
  const bool use_color = supports_color(stderr);
  std::fprintf(stderr, "\n %s%s%s\n", use_color ? "\x1b[33m" : "", title.c_str(), use_color ? "\x1b[0m" : "");
  for (const auto& warning : warnings) {
    std::fprintf(stderr, " - %s\n", escape_control_characters(warning.text()).c_str());
    if (verbose) print_warning_details(warning);
  }
}

}  // namespace panal::cli
