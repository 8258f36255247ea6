#include "cli/options/filters.h"

#include "base/text.h"
#include "cli/format/values.h"

namespace panal::cli {

void add_filter(client::Filters& filters, std::string_view text) {
  if (text.empty()) return;
  const size_t equals = text.find('=');
  filters.add(lower(trim(text.substr(0, equals))), std::string(trim(text.substr(equals + 1))));
}

client::Filters parse_filter_flags(const Args& args) {
  client::Filters filters;
  for (const std::string& text : args.get_list("filter")) add_filter(filters, text);
  return filters;
}

static Result<std::optional<WallTime>> parse_time_flag(const Args& args, const std::string& flag) {
  const std::string text = args.get(flag);
  if (text.empty()) return std::nullopt;
  if (const auto time = parse_timestamp(text, wall_time_now())) return time;
  return fail(Code::kInvalid, "invalid value for \"" + flag +
                                  "\": failed to parse value as time or duration: \"" + text + "\"");
}

Result<client::TimeRange> parse_time_range(const Args& args) {
  client::TimeRange range;
  TRY(range.since, parse_time_flag(args, "since"));
  TRY(range.until, parse_time_flag(args, "until"));
  return range;
}

Result<client::LogOptions> parse_log_flags(const Args& args) {
  TRY(const client::TimeRange range, parse_time_range(args));
  return client::LogOptions{.follow = args.get_bool("follow"),
                            .timestamps = args.get_bool("timestamps"),
                            .details = args.get_bool("details"),
                            .tail = args.get("tail"),
                            .range = range};
}

}  // namespace panal::cli
