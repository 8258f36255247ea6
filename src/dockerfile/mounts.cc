#include "dockerfile/mounts.h"

#include "base/suggest.h"
#include "base/text.h"

namespace panal {

static std::unexpected<Error> invalid(std::string message) {
  return fail(Code::kInvalid, std::move(message));
}

static Result<bool> parse_mount_bool(const std::string& key, const std::string& value) {
  if (const auto parsed = value.empty() ? true : parse_bool(lower(value))) return *parsed;
  return invalid("invalid value for " + key + ": " + value.substr(0, 64));
}

static Result<RunMount::Type> parse_mount_type(const std::string& text) {
  static const std::vector<std::string> kTypes = {"bind", "cache", "tmpfs", "secret", "ssh"};
  if (text == "bind") return RunMount::Type::kBind;
  if (text == "cache") return RunMount::Type::kCache;
  if (text == "tmpfs") return RunMount::Type::kTmpfs;
  if (text == "secret") return RunMount::Type::kSecret;
  if (text == "ssh") return RunMount::Type::kSsh;
  return invalid("unsupported mount type \"" + text.substr(0, 64) + "\"" + did_you_mean(text, kTypes));
}

static Result<uint32_t> parse_mount_number(const std::string& key, const std::string& value, int base) {
  uint64_t out = 0;
  for (const char c : value) {
    const bool is_digit = c >= '0' && c < '0' + base;
    if (is_digit) out = out * static_cast<uint64_t>(base) + static_cast<uint64_t>(c - '0');
    if (!is_digit || out > UINT32_MAX)
      return invalid("invalid value for " + key + ": " + value.substr(0, 64));
  }
  if (value.empty()) return invalid("invalid value for " + key + ": it must not be empty");
  return static_cast<uint32_t>(out);
}

static Error unknown_key(const std::string& key, const std::string& value) {
  static const std::vector<std::string> kKeys = {
      "type", "from", "source",  "src",      "target", "dst",  "destination", "readonly", "ro", "readwrite",
      "rw",   "id",   "sharing", "required", "size",   "mode", "uid",         "gid",      "env"};
  return {Code::kInvalid, "unexpected key '" + key.substr(0, 64) + "' in '" + key.substr(0, 64) + "=" +
                              value.substr(0, 64) + "'" + did_you_mean(key, kKeys)};
}

static Result<> apply_mount_option(RunMount& mount, const std::string& key, const std::string& value) {
  using Type = RunMount::Type;
  const auto require_type = [&](std::initializer_list<Type> types) -> Result<> {
    for (const Type t : types)
      if (mount.type == t) return {};
    return invalid("unexpected key '" + key + "' for this type of mount");
  };
  // parse_run_mount() has already applied the type.
  if (key == "type") return {};
  if (key == "target" || key == "dst" || key == "destination") {
    mount.target = value;
  } else if (key == "source" || key == "src") {
    TRYV(require_type({Type::kBind, Type::kCache, Type::kSecret}));
    mount.source = value;
  } else if (key == "from") {
    TRYV(require_type({Type::kBind, Type::kCache}));
    mount.from = value;
  } else if (key == "readonly" || key == "ro") {
    TRY(mount.read_only, parse_mount_bool(key, value));
  } else if (key == "readwrite" || key == "rw") {
    TRY(const bool writable, parse_mount_bool(key, value));
    mount.read_only = !writable;
  } else if (key == "id") {
    TRYV(require_type({Type::kCache, Type::kSecret, Type::kSsh}));
    mount.id = value;
  } else if (key == "sharing") {
    TRYV(require_type({Type::kCache}));
    const std::string word = lower(value);
    if (word == "shared")
      mount.sharing = RunMount::Sharing::kShared;
    else if (word == "private")
      mount.sharing = RunMount::Sharing::kPrivate;
    else if (word == "locked")
      mount.sharing = RunMount::Sharing::kLocked;
    else
      return invalid("unsupported sharing value \"" + value.substr(0, 64) + "\"");
  } else if (key == "required") {
    TRYV(require_type({Type::kSecret, Type::kSsh}));
    TRY(mount.required, parse_mount_bool(key, value));
  } else if (key == "env") {
    TRYV(require_type({Type::kSecret}));
    mount.env = value;
  } else if (key == "mode") {
    TRYV(require_type({Type::kCache, Type::kSecret, Type::kSsh, Type::kTmpfs}));
    TRY(mount.mode, parse_mount_number(key, value, /*base=*/8));
    if (*mount.mode > 07777) return invalid("invalid value for mode: " + value);
  } else if (key == "uid") {
    TRYV(require_type({Type::kCache, Type::kSecret, Type::kSsh}));
    TRY(mount.uid, parse_mount_number(key, value, /*base=*/10));
  } else if (key == "gid") {
    TRYV(require_type({Type::kCache, Type::kSecret, Type::kSsh}));
    TRY(mount.gid, parse_mount_number(key, value, /*base=*/10));
  } else if (key == "size") {
    TRYV(require_type({Type::kTmpfs}));
    const auto bytes = parse_bytes(value);
    if (!bytes || *bytes <= 0) return invalid("invalid value for size: " + value.substr(0, 64));
    mount.size_bytes = *bytes;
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
static std::vector<std::string> split_csv(const std::string& text) {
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

static Result<MountOptions> parse_mount_options(const std::string& text, const ExpandValue& expand) {
  MountOptions options;
  for (const auto& field : split_csv(text)) {
    const size_t equals = field.find('=');
    const std::string key = field.substr(0, equals);
    if (expand && key.contains('$')) {  // a variable may expand to whole options
      TRY(const std::string expanded, expand(field));
      TRY(const MountOptions inner, parse_mount_options(expanded, {}));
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
  RunMount mount;
  TRY(const MountOptions options, parse_mount_options(text, expand));
  // The type is read first, because it decides which options are valid and whether the mount is read-only by
  // default.
  for (const auto& [key, value] : options) {
    if (key != "type") continue;
    TRY(mount.type, parse_mount_type(lower(value)));
  }
  mount.read_only = mount.type == RunMount::Type::kBind;
  for (const auto& [key, value] : options) TRYV(apply_mount_option(mount, key, value));
  return mount;
}

}  // namespace panal
