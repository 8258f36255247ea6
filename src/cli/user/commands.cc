// Implements `panal user` and `panal audit`.
#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/host_port.h"
#include "base/path.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/files/tar.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "model/bind_grant.h"
#include "model/users.h"

namespace panal::cli {

namespace {

std::string user_path(const std::string& name) { return "/panal/users/" + url_encode(name); }

// ---- Contexts

// The file into which a new context goes. It is created before the certificate, whose key exists only once.
class ContextFile {
 public:
  static Result<ContextFile> create(const std::string& path) {
    if (path == "-" && ::isatty(1))
      return fail(Code::kInvalid, "a context is an archive: redirect it, or name a file");
    if (path.empty()) return fail(Code::kInvalid, "--output needs the name of a file");
    ContextFile file;
    file.path_ = path;
    file.temporary_ = path == "-" ? "" : path + ".tmp" + std::to_string(::getpid());
    file.fd_ =
        Fd(path == "-" ? ::dup(1)
                       : ::open(file.temporary_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!file.fd_) return fail(sys_error(errno, "open", path));
    return file;
  }
  ContextFile(ContextFile&& other) noexcept
      : path_(std::move(other.path_)),
        temporary_(std::exchange(other.temporary_, "")),
        fd_(std::move(other.fd_)) {}
  ~ContextFile() {
    if (!temporary_.empty()) ::unlink(temporary_.c_str());
  }

  // `response` has the certificates, and the daemon's address, which the first of `names` replaces.
  Result<> write(const std::string& user, const Json& response, const std::vector<std::string>& names) {
    const HostPort address{names.empty() ? string_at(response, {"Address"}) : names.front(),
                           static_cast<uint16_t>(int_at(response, {"Port"}))};
    const JsonObject endpoint{{"Host", "tcp://" + address.text()}, {"SkipTLSVerify", false}};
    const std::string meta = dump(JsonObject{{"Name", user},
                                             {"Metadata", JsonObject{{"Description", "Panal user " + user}}},
                                             {"Endpoints", JsonObject{{"docker", endpoint}}}});
    const std::string ca = string_at(response, {"CACertificate"}), key = string_at(response, {"Key"});
    const std::string certificate = string_at(response, {"Certificate"});
    TRY(const std::string archive, make_tar({{"meta.json", meta, 0644},
                                             {"tls/docker/ca.pem", ca, 0600},
                                             {"tls/docker/cert.pem", certificate, 0600},
                                             {"tls/docker/key.pem", key, 0600}}));
    TRYV(write_all(fd_.get(), archive));
    if (!temporary_.empty() && ::rename(temporary_.c_str(), path_.c_str()) != 0)
      return fail(sys_error(errno, "rename", path_));

    print_error(
        fmt::format("The context of {} connects to {}, and contains its private key. To use it, run:\n"
                    "  docker context import NAME {}",
                    user, address.text(), path_));
    if (const std::string warning = string_at(response, {"Warning"}); !warning.empty())
      print_error("WARNING: " + warning + "; \"panal doctor\" names the fix");
    return {};
  }

 private:
  ContextFile() = default;

  std::string path_, temporary_;
  Fd fd_;
};

Result<> add_certificate_flags(const Args& args, JsonObject& request) {
  request["ServerNames"] = to_json(args.get_list("name"));
  if (!args.has("expires")) return {};
  // Go's durations have no days.
  const std::string text = args.get("expires");
  const auto days = text.ends_with('d') ? parse_int(text.substr(0, text.size() - 1)) : std::nullopt;
  const auto lifetime =
      days && *days > 0 && *days < 100'000 ? std::optional<Duration>(*days * 24h) : parse_duration(text);
  if (!lifetime || *lifetime <= 0s)
    return fail(Code::kInvalid, "invalid --expires \"" + text + "\": expected a duration such as 90d or 12h");
  request["Lifetime"] = lifetime->count();
  return {};
}

// ---- Commands

Result<> parse_role(const Args& args, UserRole& role) {
  if (from_name(args.get("role"), role)) return {};
  return fail(Code::kInvalid, "--role must be read, deploy or admin");
}

void warn_about_binds(const std::vector<std::string>& binds) {
  for (const std::string& text : binds) {
    BindGrant grant = BindGrant::parse(text);
    grant.path = clean_absolute_path(grant.path);
    if (needs_review(grant))
      print_error(fmt::format(
          "WARNING: the user can take control of a host that keeps its own {} in {}",
          grant.access == PathAccess::kRead ? "keys or sockets" : "programs, settings, keys or sockets",
          grant.path));
  }
}

Result<int> create_user(Session& session) {
  const Args& args = session.args;
  ApiUser user{.name = args.positional[0]};
  TRYV(parse_role(args, user.role));
  for (const GrantKind& kind : kGrantKinds)
    for (const std::string& value : args.get_list(std::string(kind.flag)))
      (user.grants.*kind.values).insert(value);
  JsonObject request = to_json(user).get_object();

  if (!args.has("output")) {
    if (args.has("name") || args.has("expires"))
      return fail(Code::kInvalid, "--name and --expires apply to a certificate, which needs --output");
    TRYV(session.client.post("/panal/users/create", request));
    print_error(
        fmt::format("The user has no certificate. For SSH, start its line in authorized_keys with:\n"
                    "  restrict,command=\"panal system dial-stdio --user {0}\"\n"
                    "For TLS, run: panal user renew {0} -o {0}.dockercontext",
                    user.name));
  } else {
    // The file may have the only copy of another user's key.
    if (args.get("output") != "-" && exists(args.get("output")))
      return fail(Code::kConflict, "the file " + args.get("output") + " already exists");
    request["Certificate"] = true;
    TRYV(add_certificate_flags(args, request));
    TRY(ContextFile file, ContextFile::create(args.get("output")));
    TRY(const Json response, session.client.post("/panal/users/create", request));
    TRYV(file.write(user.name, response, args.get_list("name")));
  }
  warn_about_binds(args.get_list("bind"));
  if (args.get("output") != "-") print_escaped_line(user.name);
  return 0;
}

Result<int> renew_user(Session& session) {
  const Args& args = session.args;
  JsonObject request;
  TRYV(add_certificate_flags(args, request));
  TRY(ContextFile file, ContextFile::create(args.get("output")));
  TRY(const Json response, session.client.post(user_path(args.positional[0]) + "/renew", request));
  TRYV(file.write(args.positional[0], response, strings_at(response, {"ServerNames"})));
  print_error("Any earlier context of this user no longer works. Remove it first: docker context rm -f NAME");
  return 0;
}

Result<int> update_user(Session& session) {
  const Args& args = session.args;
  TRY(const Json current, session.client.get(user_path(args.positional[0])));
  TRY(ApiUser user, from_json<ApiUser>(current));
  if (args.has("role")) TRYV(parse_role(args, user.role));
  for (const GrantKind& kind : kGrantKinds) {
    std::set<std::string>& values = user.grants.*kind.values;
    const std::string flag(kind.flag);
    // A grant that is misspelled here would silently stay.
    for (const std::string& value : args.get_list(flag + "-rm"))
      if (values.erase(value) == 0)
        return fail(Code::kNotFound, fmt::format("user {} has no --{} {}", user.name, flag, value));
    for (const std::string& value : args.get_list(flag + "-add")) values.insert(value);
  }
  if (user.role == UserRole::kRead && user.grants.stacks.empty() && !array_at(current, {"Stacks"}).empty())
    return fail(Code::kInvalid,
                "without a stack, the role read sees all stacks: remove the user, or create another");
  TRYV(session.client.post(user_path(user.name) + "/update", to_json(user)));
  warn_about_binds(args.get_list("bind-add"));
  print_escaped_line(user.name);
  return 0;
}

Result<int> list_users(Session& session) {
  TRY(const Json users, session.client.get("/panal/users"));
  std::vector<JsonObject> rows;
  for (const Json& user : array_at(users, {})) {
    std::vector<std::string> grants;
    for (const GrantKind& kind : std::span(kGrantKinds).subspan(1))
      for (const std::string& value : strings_at(user, {kind.key}))
        grants.push_back(fmt::format("{}={}", kind.flag, value));
    const auto expires = parse_rfc3339(string_at(user, {"ExpiresAt"}));
    const bool has_expired = expires && *expires < std::chrono::system_clock::now();
    rows.push_back({{"Certificate", !expires      ? "none"
                                    : has_expired ? "expired"
                                                  : "until " + format_local_time(*expires, "%Y-%m-%d")},
                    {"Grants", join(grants, ", ")},
                    {"Name", string_at(user, {"Name"})},
                    {"Role", string_at(user, {"Role"})},
                    {"Stacks", join(strings_at(user, {"Stacks"}), ", ")}});
  }
  const ListSpec list_spec{.go_type = "*user.userContext",
                           .columns = {{"NAME", "Name"},
                                       {"ROLE", "Role"},
                                       {"STACKS", "Stacks"},
                                       {"GRANTS", "Grants"},
                                       {"CERTIFICATE", "Certificate"}},
                           .quiet_field = "Name"};
  return print_list(session, list_spec, rows);
}

Result<int> inspect_users(Session& session) {
  return run_inspect(
      session, [&](const std::string& name) { return session.client.get(user_path(name)); },
      RawFallback::kNo);
}

Result<int> remove_users(Session& session) {
  return for_each_argument(session,
                           [&](const std::string& name) { return session.client.remove(user_path(name)); });
}

Result<int> show_audit_log(Session& session) {
  const Args& args = session.args;
  std::string query = "?limit=" + url_encode(args.get("tail")) + "&user=" + url_encode(args.get("user"));
  if (args.has("since")) {
    const auto since = parse_timestamp(args.get("since"), std::chrono::system_clock::now());
    if (!since) return fail(Code::kInvalid, "invalid --since: expected a time, or a duration such as 24h");
    query += "&since=" + std::to_string(since->time_since_epoch() / 1s);
  }
  TRY(const Json response, session.client.get("/panal/audit" + query));
  std::vector<JsonObject> rows;
  for (const Json& entry : array_at(response, {"Entries"})) {
    JsonObject& row = rows.emplace_back();
    for (const char* key : {"Action", "Node", "Object", "Reason", "Remote", "Result", "User"})
      row[key] = string_at(entry, {key});
    row["Time"] = format_local_time(parse_rfc3339(string_at(entry, {"Time"})).value_or(WallTime{}),
                                    "%Y-%m-%d %H:%M:%S");
  }
  const ListSpec list_spec{.go_type = "*user.auditContext",
                           .columns = {{"TIME", "Time"},
                                       {"USER", "User"},
                                       {"ACTION", "Action"},
                                       {"OBJECT", "Object"},
                                       {"RESULT", "Result"}},
                           .extra_columns = {{"NODE", "Node"}, {"REASON", "Reason"}, {"REMOTE", "Remote"}}};
  TRYV(print_list(session, list_spec, rows));
  const std::vector<std::string> warnings = strings_at(response, {"Warnings"});
  for (const std::string& warning : warnings) print_error("WARNING: " + warning);
  return 0;
}

constexpr Flag kUserRoleFlag[] = {
    {"role", 0, FlagType::kString, "What the user may do: read, deploy or admin"}};
constexpr Flag kUserGrantFlags[] = {
    {"bind", 0, FlagType::kStringList, "Host path that the user's services may mount, read-only as PATH:ro"},
    {"host", 0, FlagType::kCommaList,
     "Host name that the user may route, such as shop.example.org or *.example.org"},
    {"image", 0, FlagType::kCommaList,
     "Repository that the user may build and push, such as registry.example.org/shop/*"},
    {"network", 0, FlagType::kCommaList, "Shared network that the user's services may join"},
    {"port", 0, FlagType::kCommaList, "Port or range that the user may publish, such as 8000-8099"},
    {"stack", 0, FlagType::kCommaList,
     "Stack that the user may deploy, or to which the role read is limited"}};
constexpr Flag kUserUpdateFlags[] = {
    {"bind-add", 0, FlagType::kStringList, "Grant a host path, read-only as PATH:ro"},
    {"bind-rm", 0, FlagType::kStringList, "Withdraw a host path"},
    {"host-add", 0, FlagType::kCommaList, "Grant a host name"},
    {"host-rm", 0, FlagType::kCommaList, "Withdraw a host name"},
    {"image-add", 0, FlagType::kCommaList, "Grant an image repository"},
    {"image-rm", 0, FlagType::kCommaList, "Withdraw an image repository"},
    {"network-add", 0, FlagType::kCommaList, "Grant a shared network"},
    {"network-rm", 0, FlagType::kCommaList, "Withdraw a shared network"},
    {"port-add", 0, FlagType::kCommaList, "Grant a port or a range of ports"},
    {"port-rm", 0, FlagType::kCommaList, "Withdraw a port or a range of ports"},
    {"stack-add", 0, FlagType::kCommaList, "Grant a stack"},
    {"stack-rm", 0, FlagType::kCommaList, "Withdraw a stack"}};
constexpr Flag kUserCertificateFlags[] = {
    {"expires", 0, FlagType::kString, "Time for which the certificate is valid, such as 90d (default 365d)"},
    {"name", 0, FlagType::kCommaList, "Host name or IP address under which the user reaches the managers"},
    {"output", 'o', FlagType::kString,
     "Write a Docker context with a new certificate to this file, or - for stdout"}};
constexpr Flag kUserFormatFlag[] = {
    {"format", 0, FlagType::kString, "Format the output with \"table\", \"json\" or a Go template"}};
constexpr Flag kUserQuietFlag[] = {{"quiet", 'q', FlagType::kBool, "Show only names"}};
constexpr Flag kUserInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Format the output with \"json\" or a Go template"}};
constexpr Flag kAuditFlags[] = {
    {"since", 0, FlagType::kString, "Show only entries since a time, or for a duration such as 24h"},
    {"tail", 'n', FlagType::kString, "Number of entries to show, from the end", "100"},
    {"user", 'u', FlagType::kString, "Show only the entries of this user"}};

}  // namespace

CommandTable user_commands() {
  static const Command kCommands[] = {
      {"user create",
       "",
       "USER",
       "Create a user, and optionally a context for the Docker client",
       {kUserRoleFlag, kUserGrantFlags, kUserCertificateFlags},
       create_user},
      {"user ls", "user list", "", "List users", {kUserFormatFlag, kUserQuietFlag}, list_users},
      {"user inspect",
       "",
       "USER [USER...]",
       "Show the role and the grants of users",
       {kUserInspectFlags},
       inspect_users},
      {"user update",
       "",
       "USER",
       "Change the role or the grants of a user",
       {kUserRoleFlag, kUserUpdateFlags},
       update_user},
      {"user renew",
       "",
       "USER",
       "Replace the certificate of a user, and write a new context",
       {kUserCertificateFlags},
       renew_user},
      {"user rm",
       "user remove",
       "USER [USER...]",
       "Remove users, and end their requests at once",
       {},
       remove_users},
      {"audit",
       "",
       "",
       "Show who has changed what, and which requests were denied",
       {kAuditFlags, kUserFormatFlag},
       show_audit_log},
  };
  return kCommands;
}

}  // namespace panal::cli
