#include "cli/backup/selection.h"

#include <fmt/core.h>
#include <unistd.h>

#include "base/json_path.h"
#include "base/text_encoding.h"
#include "cli/files/user_files.h"
#include "cli/format/values.h"
#include "cli/terminal/terminal.h"
#include "client/backups.h"
#include "client/system.h"

namespace panal::cli {

static constexpr size_t kMaxSecretFileBytes = 64 << 10;

// Windows editors may save UTF-16, which a JSON request cannot carry.
Result<std::string> read_secret_file(const std::string& file) {
  TRY(const Fd input, open_input(file));
  const auto bytes = read_all(input.get(), kMaxSecretFileBytes);
  auto text = bytes ? decode_text_file(*bytes) : bytes;
  if (!text) return fail(wrap(file, text.error()));
  if (trim(*text).empty()) return fail(Code::kInvalid, file + " is empty");
  return to_utf8(*text);
}

Result<BackupLocation> location_without_key(const Args& args) {
  BackupLocation location{.target = args.positional.empty() ? "" : args.positional[0]};
  if (!args.positional.empty() && location.target.empty()) return fail(Code::kInvalid, "the target is empty");
  if (args.has("credentials")) {
    TRY(location.credentials, read_secret_file(args.get("credentials")));
  }
  return location;
}

Result<> check_target_argument(const Args& args, std::string_view advice) {
  if (args.positional.empty() || args.positional[0].find_first_of(":/") != std::string::npos) return {};
  return fail(Code::kInvalid, fmt::format("{} is no target: {}", args.positional[0], advice));
}

static bool is_own_target(const Session& session, const std::string& target) {
  const std::string own = client::BackupApi(session.client).status().value_or(BackupStatus{}).target;
  return target == own || target == own + "/";
}

// A daemon knows the key of its own backups.
Result<BackupLocation> location_from(const Session& session) {
  TRY(BackupLocation location, location_without_key(session.args));
  TRYV(check_target_argument(session.args, "to see one backup, run 'panal backup show --at ID'"));
  if (session.args.has("key-file")) {
    TRY(location.key, read_secret_file(session.args.get("key-file")));
  } else if (!location.target.empty() && !is_own_target(session, location.target)) {
    location.key = to_utf8(prompt_line(::isatty(0) ? "Enter the recovery key: " : "", /*hide_input=*/true));
    if (trim(location.key).empty())
      return fail(Code::kInvalid, "enter the recovery key, or name its file with --key-file");
  }
  return location;
}

// A day may have 23 or 25 hours, so it counts back from noon.
static std::string local_date(int days_ago) {
  const WallTime now = wall_time_now();
  const WallTime noon = parse_timestamp(format_local_time(now, "%Y-%m-%dT12:00:00"), now).value_or(now);
  return format_local_time(noon - days_ago * 24h, "%Y-%m-%d");
}

Result<BackupSelection> parse_backup_time(const Args& args) {
  BackupSelection selection;
  std::string at = args.get("at");
  if (at == "today" || at == "yesterday") at = local_date(at == "today" ? 0 : 1);
  const bool is_id = at.size() == 8 && at.find_first_not_of("0123456789abcdef") == at.npos;
  if (is_id) selection.id = at;
  if (args.has("at") && !is_id) {
    // A date includes its whole day.
    const bool is_date = at.size() == 10 && at[4] == '-';
    const auto time = parse_timestamp(is_date ? at + "T23:59:59" : at, wall_time_now());
    // The start of an ID can pass for a number of seconds.
    if (!time || *time < WallTime(std::chrono::years(30)))
      return invalid_flag_value("--at", at,
                                "use a backup's ID, yesterday, a date such as 2027-01-31, a time such as "
                                "2027-01-31T14:00, or an age such as 48h");
    selection.before = *time + 1s - 1ns;  // Lists show whole seconds.
  }
  return selection;
}

Result<BackupSelection> selection_from(const Session& session) {
  TRY(BackupSelection selection, parse_backup_time(session.args));
  TRY(selection.location, location_from(session));
  return selection;
}

}  // namespace panal::cli
