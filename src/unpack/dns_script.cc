// Changes a TXT record with one of acme.sh's provider scripts. The shell has the host's network, programs and
// libraries, but no capabilities and none of its data.
#include "io/dns_script.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>

#include "base/fd.h"
#include "base/host_tools.h"
#include "base/json.h"
#include "base/system_cas.h"
#include "base/text.h"
#include "model/dns_credentials.h"
#include "model/traefik_dns_providers.h"
#include "unpack/child_program.h"
#include "unpack/commands.h"
#include "unpack/dns_script_driver.h"
#include "unpack/sandbox.h"

namespace panal {
namespace {

constexpr Duration kDnsScriptTimeout = 5min;
constexpr const char* kProgramPath = "/usr/bin:/bin:/usr/local/bin";
constexpr const char* kCaBundlePath = "/etc/ssl/certs/ca-certificates.crt";
constexpr const char* kDriverPath = "/etc/dns-script";
// These evaluate their variables as code, or need files or logins of the host. "myapi" is a template.
constexpr auto kUnsupportedProviders = std::to_array<std::string_view>(
    {"gcloud", "lexicon", "maradns", "myapi", "mydevil", "nsd", "openstack", "transip"});
// Without these, a script would register a new account in every step, or take the role of a cloud instance.
constexpr std::pair<std::string_view, const char*> kRequiredVariables[] = {{"acmedns", "ACMEDNS_USERNAME"},
                                                                           {"acmedns", "ACMEDNS_PASSWORD"},
                                                                           {"aws", "AWS_ACCESS_KEY_ID"},
                                                                           {"aws", "AWS_SECRET_ACCESS_KEY"}};
// Stored credentials may have these, which the scripts of acme.sh 3.1.1 needed and later ones do not read.
constexpr std::string_view kRetiredDnsVariables[] = {"DNSEXIT_AUTH_USER", "DNSEXIT_AUTH_PASS"};

std::string script_path(const std::string& dir, const std::string& provider) {
  return fmt::format("{}/dnsapi/dns_{}.sh", dir, provider);
}

struct AcmeShCopy {
  std::string dir;
  std::vector<int64_t> version;  // empty if it is unknown
};

std::string suggest_newer_acme_sh(const AcmeShCopy& copy) {
  return fmt::format("a newer acme.sh than {} may help: unpack one into /usr/local/share/acme.sh",
                     copy.version.empty() ? copy.dir : fmt::to_string(fmt::join(copy.version, ".")));
}

// Takes the numbers of the line "VER=3.1.1".
std::vector<int64_t> parse_acme_sh_version(std::string_view program) {
  constexpr std::string_view kPrefix = "\nVER=";
  std::vector<int64_t> version;
  const size_t at = program.find(kPrefix);
  if (at == program.npos) return version;
  program.remove_prefix(at + kPrefix.size());
  for (const std::string& number : split(program.substr(0, program.find_first_not_of("0123456789.")), '.'))
    version.push_back(parse_int(number).value_or(0));
  return version;
}

// The newest copy comes first, because providers change their APIs. Among equal ones, the host's do.
Result<std::vector<AcmeShCopy>> list_acme_sh_copies() {
  std::error_code error;
  const std::string bundled =
      std::filesystem::read_symlink("/proc/self/exe", error).parent_path() / "acme.sh";
  std::vector<AcmeShCopy> copies;
  for (std::string dir : {"/usr/local/share/acme.sh", "/usr/share/acme.sh", bundled.c_str()}) {
    if (!dir.starts_with('/') || !exists(dir + "/acme.sh")) continue;
    TRY(const std::string program, read_file(dir + "/acme.sh"));
    const AcmeShCopy copy{dir, parse_acme_sh_version(program)};
    copies.insert(std::ranges::upper_bound(copies, copy.version, std::greater{}, &AcmeShCopy::version), copy);
  }
  return copies;
}

Result<AcmeShCopy> find_acme_sh(const std::string& provider) {
  if (std::ranges::count(kUnsupportedProviders, provider) > 0)
    return fail(Code::kInvalid, "this provider needs files or commands of the host: use --dns-job");
  if (provider == "dreamhost")
    return fail(Code::kInvalid, "this provider's script reports success for a wrong key: use --dns-job");
  if (provider == "hetzner")
    return fail(Code::kInvalid,
                "Hetzner has closed this provider's API: use the provider hetznercloud, with a token of the "
                "Hetzner Console in HETZNER_TOKEN");
  TRY(const auto copies, list_acme_sh_copies());
  if (copies.empty())
    return fail(Code::kUnsupported,
                "acme.sh is not installed: install the package acme.sh, or unpack a release of it into "
                "/usr/local/share/acme.sh");
  for (const AcmeShCopy& copy : copies)
    if (exists(script_path(copy.dir, provider))) return copy;
  return fail(Code::kInvalid,
              fmt::format("no such provider: use a NAME from {} ({})",
                          script_path(copies.front().dir, "NAME"), suggest_newer_acme_sh(copies.front())));
}

Result<> require_program(const std::string& program, const std::string& package) {
  for (const std::string& dir : split(kProgramPath, ':'))
    if (exists(fmt::format("{}/{}", dir, program))) return {};
  return fail(Code::kUnsupported, missing_program_message(program, package, exists));
}

Result<> require_programs(const std::string& provider) {
  if (provider == "nsupdate") return require_program("nsupdate", "bind9-dnsutils");
  if (provider == "knot") return require_program("knsupdate", "knot-dnsutils");
  TRYV(require_program("curl", "curl"));
  return require_program("openssl", "openssl");
}

bool reads_variable(const std::string& script, const std::string& name) {
  for (const std::string& use : {"$" + name, "${" + name})
    for (size_t at = script.find(use); at != script.npos; at = script.find(use, at + 1))
      if (const auto next = static_cast<unsigned char>(script[at + use.size()]);
          !std::isalnum(next) && next != '_')
        return true;
  return false;
}

// Accepts only the provider's own variables. That finds typos, and keeps out those that control the shell,
// its programs or acme.sh, such as PATH, LD_PRELOAD and HTTPS_INSECURE.
Result<> check_variables(const std::string& dir, const AcmeShInput& input) {
  const std::string path = script_path(dir, input.provider);
  TRY(const std::string script, read_file(path));
  TRY(const std::string library, read_file(dir + "/acme.sh"));
  for (const auto& [name, value] : input.variables) {
    if (std::ranges::count(kRetiredDnsVariables, name) > 0) continue;
    if (name != "USER" && reads_variable(script, name) && !reads_variable(library, name)) continue;
    const std::string known = join(traefik_dns_variables(input.provider), ", ");
    return fail(Code::kInvalid, fmt::format("unknown variable {}: use {}the options at the top of {}", name,
                                            known.empty() ? "" : known + ", or ", path));
  }
  if (input.provider == "nsupdate" && (input.files.empty() || !input.variables.contains("NSUPDATE_SERVER")))
    return fail(Code::kInvalid, "set RFC2136_NAMESERVER, RFC2136_TSIG_KEY and RFC2136_TSIG_SECRET");
  for (const auto& [provider, name] : kRequiredVariables)
    if (provider == input.provider && !input.variables.contains(name))
      return fail(Code::kInvalid, fmt::format("set {}", name));
  return {};
}

ProgramSandbox describe_shell_sandbox(const std::string& dir, const AcmeShInput& input) {
  ProgramSandbox sandbox{.hostname = "panal-acme-dns",
                         .binds = {{dir, kAcmeShMountPoint, true}},
                         .files = input.files,
                         .has_file_capabilities = false};
  for (const std::string& path : split(kProgramPath, ':'))
    if (exists(path)) sandbox.programs.push_back({path, path, true});
  if (const char* links = "/etc/alternatives"; exists(links)) sandbox.binds.push_back({links, links, true});
  sandbox.files[kCaBundlePath] = read_system_cas();
  sandbox.files[kDriverPath] = kDnsScriptDriver;
  sandbox.files["/tmp/last-response"] = "";
  return sandbox;
}

}  // namespace

Result<> run_dns_script() {
  ::umask(077);
  TRY(const std::string text, read_all(0));
  TRY(const auto job, decode_json<DnsScriptJob>(text));
  TRYV(check_dns_credentials(job.credentials));
  const AcmeShInput input = translate_for_acme_sh(job.credentials);
  TRY(const AcmeShCopy copy, find_acme_sh(input.provider));
  TRYV(check_variables(copy.dir, input));
  TRYV(require_programs(input.provider));

  ChildProgram shell{
      .name = "acme.sh",
      .argv = {"/bin/sh", kDriverPath, input.provider, job.is_removal ? "rm" : "add", job.name, job.value},
      .env = {fmt::format("PATH={}", kProgramPath), "HOME=/tmp",
              fmt::format("CURL_CA_BUNDLE={}", kCaBundlePath)},
      .confine = [&] { return enter_program_sandbox(describe_shell_sandbox(copy.dir, input)); },
      .timeout = kDnsScriptTimeout};
  for (const auto& [name, value] : input.variables) shell.env.push_back(fmt::format("{}={}", name, value));
  TRY(const int status, run_child_program(std::move(shell)));
  if (status == kDnsScriptUnreachable) return fail(Code::kUnavailable, "its API is unavailable");
  if (status == kDnsScriptDenied) return fail(Code::kInvalid, "it has rejected the credentials");
  if (status != 0)
    return fail(Code::kInvalid, fmt::format("its script has failed ({})", suggest_newer_acme_sh(copy)));
  return {};
}

}  // namespace panal
