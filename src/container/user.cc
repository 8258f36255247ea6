// Resolves the users and groups of an image. An ID that cannot be parsed is an error, never root.
#include <algorithm>

#include "base/text.h"
#include "container/oci_spec.h"

namespace panal {
namespace {

using Row = std::vector<std::string>;
constexpr size_t kName = 0, kId = 2, kPrimaryGroup = 3, kMembers = 3, kHome = 5;
constexpr const char* kOutOfRange = "uids and gids must be in range 0-2147483647";

// Splits the content of /etc/passwd or /etc/group into rows, and skips comments and rows that are too short.
std::vector<Row> parse_rows(const std::string& text, size_t min_columns) {
  std::vector<Row> out;
  for (const auto& line : split(text, '\n')) {
    auto row = split(trim(line), ':');
    if (row.size() >= min_columns && !row[kName].starts_with('#')) out.push_back(std::move(row));
  }
  return out;
}

bool is_number(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

Result<uint32_t> parse_id(const std::string& text) {
  const auto id = parse_int(text);
  if (!id || *id < 0 || *id > INT32_MAX) return fail(Code::kInvalid, kOutOfRange);
  return static_cast<uint32_t>(*id);
}

Result<uint32_t> parse_id_column(const Row& row, size_t column, const std::string& file) {
  if (const auto id = parse_id(row[column])) return *id;
  return fail(Code::kInvalid, "invalid ID \"" + row[column].substr(0, 64) + "\" for " +
                                  row[kName].substr(0, 64) + " in " + file + ": " + kOutOfRange);
}

// Looks up a user by name or ID in the rows of /etc/passwd. A number is always an ID, so that an image cannot
// make `--user 1000` root with an entry named "1000". An ID without an entry is valid, gets GID 0 and leaves
// `name` unchanged. Otherwise, `name` receives the name of the entry.
Result<ResolvedUser> find_user(const std::vector<Row>& users, const std::string& user, std::string& name) {
  ResolvedUser out;
  const bool by_id = is_number(user);
  if (by_id) {
    TRY(out.uid, parse_id(user));
  }
  const auto row = std::ranges::find_if(
      users, [&](const Row& r) { return by_id ? parse_int(r[kId]) == int64_t{out.uid} : r[kName] == user; });
  if (row == users.end() && by_id) return out;
  if (row == users.end())
    return fail(Code::kInvalid, "unable to find user " + user + ": no matching entries in passwd file");

  TRY(out.uid, parse_id_column(*row, kId, "/etc/passwd"));
  TRY(out.gid, parse_id_column(*row, kPrimaryGroup, "/etc/passwd"));
  if (row->size() > kHome && !(*row)[kHome].empty()) out.home = (*row)[kHome];
  name = (*row)[kName];
  return out;
}

Result<uint32_t> find_group(const std::vector<Row>& groups, const std::string& group,
                            std::string not_found_message) {
  if (is_number(group)) return parse_id(group);
  for (const Row& row : groups)
    if (row[kName] == group) return parse_id_column(row, kId, "/etc/group");
  return fail(Code::kInvalid, std::move(not_found_message));
}

Result<std::vector<uint32_t>> supplementary_groups(const std::vector<Row>& groups, const std::string& user) {
  std::vector<uint32_t> out;
  for (const Row& row : groups) {
    if (row.size() <= kMembers) continue;
    const auto members = split(row[kMembers], ',');
    if (std::ranges::find(members, user) == members.end()) continue;
    TRY(const uint32_t id, parse_id_column(row, kId, "/etc/group"));
    out.push_back(id);
  }
  return out;
}

}  // namespace

Result<ResolvedUser> resolve_user(const std::string& text, const std::vector<std::string>& extra_groups,
                                  const std::string& passwd, const std::string& group) {
  const auto groups = parse_rows(group, kId + 1);
  const size_t colon = text.find(':');
  const std::string user = text.substr(0, colon);
  const std::string requested_group = colon == std::string::npos ? "" : text.substr(colon + 1);

  std::string name;
  TRY(ResolvedUser out, find_user(parse_rows(passwd, kPrimaryGroup + 1), user.empty() ? "0" : user, name));
  // As in Docker, an explicit group replaces both the primary group and the memberships in /etc/group.
  if (!requested_group.empty()) {
    TRY(out.gid,
        find_group(groups, requested_group,
                   "unable to find group " + requested_group + ": no matching entries in group file"));
  } else if (!name.empty()) {
    TRY(out.groups, supplementary_groups(groups, name));
  }
  for (const auto& extra : extra_groups) {
    TRY(const uint32_t id, find_group(groups, extra, "Unable to find group " + extra));
    out.groups.push_back(id);
  }
  return out;
}

}  // namespace panal
