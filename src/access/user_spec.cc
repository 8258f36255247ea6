#include "access/user_spec.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/host_port.h"
#include "base/path.h"
#include "base/port_range.h"
#include "base/text.h"
#include "image/reference.h"
#include "model/bind_grant.h"
#include "model/task_options.h"

namespace panal::access {

static constexpr size_t kMaxUserNameLength = 64;
static constexpr size_t kMaxGrantLength = 255;
static constexpr size_t kMaxServerNames = 8;

static bool is_dns_name(const std::string& name) {
  return !name.empty() && name.size() <= kMaxGrantLength &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string::npos &&
         !name.starts_with('.') && !name.ends_with('.') && !name.contains("..");
}

static Result<std::string> normalize_image(const std::string& value) {
  const bool is_prefix = value.ends_with('*');
  const auto ref = parse_reference(is_prefix ? value.substr(0, value.size() - 1) + "x" : value);
  if (!ref || !ref->tag.empty() || !ref->digest.empty() || value == "*")
    return fail(Code::kInvalid, "expected a repository without a tag, such as registry.example.org/shop/*");
  std::string name = ref->familiar_name();
  if (is_prefix) name.back() = '*';
  return name;
}

static Result<std::string> normalize_bind(const std::string& value) {
  BindGrant grant = BindGrant::parse(value);
  grant.path = clean_absolute_path(grant.path);
  const PathAccess limit = grantable_access(grant.path);
  if (!value.starts_with('/') || BindGrant::parse(grant.path).path != grant.path ||
      limit == PathAccess::kNone)
    return fail(Code::kInvalid,
                "expected an absolute directory that does not belong to the system, such as /srv/shop");
  if (grant.access > limit)
    return fail(Code::kInvalid,
                "writing there would give the user control of the host: append :ro to permit only reading");
  return grant.text();
}

// The errors say what is expected.
static Result<std::string> normalize_grant(std::string_view flag, const std::string& value) {
  const auto expected = [](const char* text) {
    return fail(Code::kInvalid, std::string("expected ") + text);
  };
  if (value.empty() || value.size() > kMaxGrantLength) return expected("1 to 255 characters");
  if (flag == "image") return normalize_image(value);
  if (flag == "stack" && !is_valid_dns_component(value + "_a")) return expected("the name of a stack");
  if (flag == "network" && (!is_valid_name(value, 1) || is_predefined_network(value)))
    return expected("the name of a swarm network");
  if (flag == "host") {
    std::string host = lower(value);
    if (is_dns_name(host.starts_with("*.") ? host.substr(2) : host)) return host;
    return expected("a host name such as shop.example.org or *.example.org");
  }
  if (flag == "port") {
    const auto range = PortRange::parse(value);
    if (!range || range->first == 0) return expected("a port or a range, such as 8000-8099");
    return range->size() == 1 ? std::to_string(range->first)
                              : fmt::format("{}-{}", range->first, range->last);
  }
  return flag == "bind" ? normalize_bind(value) : value;
}

Result<> normalize_user(ApiUser& user, const std::set<std::string>& stored_binds) {
  if (!is_valid_name(user.name, 1) || user.name.size() > kMaxUserNameLength)
    return fail(Code::kInvalid, "a user's name has at most 64 letters, digits, dots, dashes and underscores");
  if (user.name == kSocketUser || user.name == kContainerUser || user.name == "create")
    return fail(Code::kInvalid, "the user name " + user.name + " is reserved");

  for (const GrantKind& kind : kGrantKinds) {
    std::set<std::string>& values = user.grants.*kind.values;
    if (values.size() > kMaxGrants)
      return fail(Code::kInvalid,
                  fmt::format("a user can have at most {} --{} grants", kMaxGrants, kind.flag));
    const bool applies =
        user.role == UserRole::kDeploy || (user.role == UserRole::kRead && kind.flag == "stack");
    if (!values.empty() && !applies)
      return fail(Code::kInvalid,
                  fmt::format("--{} has no effect on the role {}", kind.flag, name_of(user.role)));
    for (const std::string& value : std::exchange(values, {})) {
      const bool is_stored = kind.flag == "bind" && stored_binds.contains(value);
      const auto normalized = is_stored ? value : normalize_grant(kind.flag, value);
      if (!normalized)
        return fail(
            wrap(fmt::format("invalid --{} \"{}\"", kind.flag, value.substr(0, 64)), normalized.error()));
      values.insert(*normalized);
    }
  }
  if (user.role == UserRole::kDeploy && user.grants.stacks.empty())
    return fail(Code::kInvalid, "the role deploy needs at least one --stack");

  if (user.server_names.size() > kMaxServerNames)
    return fail(Code::kInvalid, fmt::format("a user can have at most {} --name values", kMaxServerNames));
  for (std::string& name : user.server_names)
    if (name = lower(name); !is_ip(name) && !is_dns_name(name))
      return fail(Code::kInvalid, "invalid --name \"" + name.substr(0, 64) +
                                      "\": expected a host name or an IP address, without a port");
  return {};
}

Result<> check_bind_grants(const UserDocument& users, const std::string& name,
                           const std::set<std::string>& binds) {
  if (binds.empty()) return {};
  // In sorted order, a directory is followed by those below it.
  std::set<std::string> directories, writable;
  for (const std::string& text : binds) {
    const BindGrant grant = BindGrant::parse(text);
    directories.insert(grant.path + "/");
    if (grant.access == PathAccess::kWrite) writable.insert(grant.path + "/");
  }
  const auto conflict = [](const std::string& inner, const std::string& owner, const std::string& outer,
                           const std::string& writer) {
    return fail(Code::kConflict, "the directory " + inner + " of user " + owner + " lies below " + outer +
                                     " of user " + writer + ": grant separate directories, or the same one");
  };
  const auto check_against = [&](const std::string& other, const std::set<std::string>& texts) -> Result<> {
    for (const std::string& text : texts) {
      const BindGrant grant = BindGrant::parse(text);
      const std::string path = grant.path + "/";
      if (const auto inner = directories.upper_bound(path);
          grant.access == PathAccess::kWrite && inner != directories.end() && inner->starts_with(path))
        return conflict(*inner, name, path, other);
      // No writable directory lies below another, so only the nearest one can contain the path.
      if (const auto next = writable.lower_bound(path);
          next != writable.begin() && path.starts_with(*std::prev(next)))
        return conflict(path, other, *std::prev(next), name);
    }
    return {};
  };
  TRYV(check_against(name, binds));
  for (const auto& [other, user] : users.users)
    if (other != name) TRYV(check_against(other, user.grants.binds));
  return {};
}

}  // namespace panal::access
