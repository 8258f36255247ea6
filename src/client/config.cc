#include "client/config.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/fd.h"
#include "base/json_indent.h"
#include "base/text.h"
#include "sys/tls/sha256_digest.h"

namespace panal::client {

std::string get_env(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

std::string user_state_dir() {
  const std::string dir = get_env("XDG_STATE_HOME");
  return dir.starts_with('/') ? dir : get_env("HOME") + "/.local/state";
}

Config Config::load(const std::string& config_dir_flag) {
  Config out;
  out.dir_ = config_dir_flag.empty() ? get_env("DOCKER_CONFIG") : config_dir_flag;
  if (out.dir_.empty()) out.dir_ = get_env("HOME") + "/.docker";
  const std::string file = out.dir_ + "/config.json";
  const auto file_text = read_file(file);
  if (!file_text && file_text.error().code != Code::kNotFound)
    std::fprintf(stderr, "WARNING: Error loading config file: %s\n", file_text.error().message.c_str());
  if (!file_text || trim(*file_text).empty()) return out;
  const auto json = parse_json(*file_text);
  if (json && json->is_object())
    out.values_ = *json;
  else
    std::fprintf(stderr, "WARNING: Error parsing config file (%s): %s\n", file.c_str(),
                 json ? "expected a JSON object" : json.error().message.c_str());
  return out;
}

// The file is replaced atomically. If config.json is a symlink, its target is replaced.
Result<> Config::save() const {
  TRYV(make_dirs(dir_));
  std::string file = dir_ + "/config.json";
  std::error_code error;
  const auto resolved = std::filesystem::canonical(file, error);
  if (!error) file = resolved.string();
  struct stat info{};
  // An existing file keeps its mode. A new one is private, because it may hold credentials.
  const int mode = ::stat(file.c_str(), &info) == 0 ? static_cast<int>(info.st_mode & 0777) : 0600;
  return write_file_atomic(file, format_json_indented(values_, "\t"), mode);
}

Headers Config::headers() const {
  Headers out;
  for (const auto& [name, value] : object_at(values_, {"HttpHeaders"}))
    // The client sets its own User-Agent.
    if (lower(name) != "user-agent") out.emplace_back(std::string(name), str(value));
  // DOCKER_CUSTOM_HEADERS is a comma-separated list of NAME=VALUE pairs. A pair that contains a comma is
  // quoted.
  std::string entry;
  bool quoted = false;
  const auto add_entry = [&] {
    const size_t equals = entry.find('=');
    if (equals != entry.npos && equals > 0)
      out.emplace_back(entry.substr(0, equals), entry.substr(equals + 1));
    entry.clear();
  };
  for (const char c : get_env("DOCKER_CUSTOM_HEADERS")) {
    if (c == '"')
      quoted = !quoted;
    else if (c == ',' && !quoted)
      add_entry();
    else if (c != '\r' && c != '\n')
      entry += c;
  }
  add_entry();
  return out;
}

Result<std::string> normalize_host(const std::string& host, bool tls) {
  std::string trimmed(trim(host));
  // An empty result lets the caller select the default socket. Port 2376 is Docker's port for TLS.
  if (trimmed.empty()) return tls ? "tcp://localhost:2376" : "";
  const size_t scheme = trimmed.find("://");
  if (scheme == trimmed.npos) return trimmed.starts_with('/') ? "unix://" + trimmed : "tcp://" + trimmed;
  for (const std::string_view supported : {"unix", "tcp", "ssh"})
    if (trimmed.substr(0, scheme) == supported) return trimmed;
  // http:// and https:// both mean tcp://. The TLS options, not the scheme, select TLS.
  if (trimmed.starts_with("http")) return "tcp" + trimmed.substr(scheme);
  return fail(Code::kInvalid, "unable to parse docker host `" + trimmed +
                                  "`: the address must begin with unix://, tcp:// or ssh://");
}

// Prefers Panal's socket, and uses Docker's only if that one alone exists.
static std::string default_socket() {
  const std::string panal_socket = "/var/run/panal.sock", docker_socket = "/var/run/docker.sock";
  return "unix://" + (exists(panal_socket) || !exists(docker_socket) ? panal_socket : docker_socket);
}

std::string current_context(const Config& config, const ConnectionOptions& options) {
  if (!options.context.empty()) return options.context;
  // As in Docker, an explicit host overrides the stored context. resolve_address() applies it under this
  // name.
  if (!options.host.empty() || !get_env("DOCKER_HOST").empty()) return "default";
  if (const std::string from_environment = get_env("DOCKER_CONTEXT"); !from_environment.empty())
    return from_environment;
  const std::string from_config = config.get_string({"currentContext"});
  return from_config.empty() ? "default" : from_config;
}

// Sets the TLS files of `address`. A file that no flag names defaults to the one in the certificate
// directory, if it exists there. With verification, ca.pem is set even if it is missing, so that the
// connection fails.
static void add_certificates(const Config& config, const ConnectionOptions& options, Address& address) {
  std::string dir = get_env("DOCKER_CERT_PATH");
  if (dir.empty()) dir = config.dir();
  const auto find_file = [&](const std::string& explicit_path, const char* name, bool is_required) {
    if (!explicit_path.empty()) return explicit_path;
    const std::string path = dir + "/" + name;
    return is_required || exists(path) ? path : "";
  };
  address.ca = find_file(options.ca, "ca.pem", address.verify);
  address.certificate = find_file(options.certificate, "cert.pem", /*is_required=*/false);
  address.key = find_file(options.key, "key.pem", /*is_required=*/false);
}

Result<Address> resolve_address(const Config& config, const ConnectionOptions& options) {
  if (!options.host.empty() && !options.context.empty())
    return fail(Code::kInvalid, "conflicting options: cannot specify both --host and --context");
  const std::string context = current_context(config, options);
  if (context != "default") {
    auto entry = read_context(config, context);
    if (!entry)
      return fail(Code::kNotFound,
                  "Failed to initialize: unable to resolve docker endpoint: " + entry.error().message);
    return entry->address;
  }
  Address out;
  out.verify = options.verify || !get_env("DOCKER_TLS_VERIFY").empty();
  out.tls = options.tls || out.verify || !get_env("DOCKER_TLS").empty();
  const std::string host = options.host.empty() ? get_env("DOCKER_HOST") : options.host;
  TRY(out.host, normalize_host(host, out.tls));
  if (out.host.empty()) out.host = default_socket();
  // The TLS options do not apply to Unix sockets and SSH.
  out.tls = out.tls && out.host.starts_with("tcp://");
  if (out.tls) add_certificates(config, options, out);
  return out;
}

std::vector<std::string> to_command_line_flags(const Config& config, const ConnectionOptions& options) {
  std::vector<std::string> out = {"--config", config.dir()};
  for (const auto& [name, value] : {std::pair("--host", &options.host),
                                    {"--context", &options.context},
                                    {"--tlscacert", &options.ca},
                                    {"--tlscert", &options.certificate},
                                    {"--tlskey", &options.key}})
    if (!value->empty()) out.insert(out.end(), {name, *value});
  if (options.tls) out.emplace_back("--tls");
  if (options.verify) out.emplace_back("--tlsverify");
  return out;
}

std::map<std::string, std::string> proxy_variables(const Config& config, const std::string& host) {
  std::map<std::string, std::string> out;
  JsonObject proxies = object_at(config.values(), {"proxies", host});
  if (proxies.empty()) proxies = object_at(config.values(), {"proxies", "default"});
  for (const auto& [key, name] : {std::pair{"httpProxy", "HTTP_PROXY"},
                                  {"httpsProxy", "HTTPS_PROXY"},
                                  {"noProxy", "NO_PROXY"},
                                  {"ftpProxy", "FTP_PROXY"},
                                  {"allProxy", "ALL_PROXY"}}) {
    const Json* value = proxies.if_contains(key);
    if (!value || str(*value).empty()) continue;
    out[name] = str(*value);
    out[lower(name)] = str(*value);
  }
  return out;
}

// A context consists of contexts/meta/HASH/meta.json and contexts/tls/HASH/docker/*.pem, where HASH is the
// SHA-256 of its name.
std::string context_dir(const Config& config, std::string_view kind, const std::string& name) {
  return config.dir() + "/contexts/" + std::string(kind) + "/" + sha256_hex(name);
}

static ContextEntry parse_context(const Config& config, const Json& meta) {
  ContextEntry out;
  out.name = string_at(meta, {"Name"});
  out.description = string_at(meta, {"Metadata", "Description"});
  out.address.host = string_at(meta, {"Endpoints", "docker", "Host"});
  out.address.verify = string_at(meta, {"Endpoints", "docker", "SkipTLSVerify"}) != "true";
  const std::string tls_dir = context_dir(config, "tls", out.name) + "/docker/";
  const auto find_file = [&](const char* name) {
    const std::string path = tls_dir + name;
    return exists(path) ? path : std::string();
  };
  out.address.ca = find_file("ca.pem");
  out.address.certificate = find_file("cert.pem");
  out.address.key = find_file("key.pem");
  // A context has no TLS setting. As in the Docker CLI, certificate files or SkipTLSVerify select TLS.
  out.address.tls = !out.address.ca.empty() || !out.address.certificate.empty() || !out.address.verify;
  return out;
}

Result<ContextEntry> read_context(const Config& config, const std::string& name) {
  const std::string file = context_dir(config, "meta", name) + "/meta.json";
  const auto text = read_file(file);
  if (!text)
    return fail(Code::kNotFound, "context \"" + name + "\": context not found: " + text.error().message);
  TRY(const Json meta, parse_json(*text));
  ContextEntry out = parse_context(config, meta);
  TRY(out.address.host, normalize_host(out.address.host, out.address.tls));
  return out;
}

std::vector<std::string> context_names(const Config& config) {
  std::vector<std::string> out;
  const std::string dir = config.dir() + "/contexts/meta/";
  for (const auto& hash : list_dir_or_empty(dir)) {
    const auto text = read_file(dir + hash + "/meta.json");
    const auto meta = text ? parse_json(*text) : fail(text.error());
    if (meta) out.push_back(string_at(*meta, {"Name"}));
  }
  std::ranges::sort(out);
  return out;
}

}  // namespace panal::client
