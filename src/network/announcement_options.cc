#include "network/announcement_options.h"

#include <fmt/format.h>

#include "base/text.h"

namespace panal {

static constexpr const char* kAnnouncementCountOption = "com.docker.network.advertise_addr_nmsgs";
static constexpr const char* kAnnouncementIntervalOption = "com.docker.network.advertise_addr_ms";

bool is_announcement_option(const std::string& key) {
  return key == kAnnouncementCountOption || key == kAnnouncementIntervalOption;
}

static Result<int> parse_bounded_option(const std::string& key, const std::string& text, int min, int max) {
  const auto value = parse_int(text);
  if (!value)
    return fail(Code::kInvalid,
                fmt::format("value for option {} \"{}\" must be an integer", key, text.substr(0, 64)));
  if (*value < min || *value > max)
    return fail(Code::kInvalid, fmt::format("{} must be in the range {} to {}", key, min, max));
  return static_cast<int>(*value);
}

Result<AnnouncementOptions> parse_announcement_options(const std::map<std::string, std::string>& options) {
  AnnouncementOptions out;
  for (const auto& [key, value] : options) {
    if (key == kAnnouncementCountOption) {
      TRY(out.count, parse_bounded_option(key, value, 0, 3));
    } else if (key == kAnnouncementIntervalOption) {
      TRY(const int milliseconds, parse_bounded_option(key, value, 100, 2000));
      out.interval = std::chrono::milliseconds(milliseconds);
    }
  }
  return out;
}

}  // namespace panal
