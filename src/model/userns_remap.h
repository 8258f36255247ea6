// Resolves the userns-remap setting to a user and its subordinate ID ranges (subuid(5)). The callers read the
// files, and the error messages are Docker's.
#pragma once
#include <string>

#include "base/result.h"
#include "model/id_map.h"

namespace panal {

struct RemapUser {
  std::string name, group;
  uint32_t uid = 0;
};

// Resolves "default" (the user dockremap), "USER", "UID", "USER:GROUP" or "UID:GID" against the contents of
// /etc/passwd and /etc/group. Returns kNotFound for "default" if that user does not exist.
Result<RemapUser> resolve_remap_user(const std::string& setting, const std::string& passwd,
                                     const std::string& group);
// Returns the user's ranges in file order. `text` is the content of `file`, which is /etc/subuid or
// /etc/subgid.
Result<std::vector<IdRange>> parse_subordinate_ids(const RemapUser& user, const std::string& file,
                                                   const std::string& text);
constexpr uint32_t kDefaultRangeSize = 65536;
// Returns the first ID from 100000 on that starts an unassigned range of kDefaultRangeSize IDs, or nullopt.
// `subid_file` is the content of /etc/subuid or /etc/subgid.
std::optional<uint32_t> find_free_range(const std::string& subid_file);

}  // namespace panal
