#include "model/userns_remap.h"

#include <algorithm>
#include <limits>

#include "base/text.h"

namespace panal {

namespace {

constexpr size_t kMaxMapBytes = 4096;  // a map must be shorter than a page
constexpr int64_t kMaxId = std::numeric_limits<uint32_t>::max();

struct AccountEntry {
  std::string name;
  uint32_t id = 0;
};

// Returns the first matching NAME:x:ID:... line of /etc/passwd or /etc/group.
std::optional<AccountEntry> find_entry(const std::string& text, auto&& matches) {
  for (const auto& line : split(text, '\n')) {
    const auto row = split(line, ':');
    const auto id = row.size() < 3 ? std::nullopt : parse_int(row[2]);
    if (!id || *id < 0 || *id > kMaxId) continue;
    if (AccountEntry found{row[0], static_cast<uint32_t>(*id)}; matches(found)) return found;
  }
  return std::nullopt;
}
std::optional<AccountEntry> find_by_id(const std::string& text, int64_t id) {
  return find_entry(text, [id](const AccountEntry& account) { return account.id == id; });
}
std::optional<AccountEntry> find_by_name(const std::string& text, const std::string& name) {
  return find_entry(text, [&name](const AccountEntry& account) { return account.name == name; });
}

// Returns the name of the group that `wanted` specifies by name or GID. `group` is the content of /etc/group.
Result<std::string> resolve_group_name(const std::string& group, const std::string& wanted) {
  if (const auto gid = parse_int(wanted)) {
    if (const auto found = find_by_id(group, *gid)) return found->name;
    return fail(Code::kInvalid, "Gid " + wanted + " has no entry in /etc/group");
  }
  if (const auto found = find_by_name(group, wanted)) return found->name;
  return fail(Code::kInvalid, "Error during gid lookup for \"" + wanted + "\": no such group");
}

// Parses a "NAME:START:COUNT" row as a range that begins at `container_id` in the container.
Result<IdRange> parse_range(const std::string& line, const std::vector<std::string>& row,
                            uint32_t container_id) {
  const auto start = parse_int(row[1]), count = parse_int(row[2]);
  if (!start || !count || *start < 0 || *count < 0 || *start > kMaxId || *count > kMaxId)
    return fail(Code::kInvalid, "String to int conversion failed during subuid/gid parsing of " + line);
  // The caller skips an empty range, so its start is not checked.
  if (*count == 0) return IdRange{};
  if (*start == 0)
    return fail(Code::kInvalid,
                "the ID range " + line + " includes the host's root ID (0): start it at a higher ID");
  if (*start + *count > kMaxId || container_id + *count > kMaxId)
    return fail(Code::kInvalid, "the ID range " + line + " exceeds the largest valid ID");
  return IdRange{container_id, static_cast<uint32_t>(*start), static_cast<uint32_t>(*count)};
}

}  // namespace

Result<RemapUser> resolve_remap_user(const std::string& setting, const std::string& passwd,
                                     const std::string& group) {
  const auto parts = split(setting, ':');
  if (parts.size() > 2)
    return fail(Code::kInvalid, "Invalid user/group specification in --userns-remap: \"" + setting + "\"");
  const auto uid = parse_int(parts[0]);
  const std::string wanted = parts[0] == "default" ? "dockremap" : parts[0];
  const auto user = uid ? find_by_id(passwd, *uid) : find_by_name(passwd, wanted);
  if (!user && uid) return fail(Code::kInvalid, "Uid " + parts[0] + " has no entry in /etc/passwd");
  if (!user && parts[0] == "default")
    return fail(Code::kNotFound,
                "userns-remap=default requires the user \"dockremap\", which does not exist on this host: "
                "create it first");
  if (!user) return fail(Code::kInvalid, "Error during uid lookup for \"" + wanted + "\": no such user");
  RemapUser out{user->name, "", user->id};
  // Without an explicit group, the user's name or ID is also used as the group's.
  TRY(out.group, resolve_group_name(group, parts.size() == 2 ? parts[1] : uid ? parts[0] : wanted));
  return out;
}

Result<std::vector<IdRange>> parse_subordinate_ids(const RemapUser& user, const std::string& file,
                                                   const std::string& text) {
  std::vector<IdRange> out;
  // An entry names its user by UID or by name. Entries by name are used only if there are none by UID.
  for (const auto& name : {std::to_string(user.uid), user.name}) {
    uint32_t container_id = 0;
    for (const auto& raw : split(text, '\n')) {
      const std::string line(trim(raw));
      if (line.empty() || line.starts_with('#')) continue;
      const auto row = split(line, ':');
      if (row.size() != 3)
        return fail(Code::kInvalid,
                    "Cannot parse subuid/gid information. Format not correct for " + file + " file");
      if (row[0] != name) continue;
      TRY(const IdRange range, parse_range(line, row, container_id));
      if (range.count == 0) continue;
      if (std::ranges::any_of(out, [&](const IdRange& other) {
            return range.host_id < other.host_id + other.count && other.host_id < range.host_id + range.count;
          }))
        return fail(Code::kInvalid, file + ": " + line + " overlaps another range of the same user");
      out.push_back(range);
      container_id += range.count;
    }
    if (!out.empty()) break;
  }
  if (out.empty())
    return fail(Code::kInvalid, "no " + file.substr(file.rfind('/') + 1) + " ranges found for user \"" +
                                    user.name + "\"; add a line such as " + user.name + ":100000:65536 to " +
                                    file);
  if (format_id_map(out).size() >= kMaxMapBytes)
    return fail(Code::kInvalid, file + ": user " + user.name + " has more ID ranges than the kernel allows");
  return out;
}

std::optional<uint32_t> find_free_range(const std::string& subid_file) {
  std::vector<std::pair<int64_t, int64_t>> allocated;
  for (const auto& line : split(subid_file, '\n')) {
    const auto row = split(trim(line), ':');
    if (row.size() != 3) continue;
    const auto start = parse_int(row[1]), count = parse_int(row[2]);
    if (start && count && *start >= 0 && *count > 0 && *start <= kMaxId && *count <= kMaxId)
      allocated.emplace_back(*start, *start + *count);
  }
  std::ranges::sort(allocated);
  // The candidate moves past each assigned range that overlaps it.
  int64_t first = 100000;
  for (const auto& [start, end] : allocated)
    if (start < first + kDefaultRangeSize && end > first) first = end;
  if (first + kDefaultRangeSize > kMaxId) return std::nullopt;
  return static_cast<uint32_t>(first);
}

}  // namespace panal
