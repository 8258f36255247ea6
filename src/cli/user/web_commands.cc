// Implements the commands for the web UI that the daemon serves: its switch, invitations and logins.
#include <fmt/core.h>

#include <thread>

#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr const char* kFirstAdmin = "admin";
constexpr Duration kWebCertificateWait = 3min, kWebCertificatePollInterval = 500ms;

std::string local_minute(const Json& object, std::string_view key) {
  return format_local_time(parse_rfc3339(string_at(object, {key})).value_or(WallTime{}), "%Y-%m-%d %H:%M");
}

bool has_trusted_certificate(const Json& state) { return find_at(state, {"TrustedUntil"}) != nullptr; }

bool awaits_certificate(const Json& state) {
  return bool_at(state, {"Enabled"}) && !string_at(state, {"Host"}).empty() &&
         !has_trusted_certificate(state) && !find_at(state, {"CertificateError"});
}

Result<> check_web_certificate(const Json& state) {
  const std::string host = string_at(state, {"Host"});
  if (awaits_certificate(state))
    return fail(Code::kUnavailable, host + " has no certificate yet: see \"panal doctor\"");
  if (const std::string error = string_at(state, {"CertificateError"}); !error.empty())
    return fail(Code::kUnavailable,
                "failed to order the certificate of " + host + ", and will retry: " + error);
  return {};
}

// Fails if the web UI is on, but this node cannot serve it.
Result<> print_web_state(const Json& state) {
  if (!bool_at(state, {"Enabled"})) {
    print_escaped_line("The web UI is off.");
    return {};
  }
  if (const std::string warning = string_at(state, {"Warning"}); !warning.empty())
    return fail(Code::kUnavailable, warning + "; free the port, or run \"panal ui enable --port PORT\"");
  print_escaped_line("The web UI is on at " + string_at(state, {"URL"}));
  if (has_trusted_certificate(state)) {
    print_escaped_line("Its certificate is valid until " + local_minute(state, "TrustedUntil") + ".");
    return {};
  }
  print_escaped_line(
      "Its certificate is self-signed. When the browser warns, compare this SHA-256 fingerprint:");
  print_escaped_line("  " + string_at(state, {"Fingerprint"}));
  return {};
}

Result<Json> create_invitation(Session& session, const std::string& user) {
  return session.client.post("/panal/users/" + url_encode(user) + "/invite");
}

std::string describe_invitation(const Json& invitation) {
  return fmt::format("With this link, {} sets a password. It works once, until {}:",
                     string_at(invitation, {"User"}), local_minute(invitation, "ExpiresAt"));
}

// Does nothing once an admin has a password. A user who merely has the name never gains the role.
Result<> invite_first_admin(Session& session) {
  TRY(const Json users, session.client.get("/panal/users"));
  std::string role;
  for (const Json& user : array_at(users, {})) {
    if (string_at(user, {"Role"}) == "admin" && bool_at(user, {"Password"})) return {};
    if (string_at(user, {"Name"}) == kFirstAdmin) role = string_at(user, {"Role"});
  }
  if (role.empty()) {
    TRYV(session.client.post("/panal/users/create", JsonObject{{"Name", kFirstAdmin}, {"Role", "admin"}}));
  } else if (role != "admin") {
    print_escaped_line("No admin has a password yet. For a link, run: panal user invite USER");
    return {};
  }
  TRY(const Json invitation, create_invitation(session, kFirstAdmin));
  print_escaped_line(describe_invitation(invitation));
  print_escaped_line("  " + string_at(invitation, {"URL"}));
  return {};
}

Result<int> enable_web_ui(Session& session) {
  JsonObject request;
  if (session.args.has("port")) request["Port"] = session.args.get_int("port");
  if (session.args.has("host")) request["Host"] = session.args.get("host");
  TRY(Json state, session.client.post("/panal/web/enable", request));
  if (awaits_certificate(state)) print_error("Ordering a certificate...");
  for (Duration waited{}; awaits_certificate(state) && waited < kWebCertificateWait;
       waited += kWebCertificatePollInterval) {
    std::this_thread::sleep_for(kWebCertificatePollInterval);
    TRY(state, session.client.get("/panal/web"));
  }
  TRYV(print_web_state(state));
  TRYV(invite_first_admin(session));
  TRYV(check_web_certificate(state));
  return 0;
}

