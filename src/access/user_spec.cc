#include "access/user_spec.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/host_port.h"
#include "base/path.h"
#include "base/port_range.h"
#include "base/text.h"
#include "image/reference.h"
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

bool is_system_directory(const std::string& path) {
  static constexpr std::string_view kWithContents[] = {"/bin/",
                                                       "/boot/",
                                                       "/dev/",
                                                       "/etc/panal/",
                                                       "/lib/",
                                                       "/proc/",
                                                       "/run/",
                                                       "/sbin/",
                                                       "/sys/",
                                                       "/usr/bin/",
                                                       "/usr/lib/",
                                                       "/usr/sbin/",
                                                       "/var/lib/docker/",
                                                       "/var/lib/panal/",
                                                       "/var/run/",
                                                       "/var/spool/"};
  // An application may have a directory of its own below these.
  static constexpr std::string_view kWithoutContents[] = {"/home/", "/root/", "/usr/local/"};
  const std::string directory = path.ends_with('/') ? path : path + "/";
  const auto is_inside = [&directory](std::string_view system) { return system.starts_with(directory); };
  const auto is_around = [&directory](std::string_view system) { return directory.starts_with(system); };
  return std::ranges::any_of(kWithContents, is_inside) || std::ranges::any_of(kWithContents, is_around) ||
         std::ranges::any_of(kWithoutContents, is_inside);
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
  if (flag != "bind") return value;
  std::string directory = clean_absolute_path(value);
  if (value.starts_with('/') && directory != "/." && !is_system_directory(directory)) return directory;
  return expected("an absolute directory that does not belong to the system, such as /srv/shop");
}

Result<> normalize_user(ApiUser& user) {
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
      const auto normalized = normalize_grant(kind.flag, value);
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

Result<> check_bind_grants(const UserDocument& users) {
  std::map<std::string, std::string> owners;
  for (const auto& [name, user] : users.users)
    for (const std::string& directory : user.grants.binds) owners.emplace(directory + "/", name);
  // In sorted order, a directory is followed by those below it.
  for (auto outer = owners.begin(); outer != owners.end(); ++outer)
    if (const auto inner = std::next(outer); inner != owners.end() && inner->first.starts_with(outer->first))
      return fail(Code::kConflict, "the directory " + inner->first + " of user " + inner->second +
                                       " lies below " + outer->first + " of user " + outer->second +
                                       ": grant separate directories, or the same one");
  return {};
}

}  // namespace panal::access
