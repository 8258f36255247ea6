#include "recovery/storage/restic_output.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/json_path.h"
#include "base/text.h"
#include "io/backup_host.h"
#include "io/restic_extensions.h"

namespace panal {

static constexpr size_t kMaxResticErrorLines = 3, kMaxResticLineBytes = 300, kMaxRestoreErrorBytes = 64 << 10;

static bool contains_any(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [text](std::string_view part) { return text.contains(part); });
}

// With --json, later releases print errors as objects.
static std::string plain_error_line(std::string_view line) {
  if (!line.starts_with('{')) return std::string(line);
  const Json json = parse_json(line).value_or(Json());
  if (std::string message = string_at(json, {"message"}); !message.empty()) return message;
  if (std::string message = string_at(json, {"error", "message"}); !message.empty()) return message;
  // Release 0.14 prints Go's error structure, which has the number of a system error.
  const int64_t number = int_at(json, {"error", "Err"});
  if (number <= 0 || number > 200) return std::string(line);
  return sys_error(static_cast<int>(number), "read", string_at(json, {"item"})).message;
}

static std::vector<std::string> meaningful_lines(const std::string& text) {
  std::vector<std::string> lines;
  for (const std::string& raw : split(text, '\n')) {
    for (const std::string& part : split(plain_error_line(trim(raw)), '\n')) {
      std::string line(trim(part));
      // The rest is the repository's address, or a stack trace.
      if (line.starts_with("Is there a repository") || line.starts_with("github.com/") ||
          line.starts_with("goroutine "))
        return lines;
      for (const std::string_view prefix : {"Fatal: ", "Fatal: ", "subprocess "})
        if (line.starts_with(prefix)) line.erase(0, prefix.size());
      if (const size_t retry = line.find("retrying after "); retry != line.npos)
        line.erase(0, std::min(line.find(": ", retry), line.size() - 2) + 2);
      const bool is_noise = line.empty() || contains_any(line, {"/dev/tty", "Permanently added", "@@@",
                                                                "ssh: ** ", "panal-unpack exited"});
      if (!is_noise && std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
    }
  }
  return lines;
}

// Any doubt must count as "exists": after a network error, release 0.14 would initialize a repository again.
static bool says_repository_is_missing(const std::string& line) {
  if (line.contains("specified bucket does not exist")) return true;
  return line.contains("unable to open config file") &&
         contains_any(line, {"no such file or directory", "file does not exist", "key does not exist",
                             "> does not exist"});
}

// The cache and the destination of a restore can be full, too, so the line must be about the target.
static bool says_target_is_full(const std::string& line) {
  const std::string text = lower(line);
  if (contains_any(text, {" /cache/", " /restore/", " /data/"})) return false;
  // OpenSSH's server has no more specific status for an exceeded quota.
  if (text.contains("ssh_fx_failure") && contains_any(text, {"write", "openfile"})) return true;
  if (contains_any(text, {"507 insufficient storage", "response (507)"})) return true;
  return contains_any(text, {" /repository", "create repository", "sftp: ", "client.putobject"}) &&
         contains_any(text,
                      {"no space left", "quota exceeded", "quotaexceeded", "cap exceeded", "minimum free d"});
}

// Users do not know the path, which is that of restic's sandbox.
static bool says_cache_is_full(const std::string& line) {
  return line.contains(fmt::format(" {}/", kResticCacheDir)) &&
         contains_any(line, {"no space left", "quota exceeded"});
}

// Any doubt must count as an outage, because a damaged repository is never used again.
static bool says_repository_is_damaged(const std::string& line) {
  if (line.starts_with("pack ") && line.ends_with(": does not exist")) return true;
  if (line.contains("input/output error")) return line.contains(fmt::format(" {}/", kResticRepositoryDir));
  return contains_any(line, {"ID does not match", "unexpected file size", "ciphertext verification failed",
                             "invalid data returned", "not found in repository", "not found in index"});
}

static bool says_ssh_was_refused(const std::string& line) {
  return line.starts_with("ssh: ") &&
         contains_any(line, {"Connection refused", "Connection reset", "Connection closed"});
}

// restic may exit before it has passed on what ssh has printed. The cause follows any banner or warning.
static Error explain_ssh_error(const std::string& text, const std::vector<std::string>& lines) {
  const std::string new_key =
      "another host key: to accept a new host key, run \"panal backup target\" again with --credentials";
  if (contains_any(text, {"Host key verification failed", "REMOTE HOST IDENTIFICATION"}))
    return {Code::kUnavailable, "the SFTP server has " + new_key};
  for (const std::string& line : lines | std::views::reverse)
    if (line.starts_with("ssh: "))
      return {Code::kUnavailable,
              to_utf8(line.substr(line.starts_with("ssh: ssh: ") ? 5 : 0, kMaxResticLineBytes)),
              says_ssh_was_refused(line) ? &kSshRefused : nullptr};
  if (text.contains("@@@@")) return {Code::kUnavailable, "the SFTP server has " + new_key};
  return {Code::kUnavailable,
          "ssh has failed, because the server is unreachable, refuses the key or has " + new_key,
          &kSshRefused};
}

Error explain_restic_error(Error error) {
  std::vector<std::string> lines = meaningful_lines(error.message);
  if (std::ranges::any_of(lines, says_repository_is_missing))
    return {Code::kNotFound, "the repository does not exist", &kRepositoryMissing};
  if (error.message.contains("wrong password or no key found"))
    return {Code::kForbidden, "the key does not open the repository", &kWrongRepositoryPassword};
  // The second is from sftp, which changes the reserve.
  if (error.message.contains("unable to start the sftp session") ||
      error.message.starts_with("ssh: connect to host "))
    return explain_ssh_error(error.message, lines);
  if (std::ranges::any_of(lines, says_repository_is_damaged)) error.reason = &kRepositoryDamaged;
  if (error.message.contains("repository is already locked")) error.reason = &kRepositoryLocked;
  if (error.message.starts_with("unknown flag")) error.reason = &kUnknownResticFlag;
  if (std::ranges::any_of(lines, says_target_is_full)) error.reason = &kTargetFull;
  const bool is_cache_full = std::ranges::any_of(lines, says_cache_is_full);

  // The first lines have the cause, and the last one restic's conclusion.
  if (lines.size() > kMaxResticErrorLines)
    lines.erase(lines.begin() + kMaxResticErrorLines - 1, lines.end() - 1);
  for (std::string& line : lines) {
    while (line.ends_with('.')) line.pop_back();
    line = to_utf8(line.substr(0, kMaxResticLineBytes));
  }
  error.message = lines.empty() ? "restic has failed without a message" : join(lines, "; ");
  return is_cache_full ? wrap("the disk of the data root is full", std::move(error)) : error;
}

std::vector<SkippedEntry> parse_skipped_entries(const std::string& errors) {
  std::vector<SkippedEntry> entries;
  for (const std::string& raw : split(errors, '\n')) {
    const std::string line(trim(raw));
    const Json json = parse_json(line).value_or(Json());
    // The scan only estimates the size.
    if (string_at(json, {"message_type"}) != "error" || string_at(json, {"during"}) == "scan") continue;
    std::string error = plain_error_line(line), path = string_at(json, {"item"});
    if (error.ends_with("no such file or directory")) continue;
    // Release 0.14 prints some errors as an empty object.
    if (error == line || error.contains("changed type")) error.clear();
    // restic replaces the bytes of a name that is not UTF-8.
    const bool is_known = path.starts_with(fmt::format("{}/", kResticDataDir)) && !path.contains("\uFFFD");
    path.erase(0, is_known ? std::string_view(kResticDataDir).size() : path.npos);
    entries.push_back({std::move(path), to_utf8(error.substr(0, kMaxResticLineBytes))});
  }
  // Only the start of a long list is kept.
  if (!errors.contains("source file could not be read"))
    entries.push_back({.error = "restic has reported too many errors to examine them"});
  return entries;
}

void RestoreErrors::append(std::string_view data) {
  for (const char c : data) {
    if (c == '\n')
      add_line(std::exchange(partial_line_, {}));
    else if (partial_line_.size() < kMaxRestoreErrorBytes)
      partial_line_ += c;
  }
}

// The line is "ignoring error for PATH: xattr.CALL /restore/PATH NAME: CAUSE". Returns the rest from the
// second path, which shows that the words in between are no part of a file's name.
static std::string_view find_attribute_error(std::string_view line) {
  constexpr std::string_view kPrefix = "ignoring error for ";
  if (!line.starts_with(kPrefix)) return {};
  line.remove_prefix(kPrefix.size());
  for (const char* call : {"LSet", "LRemove"}) {
    const std::string separator = fmt::format(": xattr.{} {}", call, kResticRestoreDir);
    const size_t end = line.find(separator);
    if (end == line.npos) continue;
    const std::string_view rest = line.substr(end + separator.size());
    if (rest.starts_with(line.substr(0, end))) return rest;
  }
  return {};
}

void RestoreErrors::add_line(const std::string& line) {
  constexpr std::string_view kTotalPrefix = "Fatal: There were ", kDataDir = kResticDataDir;
  if (const std::string_view prefix = kLostAttributePrefix; line.starts_with(prefix)) {
    if (lost_count_++ == 0) first_attribute_error_ = to_utf8(line.substr(prefix.size(), kMaxResticLineBytes));
    return;
  }
  if (std::string_view error = find_attribute_error(line); !error.empty()) {
    if (error.starts_with(kDataDir)) error.remove_prefix(kDataDir.size());
    if (attribute_count_++ == 0)
      first_attribute_error_ = to_utf8("." + std::string(error.substr(0, kMaxResticLineBytes)));
    return;
  }
  if (line.empty()) return;
  total_count_ = line.starts_with(kTotalPrefix) ? parse_int(split(line, ' ')[3]).value_or(0) : 0;
  if (other_lines_.size() < kMaxRestoreErrorBytes) other_lines_ += line + "\n";
}

std::string RestoreErrors::describe_attributes() const {
  const int64_t count = std::max(attribute_count_, lost_count_);  // A file may count in both.
  if (count == 0) return "";
  return fmt::format("some extended attributes of {} {} could not be restored, such as {}", count,
                     count == 1 ? "file" : "files", first_attribute_error_);
}

bool is_snapshot_id(std::string_view text) {
  return text.size() >= 8 && text.size() <= 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

Result<std::vector<ResticSnapshot>> parse_snapshots(std::string_view text) {
  const auto json = parse_json(text);
  if (!json) return fail(wrap("read restic's list of snapshots", json.error()));
  std::vector<ResticSnapshot> snapshots;
  for (const Json& entry : array_at(*json, {})) {
    const auto time = parse_rfc3339(string_at(entry, {"time"}));
    ResticSnapshot snapshot{string_at(entry, {"id"}), string_at(entry, {"hostname"}),
                            time.value_or(WallTime{})};
    if (!time || !is_snapshot_id(snapshot.id))
      return fail(Code::kInternal, "restic lists an invalid snapshot");
    for (const Json& tag : array_at(entry, {"tags"})) snapshot.tags.push_back(str(tag));
    snapshots.push_back(std::move(snapshot));
  }
  std::ranges::stable_sort(snapshots, {}, &ResticSnapshot::time);
  return snapshots;
}

Result<BackupCopy> parse_backup_summary(std::string_view text) {
  for (const std::string& line : split(text, '\n')) {
    if (!line.contains("\"summary\"")) continue;
    const Json json = parse_json(line).value_or(Json());
    const int64_t packed = int_at(json, {"data_added_packed"});
    BackupCopy copy{.snapshot = string_at(json, {"snapshot_id"}),
                    .size_bytes = int_at(json, {"total_bytes_processed"}),
                    .added_bytes = packed > 0 ? packed : int_at(json, {"data_added"})};
    if (is_snapshot_id(copy.snapshot)) return copy;
  }
  return fail(Code::kInternal, "restic has not reported a snapshot");
}

}  // namespace panal
