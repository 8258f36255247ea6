#include "swarm/http_ingress/haproxy_passwords.h"

#include <fmt/core.h>

#include "swarm/http_ingress/values.h"

namespace panal {

// One address may spend this time on wrong passwords each minute, but it always has a few attempts.
static constexpr int64_t kFailureMsPerAddress = 1000, kMinFailuresPerAddress = 4;
// All addresses together may spend this time at once, and then a tenth of the time, on each userlist.
static constexpr int64_t kFailureBurstMs = 3000, kFailureTimeDivisor = 10;

// The name is derived from the users, so that other routes do not change it, which would take a reload.
std::string PasswordWriter::add_userlist(const Users& users) {
  std::string text;
  for (const auto& [user, hash] : users) text.append(user).append(":").append(hash).append("\n");
  // If other users already have the name, the next number is tried.
  for (size_t number = std::hash<std::string>()(text);; ++number) {
    std::string name = fmt::format("users_{:x}", number);
    if (userlists_.try_emplace(name, users).first->second == users) return name;
  }
}

// txn.password is "unchecked" until the password has proved "right". The process variable of the userlist is
// the time until which its failures have used up their share.
void PasswordWriter::add_rules(const middleware::BasicAuth& auth, HaproxyLines& rules) {
  const std::string list = add_userlist(auth.users);
  int64_t cost_ms = 0;
  for (const auto& [user, hash] : auth.users) cost_ms = std::max(cost_ms, password_check_ms(hash));
  const auto add = [&](std::string_view rule) {
    rules.add(
        fmt::format(fmt::runtime(rule), fmt::arg("list", list), fmt::arg("client", client_),
                    fmt::arg("realm", haproxy_word(auth.realm)),
                    fmt::arg("failures", std::max(kMinFailuresPerAddress, kFailureMsPerAddress / cost_ms)),
                    fmt::arg("burst", kFailureBurstMs * kFailureTimeDivisor),
                    fmt::arg("share", cost_ms * kFailureTimeDivisor)));
  };
  add("acl unchecked var(txn.password) -m str unchecked");
  add("http-request auth realm {realm} unless {{ req.fhdr(authorization,1) -m found }}");
  add("http-request set-var(txn.credentials) req.fhdr(authorization,1),concat(@{list}),sha2(256)");
  add("http-request auth realm {realm} if {{ var(txn.credentials),in_table(wrong-credentials) }}");
  add("http-request set-var(txn.password) var(txn.credentials),in_table(credentials),iif(right,unchecked)");

  add("http-request track-sc2 {client},ipmask(32,64),concat(@{list}) table password-failures if unchecked");
  add("http-request set-var(txn.now) date(0,ms) if unchecked");
  add("http-request set-var(proc.{list}) var(txn.now) if unchecked !{{ var(proc.{list}),sub(txn.now) gt 0 "
      "}}");
  add("http-request deny deny_status 429 if unchecked {{ sc2_gpc0_rate ge {failures} }} || unchecked {{ "
      "var(proc.{list}),sub(txn.now) gt {burst} }}");

  if (std::ranges::any_of(auth.users, [](const auto& user) { return !is_apache_hash(user.second); }))
    add("http-request set-var(txn.password) str(right) if unchecked {{ http_auth({list}) }}");
  for (const auto& [user, hash] : auth.users)
    if (is_apache_hash(hash))
      rules.add(
          fmt::format("http-request lua.check_password {} if unchecked {{ http_auth_user -m str -- {} }}",
                      haproxy_word(hash), haproxy_word(user)));

  add("http-request sc-inc-gpc0(2) if unchecked");
  add("http-request set-var(proc.{list}) var(proc.{list}),add({share}) if unchecked");
  add("http-request track-sc0 var(txn.credentials) table wrong-credentials if unchecked");
  add("http-request auth realm {realm} unless {{ var(txn.password) -m str right }}");
  add("http-request track-sc0 var(txn.credentials) table credentials");
  if (!auth.user_header.empty())
    rules.add("http-request set-header " + haproxy_word(auth.user_header) + " %[http_auth_user]");
  if (auth.removes_header) add("http-request del-header authorization");
}

// These backends have no servers, and only hold tables. A reload clears them.
std::string PasswordWriter::shared_sections() const {
  if (userlists_.empty()) return "";
  std::string out = R"(
backend credentials
  stick-table type binary len 32 size 4096 expire 10m

backend wrong-credentials
  stick-table type binary len 32 size 4096 expire 10m

backend password-failures
  stick-table type string len 80 size 16384 expire 2m store gpc0_rate(1m)
)";
  for (const auto& [name, users] : userlists_) {
    HaproxyLines lines;
    for (const auto& [user, hash] : users)
      if (!is_apache_hash(hash)) lines.add("user " + haproxy_word(user) + " password " + haproxy_word(hash));
    out += "\nuserlist " + name + "\n" + lines.text();
  }
  return out;
}

}  // namespace panal
