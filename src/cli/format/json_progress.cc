#include "cli/format/json_progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cli/format/values.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

Progress::Progress(FILE* out, bool quiet) : out_(out), quiet_(quiet), terminal_(::isatty(::fileno(out))) {}

bool Progress::take(std::string_view data) {
  rest_ += data;
  size_t at = 0;
  for (size_t end; (end = rest_.find('\n', at)) != rest_.npos; at = end + 1) {
    const auto message = parse_json(trim(std::string_view(rest_).substr(at, end - at)));
    if (message && message->is_object()) line(*message);
  }
  rest_.erase(0, at);
  if (out_ == stdout) flush_or_exit();
  return true;
}

std::string Progress::bar(const Json& message) const {
  const auto current = static_cast<double>(number_at(message, {"progressDetail", "current"}));
  const auto total = static_cast<double>(number_at(message, {"progressDetail", "total"}));
  if (current <= 0 && total <= 0) return "";
  const std::string units = text_at(message, {"progressDetail", "units"});
  const auto shown = [&](double n) { return units.empty() ? size_text(n, 4) : fmt::format("{}", n); };
  if (total <= 0 || current > total)
    return fmt::format("{:>8}{}", shown(current), units.empty() ? "" : " " + units);
  std::string out;
  const int columns = screen_size().columns;
  if (columns > 110) {
    const auto done = std::min<size_t>(50, static_cast<size_t>(current / total * 50));
    const std::string rest(50 - done, ' ');
    out = "[" + std::string(done, '=') + ">" + (rest.empty() ? "" : rest.substr(1)) + "] ";
  }
  if (text_at(message, {"progressDetail", "hidecounts"}) == "true") return out;
  return out + fmt::format("{:>8}/{}", shown(current), shown(total)) + (units.empty() ? "" : " " + units);
}

void Progress::on_screen(const std::string& id, const std::string& text) {
  const auto [row, is_new] = rows_.try_emplace(id, rows_.size());
  if (is_new) std::fputc('\n', out_);
  const size_t up = rows_.size() - row->second;
  std::fprintf(out_, "\x1b[%zuA\x1b[2K\r%s\r\x1b[%zuB", up, text.c_str(), up);
}

void Progress::line(const Json& message) {
  if (!error_.empty()) return;  // Later messages must not hide the first error.
  if (const Json* aux = find_at(message, {"aux"}); aux && on_aux) on_aux(*aux);
  error_ = text_at(message, {"errorDetail", "message"}) +
           (message.get_object().contains("errorDetail") ? "" : text_at(message, {"error"}));
  if (!error_.empty()) {
    if (const auto code = number_at(message, {"errorDetail", "code"})) code_ = static_cast<int>(code);
    return;
  }
  const std::string stream = text_at(message, {"stream"}), status = text_at(message, {"status"});
  if (quiet_ || (stream.empty() && status.empty())) return;
  if (!stream.empty()) {
    rows_.clear();
    std::fputs(harmless(stream).c_str(), out_);
    return;
  }
  const std::string id = text_at(message, {"id"}), counts = bar(message);
  if (!terminal_ && !counts.empty()) return;
  const std::string text =
      harmless((id.empty() ? "" : id + ": ") + status + (counts.empty() ? "" : " " + counts));
  if (terminal_ && !id.empty() && message.get_object().contains("progressDetail")) return on_screen(id, text);
  rows_.clear();
  std::fprintf(out_, "%s\n", text.c_str());
}

Result<> Progress::result() const {
  if (!error_.empty()) return fail(Code::kInternal, error_);
  if (trim(rest_).empty()) return {};
  // The last message has no newline: it is either complete or cut off.
  const auto last = parse_json(rest_);
  if (!last) return fail(Code::kUnavailable, "unexpected EOF");
  for (const std::string& error : {text_at(*last, {"errorDetail", "message"}), text_at(*last, {"error"})})
    if (!error.empty()) return fail(Code::kInternal, error);
  return {};
}

}  // namespace panal::cli
