#include "unpack/volume/backup_format.h"

#include "base/text.h"
#include "io/volume_streams.h"
#include "unpack/volume/pax_header.h"

namespace panal {

static constexpr std::string_view kLabelCommentPrefix = "panal-label:";
static constexpr size_t kTarTypeOffset = 156;

std::string format_label_comment(std::string_view label) {
  return label.empty() ? "" : std::string(kLabelCommentPrefix) + base64_encode(label);
}

std::string parse_backup_label(std::string_view start) {
  if (std::ssize(start) < kTarBlockBytes || start[kTarTypeOffset] != kPaxRecordsType) return "";
  // The record is "LENGTH comment=VALUE\n".
  const std::string_view records = start.substr(kTarBlockBytes);
  const size_t space = records.find(' '), end = records.find('\n');
  if (end == std::string_view::npos || space > end ||
      parse_int(records.substr(0, space)).value_or(0) != static_cast<int64_t>(end + 1))
    return "";
  const std::string_view record = records.substr(space + 1, end - space - 1);
  const std::string prefix = "comment=" + std::string(kLabelCommentPrefix);
  if (!record.starts_with(prefix)) return "";
  const std::string label = base64_decode(record.substr(prefix.size())).value_or("");
  return label.size() <= kMaxBackupLabelBytes ? label : "";
}

}  // namespace panal
