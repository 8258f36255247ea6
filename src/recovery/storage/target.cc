#include "recovery/storage/target.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "base/path.h"
#include "base/text_encoding.h"

namespace panal {

static constexpr size_t kMaxTargetBytes = 1024;

// ---- The address

static bool is_plain_text(std::string_view text) {
  return std::ranges::none_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

static std::unexpected<Error> invalid_target(std::string_view expected) {
  return fail(Code::kInvalid, fmt::format("invalid backup target: {}", expected));
}

// Checks what follows "s3:" or "rest:".
static Result<> check_http_target(std::string_view scheme, std::string_view rest) {
  if (scheme == "s3" && rest.starts_with("//"))
    return invalid_target("name the server too, as in s3:https://s3.amazonaws.com/BUCKET");
  const bool has_scheme = rest.starts_with("http://") || rest.starts_with("https://");
  if (has_scheme) rest.remove_prefix(rest.find("//") + 2);
  const std::string_view host = rest.substr(0, rest.find('/'));
  if (rest.contains('@')) return invalid_target("put the user and the password in the file of --credentials");
  const bool is_valid = !host.empty() && rest.find_first_of("?# ") == rest.npos;
  if (scheme == "rest" && (!is_valid || !has_scheme)) return invalid_target("use rest:https://HOST/PATH");
  if (scheme == "s3" && (!is_valid || host == rest)) return invalid_target("use s3:https://HOST/BUCKET");
  return {};
}

static Result<> check_sftp_target(std::string_view rest) {
  const bool is_url = rest.starts_with("//");
  if (is_url) rest.remove_prefix(2);
  const size_t host_end = rest.find(is_url ? '/' : ':');
  const std::string_view login = rest.substr(0, host_end);
  const size_t at = login.rfind('@');
  if (host_end == rest.npos || host_end + 1 == rest.size() || at == 0 || at == login.npos ||
      at + 1 == login.size() || login.starts_with('-') || login[at + 1] == '-' ||
      login.substr(0, at).contains(':'))
    return invalid_target("use sftp:USER@HOST:PATH, or sftp://USER@HOST:PORT//PATH");
  return {};
}

Result<std::string> parse_target_url(std::string_view text) {
  text = trim(text);
  if (text.size() > kMaxTargetBytes || !is_plain_text(text) || to_utf8(text) != text)
    return invalid_target(fmt::format("it must be text of at most {} bytes", kMaxTargetBytes));
  if (text.starts_with('/')) {
    if (clean_path(text).empty()) return invalid_target("name a directory other than /");
    return "/" + clean_path(text);
  }
  while (text.ends_with('/')) text.remove_suffix(1);
  const size_t colon = text.find(':');
  const std::string scheme = colon == text.npos ? "" : lower(text.substr(0, colon));
  if (scheme != "s3" && scheme != "rest" && scheme != "sftp")
    return invalid_target(
        "use s3:https://HOST/BUCKET, sftp:USER@HOST:PATH, rest:https://HOST/PATH or an absolute path");
  const std::string_view rest = text.substr(colon + 1);
  TRYV(scheme == "sftp" ? check_sftp_target(rest) : check_http_target(scheme, rest));
  return scheme + ":" + std::string(rest);
}

std::string repository_url(const BackupTarget& target, const std::string& repository) {
  std::string url = target.url + "/" + repository;
  if (const auto user = target.env.find("RESTIC_REST_USERNAME"); user != target.env.end())
    url.insert(url.find("//") + 2,
               url_encode(user->second) + ":" + url_encode(target.env.at("RESTIC_REST_PASSWORD")) + "@");
  return url;
}

// ---- Credentials

// The first two of each list are required.
static constexpr std::string_view kS3Variables[] = {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY",
                                                    "AWS_SESSION_TOKEN", "AWS_DEFAULT_REGION"};
static constexpr std::string_view kRestVariables[] = {"RESTIC_REST_USERNAME", "RESTIC_REST_PASSWORD"};
// Files that are shared with other programs have these. The target is always given by its address.
static constexpr std::string_view kIgnoredCredentials[] = {"OUTPUT", "CLI_PAGER", "AWS_DEFAULT_OUTPUT",
                                                           "AWS_PAGER", "RESTIC_REPOSITORY"};

static std::string_view unquote(std::string_view value) {
  const bool is_quoted =
      value.size() >= 2 && (value[0] == '"' || value[0] == '\'') && value.back() == value[0];
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

// Also trims no-break spaces, which text from a web page often has.
static std::string_view trim_pasted(std::string_view text) {
  constexpr std::string_view kNoBreakSpace = "\u00a0";
  text = trim(text);
  while (text.starts_with(kNoBreakSpace)) text = trim(text.substr(kNoBreakSpace.size()));
  while (text.ends_with(kNoBreakSpace)) text = trim(text.substr(0, text.size() - kNoBreakSpace.size()));
  return text;
}

// Removes the quotes, and a comment that follows a space. A password without quotes has no comment, because
// it may contain any text.
static std::string_view parse_credential_value(std::string_view name, std::string_view text) {
  for (size_t at = text.find('#', 1); at != text.npos; at = text.find('#', at + 1)) {
    const std::string_view value = trim_pasted(text.substr(0, at));
    if (value.size() == at) continue;
    const bool has_quote = text[0] == '"' || text[0] == '\'';
    if (has_quote ? unquote(value) != value : name != "RESTIC_REST_PASSWORD") return unquote(value);
  }
  return unquote(text);
}

// Reads an environment file, or one profile of an AWS credentials file.
static Result<std::map<std::string, std::string>> parse_variables(const std::string& text,
                                                                  std::span<const std::string_view> known) {
  std::map<std::string, std::string> variables;
  int number = 0;
  for (const std::string& raw : split(text, '\n')) {
    ++number;
    std::string_view line = trim_pasted(raw);
    if (line.empty() || line[0] == '#' || line[0] == ';' || line[0] == '[') continue;
    if (line.starts_with("export ")) line.remove_prefix(7);
    const size_t equals = line.find('=');
    std::string name = upper(trim_pasted(line.substr(0, equals)));
    if (name == "REGION" || name == "AWS_REGION") name = "AWS_DEFAULT_REGION";
    if (std::ranges::count(kIgnoredCredentials, name) > 0) continue;
    if (name.starts_with("RESTIC_PASSWORD"))
      return fail(Code::kInvalid,
                  fmt::format("line {} of the credentials sets a password for restic: remove it, "
                              "because Panal encrypts backups with their recovery key",
                              number));
    if (equals == line.npos || std::ranges::count(known, name) == 0)
      return fail(Code::kInvalid, fmt::format("line {} of the credentials: expected {}=VALUE or {}=VALUE",
                                              number, known[0], known[1]));
    const std::string_view value = parse_credential_value(name, trim_pasted(line.substr(equals + 1)));
    if (!is_plain_text(value))
      return fail(Code::kInvalid, fmt::format("line {} of the credentials has a control character", number));
    if (!value.empty() && !variables.emplace(name, value).second)
      return fail(Code::kInvalid,
                  "the credentials set " + name + " twice: keep only one profile in the file");
  }
  for (const std::string_view name : known.first(2))
    if (!variables.contains(std::string(name)))
      return fail(Code::kInvalid,
                  fmt::format("this target needs --credentials with a file that sets {}=VALUE", name));
  return variables;
}

Result<BackupTarget> parse_target(std::string_view url, std::string_view credentials) {
  BackupTarget target;
  TRY(target.url, parse_target_url(url));
  if (credentials.size() > kMaxCredentialsBytes)
    return fail(Code::kTooLarge, "the credentials are larger than 64 KiB");
  TRY(std::string text, decode_text_file(credentials));
  for (size_t at = text.find("\r\n"); at != text.npos; at = text.find("\r\n", at)) text.erase(at, 1);
  std::ranges::replace(text, '\r', '\n');
  const bool is_empty = trim(text).empty();

  if (target.is_directory()) {
    if (!is_empty) return fail(Code::kInvalid, "a directory needs no credentials");
  } else if (target.is_sftp()) {
    if (!text.contains("PRIVATE KEY-----"))
      return fail(Code::kInvalid,
                  "this target needs --credentials with an OpenSSH private key that has no passphrase");
    target.ssh_key = std::string(trim(text)) + "\n";
  } else if (target.url.starts_with("s3:")) {
    TRY(target.env, parse_variables(text, kS3Variables));
  } else if (!is_empty) {
    TRY(target.env, parse_variables(text, kRestVariables));
  }
  return target;
}

// ---- The recovery key

// Crockford's Base32 has no letters that look like digits. The key has 160 bits.
static constexpr std::string_view kKeyDigits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ", kKeyPrefix = "PANAL";
static constexpr size_t kKeyLength = 32;

static std::string format_recovery_key(std::string_view digits) {
  std::string key(kKeyPrefix);
  for (size_t at = 0; at < digits.size(); at += 4) key.append("-").append(digits.substr(at, 4));
  return key;
}

std::string generate_recovery_key(Entropy& entropy) {
  std::string digits = entropy.bytes(kKeyLength);
  for (char& c : digits) c = kKeyDigits[static_cast<uint8_t>(c) % kKeyDigits.size()];
  return format_recovery_key(digits);
}

Result<std::string> parse_recovery_key(std::string_view text) {
  TRY(std::string digits, decode_text_file(text.substr(0, kMaxCredentialsBytes)));
  digits = upper(digits);
  // A notes program may use other dashes and spaces, which are not ASCII.
  std::erase_if(digits, [](unsigned char c) { return c <= ' ' || c == '-' || c >= 0x80; });
  if (digits.starts_with(kKeyPrefix)) digits.erase(0, kKeyPrefix.size());
  for (char& c : digits) c = c == 'O' ? '0' : c == 'I' || c == 'L' ? '1' : c;
  if (digits.size() != kKeyLength || digits.find_first_not_of(kKeyDigits) != digits.npos)
    return fail(Code::kInvalid,
                "this is not a recovery key, which is PANAL and eight groups of four letters and digits");
  return format_recovery_key(digits);
}

}  // namespace panal
