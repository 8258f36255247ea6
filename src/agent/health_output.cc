#include "agent/health_output.h"

#include "base/terminal_text.h"
#include "base/text.h"

namespace panal {

// A task's error is replicated.
static constexpr size_t kMaxQuotedHealthBytes = 240;

std::string quote_last_health_check(const ContainerState& state) {
  if (state.health_log.empty()) return "";
  // A program such as curl prints its progress first, and the cause last.
  std::string_view line = trim(state.health_log.back().output);
  line = trim(line.substr(line.find_last_of("\r\n") + 1));
  if (line.empty()) return "";

  std::string quote(line);
  // Only whole words stay, because an alert could not hide a part of a secret.
  if (quote.size() > kMaxQuotedHealthBytes)
    quote = quote.substr(0, quote.rfind(' ', kMaxQuotedHealthBytes) + 1) + "...";
  return "the health check printed: " + escape_control_characters(to_utf8(quote)) + "; ";
}

}  // namespace panal
