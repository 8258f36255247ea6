// What users type for backups and alerts, and what restic prints.
#include "alerts/channels.h"
#include "alerts/redaction.h"
#include "fuzz.h"
#include "recovery/backups/settings.h"
#include "recovery/storage/restic_output.h"

using namespace panal;

static void check_alert(const std::string& url, const std::string& text) {
  AlertChannel request{.url = url};
  if (url.starts_with("smtp")) request.to = {text};
  const auto channel = parse_alert_channel(request);
  if (!channel) return;
  MUST(!public_part_of(channel->url).contains('@'));
  MUST(quote_response(text, channel->url).find_first_of("\r\n\x1b") == std::string::npos);
  const AlertMessage message{.title = text, .problems = {redact_problem({.message = text}, {url})}};
  for (const auto& [name, value] : make_alert_request(*channel, message).headers)
    MUST(value.find_first_of("\r\n") == value.npos);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  const size_t line_end = std::min(text.find('\n'), text.size());
  const std::string first = text.substr(0, line_end), rest = text.substr(std::min(line_end + 1, text.size()));

  if (const auto target = parse_target(first, rest)) (void)repository_url(*target, "index");
  if (const auto key = parse_recovery_key(text)) MUST(parse_recovery_key(*key) == *key);
  (void)parse_keep(first);
  (void)parse_snapshots(text);
  if (const auto copy = parse_backup_summary(text)) MUST(is_snapshot_id(copy->snapshot));
  MUST(!explain_restic_error({Code::kInternal, text}).message.contains('\n'));
  check_alert(first, rest);
  return 0;
}
