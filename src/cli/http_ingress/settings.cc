// Implements the commands of `panal ingress` that show and change its settings and certificates. Each setting
// command prints the current value, after changing it if it has arguments.
#include <cstdio>

#include "base/fd.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "client/ingress.h"
#include "model/dns_credentials.h"

namespace panal::cli {

namespace {

constexpr const char* kLetsEncryptDirectory = "https://acme-v02.api.letsencrypt.org/directory";
constexpr size_t kMaxCaFileBytes = 1 << 20, kMaxHmacKeyFileBytes = 4096;

constexpr Flag kAcmeFlags[] = {
    {"accept-terms", 0, FlagType::kBool, "Accept the CA's terms of service, which turning ACME on requires"},
    {"ca-file", 0, FlagType::kString,
     "PEM file with the root of the ACME server's own certificate (default: the system's roots)"},
    {"directory", 0, FlagType::kString,
     "URL of the CA's ACME directory (default: the current one, or Let's Encrypt)"},
    {"dns-credentials", 0, FlagType::kString,
     "File with the DNS provider's variables as NAME=VALUE lines (- reads standard input)"},
    {"dns-job", 0, FlagType::kString,
     "Service, or container outside a swarm, that sets DNS records for DNS-01 (\"\" removes it)"},
    {"dns-provider", 0, FlagType::kString,
     "DNS provider for DNS-01 and wildcards, such as cloudflare or rfc2136 (\"\" removes it)"},
    {"dns-test", 0, FlagType::kCommaList,
     "Domain in which to test the DNS provider with a TXT record (default: the domains of the routes)"},
    {"eab-hmac-key-file", 0, FlagType::kString,
     "File with the HMAC key of the external account binding, in base64url (- reads standard input)"},
    {"eab-key-id", 0, FlagType::kString,
     "Key ID of the external account binding that some CAs require (\"\" removes the binding)"},
    {"email", 0, FlagType::kString, "Contact address of the ACME account"},
    {"off", 0, FlagType::kBool, "Turn ACME off"},
};

constexpr Flag kTrustFlags[] = {
    {"proxy-protocol", 0, FlagType::kBool,
     "Show or set the load balancers that must send a PROXY protocol header instead"},
};

Result<std::map<std::string, std::string>> read_dns_credentials(const std::string& path) {
  const auto text = path == "-" ? read_all(STDIN_FILENO, kMaxDnsCredentialsBytes)
                                : read_file(path, kMaxDnsCredentialsBytes);
  if (!text) return fail(wrap("--dns-credentials needs a file of at most 16 KiB", text.error()));
  return parse_dns_credentials(*text);
}

// Converts the flags of `ingress acme` to an update of the settings. Returns nullopt if no flag is given.
Result<std::optional<AcmeSettingsUpdate>> read_acme_flags(const Args& args, const AcmeSettings& current) {
  const auto is_setting = [&args](const Flag& flag) { return flag.name != "off" && args.has(flag.name); };
  const bool has_settings = std::ranges::any_of(kAcmeFlags, is_setting);
  if (args.get_bool("off")) {
    if (has_settings) return fail(Code::kInvalid, "--off cannot be combined with other flags");
    // An empty directory URL turns ACME off.
    return AcmeSettingsUpdate{.directory = ""};
  }
  if (!has_settings) return std::nullopt;

  const auto value = [&args](const char* name) {
    return args.has(name) ? std::optional(args.get(name)) : std::nullopt;
  };
  AcmeSettingsUpdate update{.directory = value("directory"),
                            .email = value("email"),
                            .ca_bundle = value("ca-file"),
                            .dns_job = value("dns-job"),
                            .accepts_terms = args.get_bool("accept-terms"),
                            .eab_key_id = value("eab-key-id"),
                            .dns_provider = value("dns-provider"),
                            .dns_test_domains = args.get_list("dns-test")};
  // An unset shell variable must neither turn ACME off nor select the public CA.
  if (update.directory == "") return fail(Code::kInvalid, "--directory is empty: use --off to turn ACME off");
  if (!update.directory && !current.is_enabled()) update.directory = kLetsEncryptDirectory;
  if (const std::string path = args.get("ca-file"); !path.empty()) {
    TRY(const std::string text, read_file(path, kMaxCaFileBytes));
    if (text.empty()) return fail(Code::kInvalid, "invalid CA file: " + path + " is empty");
    update.ca_bundle = to_utf8(text);  // JSON cannot carry the byte order mark of UTF-16.
  }
  if (const std::string path = args.get("eab-hmac-key-file"); !path.empty()) {
    TRY(const std::string text,
        path == "-" ? read_all(STDIN_FILENO, kMaxHmacKeyFileBytes) : read_file(path, kMaxHmacKeyFileBytes));
    if (trim(text).empty()) return fail(Code::kInvalid, "invalid EAB HMAC key: it is empty");
    update.eab_hmac_key = to_utf8(trim(text));
  }
  if (args.has("dns-credentials")) {
    TRY(update.dns_credentials, read_dns_credentials(args.get("dns-credentials")));
  }
  return update;
}

std::string describe_challenge(const AcmeSettings& acme) {
  if (!acme.dns_provider.empty()) return "DNS-01 with the provider " + acme.dns_provider;
  return acme.dns_job.empty() ? "HTTP-01" : "DNS-01 with the job " + acme.dns_job;
}

Result<int> configure_acme(Session& session) {
  const client::IngressSettingsApi api(session.client);
  TRY(IngressSettings settings, api.get());
  TRY(const auto update, read_acme_flags(session.args, settings.acme));
  if (update) {
    TRY(const UpdatedIngressSettings updated, api.update_and_test({.acme = update}));
    settings = updated;
    for (const std::string& warning : updated.warnings) print_error("WARNING: " + warning);
    if (updated.is_dns_verified)
      print_escaped_line("The DNS provider has created and removed a test record.");
  }

  const AcmeSettings& acme = settings.acme;
  if (!acme.is_enabled()) {
    print_escaped_line("ACME is off");
    return 0;
  }
  print_escaped_line("Directory: " + acme.directory);
  print_escaped_line("Email:     " + (acme.email.empty() ? "none" : acme.email));
  print_escaped_line("Challenge: " + describe_challenge(acme));
  if (!acme.eab_key_id.empty()) print_escaped_line("EAB key:   " + acme.eab_key_id);
  return 0;
}

Result<int> print_internal_ca(Session& session) {
  TRY(const std::string roots, client::IngressSettingsApi(session.client).internal_roots());
  print_escaped_line(std::string(trim(roots)));
  return 0;
}

// Implements `ingress trust`: the address ranges of the proxies whose forwarding headers are kept, or of
// those that send a PROXY protocol header. The argument "none" clears the list.
Result<int> configure_trust(Session& session) {
  std::vector<std::string> ranges;
  for (const std::string& argument : session.args.positional)
    for (const std::string& range : split(argument, ',')) ranges.emplace_back(trim(range));
  if (ranges == std::vector<std::string>{"none"}) ranges.clear();

  const bool is_proxy_protocol = session.args.get_bool("proxy-protocol");
  IngressSettingsUpdate update;
  (is_proxy_protocol ? update.proxy_protocol_ranges : update.trusted_ranges) = ranges;
  const client::IngressSettingsApi api(session.client);
  TRY(const IngressSettings settings, session.args.positional.empty() ? api.get() : api.update(update));
  const auto& current = is_proxy_protocol ? settings.proxy_protocol_ranges : settings.trusted_ranges;
  print_escaped_line(current.empty() ? "none" : join(current, "\n"));
  return 0;
}

Result<int> configure_access_log(Session& session) {
  const std::vector<std::string>& words = session.args.positional;
  if (!words.empty() && words[0] != "on" && words[0] != "off")
    return fail(Code::kInvalid, "invalid argument \"" + words[0] + "\": it must be on or off");
  const bool turns_on = !words.empty() && words[0] == "on";
  const client::IngressSettingsApi api(session.client);
  TRY(const IngressSettings settings, words.empty() ? api.get() : api.update({.access_log = turns_on}));
  print_escaped_line(settings.access_log ? "on" : "off");
  return 0;
}

Result<int> renew_certificates(Session& session) {
  std::vector<std::string> errors;
  for (const std::string& host : session.args.positional) {
    const auto source = client::IngressSettingsApi(session.client).renew(host);
    // The response names the certificate's issuer. An ACME order completes in the background.
    if (source)
      print_escaped_line(host +
                         (*source == "acme" ? ": ordering; panal ingress ls shows the result" : ": renewed"));
    else
      errors.push_back(source.error().message);
  }
  return print_errors(errors);
}

}  // namespace

CommandTable ingress_settings_commands() {
  static const Command kCommands[] = {
      {"ingress acme",
       "",
       "",
       "Show or set the ACME CA that issues certificates for routes",
       {kAcmeFlags},
       configure_acme},
      {"ingress ca", "", "", "Print the root certificate of the internal CA", {}, print_internal_ca},
      {"ingress log",
       "",
       "[on|off]",
       "Show or set whether the proxies log each request (read it with docker logs panal-ingress on each "
       "node)",
       {},
       configure_access_log},
      {"ingress renew", "", "HOST [HOST...]", "Renew the certificates of hosts now", {}, renew_certificates},
      {"ingress trust",
       "",
       "[CIDR...]",
       "Show or set the proxies whose X-Forwarded-For and related headers are kept (none clears them)",
       {kTrustFlags},
       configure_trust},
  };
  return kCommands;
}

}  // namespace panal::cli
