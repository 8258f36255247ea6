#include "dockerfile/mounts.h"

#include "base/suggest.h"
#include "base/text.h"

namespace panal {

static std::unexpected<Error> bad(std::string message) { return fail(Code::kInvalid, std::move(message)); }

static Result<bool> flag_value(const std::string& key, const std::string& value) {
  const std::string word = lower(value);
  if (word.empty() || word == "true" || word == "1" || word == "t") return true;
  if (word == "false" || word == "0" || word == "f") return false;
  return bad("invalid value for " + key + ": " + value.substr(0, 64));
}

static Result<RunMount::Type> type_of(const std::string& text) {
  static const std::vector<std::string> kTypes = {"bind", "cache", "tmpfs", "secret", "ssh"};
  if (text == "bind") return RunMount::Type::kBind;
  if (text == "cache") return RunMount::Type::kCache;
  if (text == "tmpfs") return RunMount::Type::kTmpfs;
  if (text == "secret") return RunMount::Type::kSecret;
  if (text == "ssh") return RunMount::Type::kSsh;
  return bad("unsupported mount type \"" + text.substr(0, 64) + "\"" + did_you_mean(text, kTypes));
}

static Result<uint32_t> number(const std::string& key, const std::string& value, int base) {
  uint64_t out = 0;
  for (const char c : value) {
    if (c < '0' || c >= '0' + base || out > UINT32_MAX / 16)
      return bad("invalid value for " + key + ": " + value.substr(0, 64));
    out = out * static_cast<uint64_t>(base) + static_cast<uint64_t>(c - '0');
  }
  if (value.empty()) return bad("invalid value for " + key + ": it must not be empty");
  return static_cast<uint32_t>(out);
}

static Error unknown_key(const std::string& key, const std::string& value) {
  static const std::vector<std::string> kKeys = {
      "type", "from", "source",  "src",      "target", "dst",  "destination", "readonly", "ro", "readwrite",
      "rw",   "id",   "sharing", "required", "size",   "mode", "uid",         "gid",      "env"};
  return {Code::kInvalid, "unexpected key '" + key.substr(0, 64) + "' in '" + key.substr(0, 64) + "=" +
                              value.substr(0, 64) + "'" + did_you_mean(key, kKeys)};
}

static Result<> take(RunMount& m, const std::string& key, const std::string& value) {
  using Type = RunMount::Type;
  const auto only = [&](std::initializer_list<Type> types) -> Result<> {
    for (const Type t : types)
      if (m.type == t) return {};
    return bad("unexpected key '" + key + "' for this type of mount");
  };
  if (key == "type") return {};
  if (key == "target" || key == "dst" || key == "destination") {
    m.target = value;
  } else if (key == "source" || key == "src") {
    TRYV(only({Type::kBind, Type::kCache, Type::kSecret}));
    m.source = value;
  } else if (key == "from") {
    TRYV(only({Type::kBind, Type::kCache}));
    m.from = value;
  } else if (key == "readonly" || key == "ro") {
    TRY(m.read_only, flag_value(key, value));
  } else if (key == "readwrite" || key == "rw") {
    TRY(const bool writable, flag_value(key, value));
    m.read_only = !writable;
  } else if (key == "id") {
    TRYV(only({Type::kCache, Type::kSecret, Type::kSsh}));
    m.id = value;
  } else if (key == "sharing") {
    TRYV(only({Type::kCache}));
    const std::string word = lower(value);
    if (word == "shared")
      m.sharing = RunMount::Sharing::kShared;
    else if (word == "private")
      m.sharing = RunMount::Sharing::kPrivate;
    else if (word == "locked")
      m.sharing = RunMount::Sharing::kLocked;
    else
      return bad("unsupported sharing value \"" + value.substr(0, 64) + "\"");
  } else if (key == "required") {
    TRYV(only({Type::kSecret, Type::kSsh}));
    TRY(m.required, flag_value(key, value));
  } else if (key == "env") {
    TRYV(only({Type::kSecret}));
    m.env = value;
  } else if (key == "mode") {
    TRYV(only({Type::kCache, Type::kSecret, Type::kSsh, Type::kTmpfs}));
    TRY(m.mode, number(key, value, 8));
    if (*m.mode > 07777) return bad("invalid value for mode: " + value);
  } else if (key == "uid") {
    TRYV(only({Type::kCache, Type::kSecret, Type::kSsh}));
    TRY(m.uid, number(key, value, 10));
  } else if (key == "gid") {
    TRYV(only({Type::kCache, Type::kSecret, Type::kSsh}));
    TRY(m.gid, number(key, value, 10));
  } else if (key == "size") {
    TRYV(only({Type::kTmpfs}));
    const auto bytes = parse_bytes(value);
    if (!bytes || *bytes <= 0) return bad("invalid value for size: " + value.substr(0, 64));
    m.size_bytes = *bytes;
  } else {
    return fail(unknown_key(key, value));
  }
  return {};
}

std::string secret_id(const RunMount& mount) {
  if (!mount.source.empty()) return mount.source;
  if (!mount.id.empty()) return mount.id;
  return mount.target.substr(mount.target.rfind('/') + 1);
}

// A field that begins with a double quote may contain commas; two quotes in it stand for one.
static std::vector<std::string> csv_fields(const std::string& text) {
  std::vector<std::string> fields(1);
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"' && quoted && i + 1 < text.size() && text[i + 1] == '"')
      fields.back() += text[++i];
    else if (c == '"' && (quoted || fields.back().empty()))
      quoted = !quoted;
    else if (c == ',' && !quoted)
      fields.emplace_back();
    else
      fields.back() += c;
  }
  return fields;
}

using MountOptions = std::vector<std::pair<std::string, std::string>>;

static Result<MountOptions> mount_options(const std::string& text, const ExpandValue& expand) {
  MountOptions options;
  for (const auto& field : csv_fields(text)) {
    const size_t equals = field.find('=');
    const std::string key = field.substr(0, equals);
    if (expand && key.contains('$')) {  // a variable may hold whole options
      TRY(const std::string expanded, expand(field));
      TRY(const MountOptions inner, mount_options(expanded, {}));
      options.insert(options.end(), inner.begin(), inner.end());
      continue;
    }
    std::string value = equals == std::string::npos ? "" : field.substr(equals + 1);
    if (expand) {
      TRY(value, expand(value));
    }
    options.emplace_back(lower(key), std::move(value));
  }
  return options;
}

Result<RunMount> parse_run_mount(const std::string& text, const ExpandValue& expand) {
  RunMount m;
  TRY(const MountOptions options, mount_options(text, expand));
  for (const auto& [key, value] : options) {
    if (key != "type") continue;
    TRY(m.type, type_of(lower(value)));
  }
  m.read_only = m.type == RunMount::Type::kBind;
  for (const auto& [key, value] : options) TRYV(take(m, key, value));
  return m;
}

}  // namespace panal
