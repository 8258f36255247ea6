#include "cli/format/json_progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cli/format/values.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

JsonProgressPrinter::JsonProgressPrinter(FILE* out, bool quiet)
    : out_(out), quiet_(quiet), is_terminal_(::isatty(::fileno(out))) {}

bool JsonProgressPrinter::feed(std::string_view data) {
  buffer_ += data;
  size_t offset = 0;
  for (size_t end; (end = buffer_.find('\n', offset)) != buffer_.npos; offset = end + 1) {
    const auto message = parse_json(trim(std::string_view(buffer_).substr(offset, end - offset)));
    if (message && message->is_object()) print_message(*message);
  }
  buffer_.erase(0, offset);
  if (out_ == stdout) flush_or_exit();
  return true;
}

// Returns text such as "[==>  ] 1MB/4MB", or an empty string if the message has no progress. Without a usable
// total, it returns only the current amount.
std::string JsonProgressPrinter::format_bar(const Json& message) const {
  const auto current = static_cast<double>(int_at(message, {"progressDetail", "current"}));
  const auto total = static_cast<double>(int_at(message, {"progressDetail", "total"}));
  if (current <= 0 && total <= 0) return "";
  const std::string units = string_at(message, {"progressDetail", "units"});
  const auto format_amount = [&](double n) {
    return units.empty() ? format_size(n, /*digits=*/4) : fmt::format("{}", n);
  };
  if (total <= 0 || current > total)
    return fmt::format("{:>8}{}", format_amount(current), units.empty() ? "" : " " + units);
  std::string out;
  const int columns = terminal_size().columns;
  // As in the Docker CLI, only a wide terminal gets the bar of 50 characters.
  if (columns > 110) {
    const auto filled = std::min<size_t>(50, static_cast<size_t>(current / total * 50));
    const std::string padding(50 - filled, ' ');
    out = "[" + std::string(filled, '=') + ">" + (padding.empty() ? "" : padding.substr(1)) + "] ";
  }
  if (string_at(message, {"progressDetail", "hidecounts"}) == "true") return out;
  return out + fmt::format("{:>8}/{}", format_amount(current), format_amount(total)) +
         (units.empty() ? "" : " " + units);
}

// Rewrites the terminal row of `id` with `text`. A new ID gets a row at the bottom.
void JsonProgressPrinter::update_row(const std::string& id, const std::string& text) {
  const auto [row, is_new] = rows_.try_emplace(id, rows_.size());
  if (is_new) std::fputc('\n', out_);
  const size_t up = rows_.size() - row->second;
  // The escape sequences move the cursor up to the row (A), erase it (2K) and move back down (B).
  std::fprintf(out_, "\x1b[%zuA\x1b[2K\r%s\r\x1b[%zuB", up, text.c_str(), up);
}

void JsonProgressPrinter::print_message(const Json& message) {
  if (!error_.empty()) return;  // Later messages must not hide the first error.
  if (const Json* aux = find_at(message, {"aux"}); aux && on_aux) on_aux(*aux);
  // "error" is the older form of "errorDetail". A message may have both, with the same text.
  error_ = string_at(message, {"errorDetail", "message"}) +
           (message.get_object().contains("errorDetail") ? "" : string_at(message, {"error"}));
  if (!error_.empty()) {
    if (const auto error_code = int_at(message, {"errorDetail", "code"}))
      exit_code_ = static_cast<int>(error_code);
    return;
  }
  const std::string stream = string_at(message, {"stream"}), status = string_at(message, {"status"});
  const std::string id = string_at(message, {"id"});
  const bool is_layer = !id.empty() && message.get_object().contains("progressDetail");
  if (is_layer && on_layer) on_layer(id, status);
  if (quiet_ || (stream.empty() && status.empty())) return;
  // Ordinary output ends the block of rows, because the cursor can no longer find them by counting lines.
  if (!stream.empty()) {
    rows_.clear();
    std::fputs(escape_control_characters(stream).c_str(), out_);
    return;
  }
  const std::string counts = format_bar(message);
  // Without a terminal, each progress update would be a new line, so updates are dropped.
  if (!is_terminal_ && !counts.empty()) return;
  const std::string text = escape_control_characters((id.empty() ? "" : id + ": ") + status +
                                                     (counts.empty() ? "" : " " + counts));
  if (is_terminal_ && is_layer) return update_row(id, text);
  rows_.clear();
  std::fprintf(out_, "%s\n", text.c_str());
}

Result<> JsonProgressPrinter::result() const {
  if (!error_.empty()) return fail(Code::kInternal, error_);
  if (trim(buffer_).empty()) return {};
  // The last message has no newline: it is either complete or cut off.
  const auto last = parse_json(buffer_);
  if (!last) return fail(Code::kUnavailable, "unexpected EOF");
  for (const std::string& error : {string_at(*last, {"errorDetail", "message"}), string_at(*last, {"error"})})
    if (!error.empty()) return fail(Code::kInternal, error);
  return {};
}

}  // namespace panal::cli
