#include "unpack/fetch/mail_replies.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

void MailReplies::add(std::string_view line) {
  const int64_t code = parse_int(line.substr(0, 3)).value_or(0);
  // 221 is the reply to QUIT, which also follows a rejection.
  if (code < 200 || code == 221) return;
  if (code < 400) {
    rejection_.clear();
    is_complete_ = false;
    if (code == 354) has_read_content_ = true;
  } else if (!is_complete_) {
    if (rejection_.empty()) rejection_ = std::to_string(code);
    rejection_ += " " + to_utf8(line.substr(std::min<size_t>(4, line.size())));
    is_complete_ = !line.substr(3).starts_with('-');
  }
}

}  // namespace panal