Result<int> disable_web_ui(Session& session) {
  TRY(const Json state, session.client.post("/panal/web/disable"));
  TRYV(print_web_state(state));
  return 0;
}

Result<int> show_web_ui(Session& session) {
  TRY(const Json state, session.client.get("/panal/web"));
  TRYV(print_web_state(state));
  TRYV(check_web_certificate(state));
  return 0;
}

Result<int> invite_user(Session& session) {
  TRY(const Json invitation, create_invitation(session, session.args.positional[0]));
  print_error(describe_invitation(invitation));
  print_escaped_line(string_at(invitation, {"URL"}));
  return 0;
}

Result<Json> get_logins(Session& session) {
  const auto& arguments = session.args.positional;
  return session.client.get("/panal/logins?user=" + url_encode(arguments.empty() ? "" : arguments[0]));
}

Result<int> list_logins(Session& session) {
  TRY(const Json logins, get_logins(session));
  std::vector<JsonObject> rows;
  for (const Json& login : array_at(logins, {})) {
    JsonObject& row = rows.emplace_back();
    for (const char* key : {"Address", "Browser", "ID", "User"}) row[key] = string_at(login, {key});
    for (const char* key : {"CreatedAt", "ExpiresAt"}) row[key] = local_minute(login, key);
  }
  const ListSpec list_spec{.go_type = "*user.loginContext",
                           .columns = {{"ID", "ID"},
                                       {"USER", "User"},
                                       {"CREATED", "CreatedAt"},
                                       {"ADDRESS", "Address"},
                                       {"BROWSER", "Browser"}},
                           .extra_columns = {{"EXPIRES", "ExpiresAt"}},
                           .quiet_field = "ID"};
  return print_list(session, list_spec, rows);
}

Result<int> log_out_user(Session& session) {
  const auto& arguments = session.args.positional;
  if (arguments.size() == 1) {
    TRYV(session.client.post("/panal/users/" + url_encode(arguments[0]) + "/logout"));
  } else {
    TRY(const Json logins, get_logins(session));
    const auto has_id = [&](const Json& login) {
      return string_at(login, {"ID"}) == arguments[1] && string_at(login, {"User"}) == arguments[0];
    };
    if (std::ranges::none_of(array_at(logins, {}), has_id))
      return fail(Code::kNotFound, "user " + arguments[0] + " has no login " + arguments[1]);
    TRYV(session.client.remove("/panal/logins/" + url_encode(arguments[1])));
  }
  print_escaped_line(arguments.back());
  return 0;
}

constexpr Flag kWebEnableFlags[] = {
    {"host", 0, FlagType::kString,
     "DNS name that gets a certificate through ACME, or \"\" for none (default: the previous one)"},
    {"port", 0, FlagType::kUint, "HTTPS port on every manager (default: the previous one, or 7263)"}};
constexpr Flag kLoginListFlags[] = {
    {"format", 0, FlagType::kString, "Format the output with \"table\", \"json\" or a Go template"},
    {"quiet", 'q', FlagType::kBool, "Show only IDs"}};

}  // namespace

CommandTable web_login_commands() {
  static const Command kCommands[] = {
      {"user invite",
       "",
       "USER",
       "Print a link with which a user sets a password for the web UI",
       {},
       invite_user},
      {"user logins", "", "[USER]", "List the logins to the web UI", {kLoginListFlags}, list_logins},
      {"user logout",
       "",
       "USER [LOGIN]",
       "End one login to the web UI, or all logins and the invitation of a user",
       {},
       log_out_user},
      {"ui enable",
       "",
       "",
       "Serve the web UI from every manager, over HTTPS and with a login",
       {kWebEnableFlags},
       enable_web_ui},
      {"ui disable", "", "", "Stop serving the web UI, and end all logins", {}, disable_web_ui},
      {"ui status", "", "", "Show whether the managers serve the web UI, and where", {}, show_web_ui},
  };
  return kCommands;
}

}  // namespace panal::cli
