// Parses the --mount flag of RUN. It accepts the mount types and options of the Dockerfile reference, and
// rejects an option that does not apply to the type.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/result.h"

namespace panal {

struct RunMount {
  enum class Type { kBind, kCache, kTmpfs, kSecret, kSsh };
  enum class Sharing { kShared, kPrivate, kLocked };
  Type type = Type::kBind;
  std::string target, source, from, id, env;
  bool read_only = false, required = false;
  Sharing sharing = Sharing::kShared;  // for cache mounts
  std::optional<uint32_t> mode;
  uint32_t uid = 0, gid = 0;
  int64_t size_bytes = 0;  // for tmpfs mounts; 0 is unlimited
};

using ExpandValue = std::function<Result<std::string>(const std::string& value)>;
// Parses the value of one --mount flag, a line of CSV. `expand` replaces the variables in each value. An
// empty target stands for the working directory.
Result<RunMount> parse_run_mount(const std::string& text, const ExpandValue& expand = {});
// Returns the ID by which the client knows a secret: `source`, or else `id`, or else the file name of
// `target`. It is "" if the mount has none of them.
std::string secret_id(const RunMount& mount);

}  // namespace panal
