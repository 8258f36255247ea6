#include "client/config.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/fd.h"
#include "cli/format/json.h"

namespace panal::cli {

std::string environment(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

Config Config::load(const std::string& folder_flag) {
  Config out;
  out.folder_ = folder_flag.empty() ? environment("DOCKER_CONFIG") : folder_flag;
  if (out.folder_.empty()) out.folder_ = environment("HOME") + "/.docker";
  const std::string file = out.folder_ + "/config.json";
  const auto text = read_file(file);
  if (!text) return out;
  const auto json = parse_json(*text);
  if (json && json->is_object())
    out.values_ = *json;
  else
    std::fprintf(stderr, "WARNING: Error parsing config file (%s): %s\n", file.c_str(),
                 json ? "expected a JSON object" : json.error().message.c_str());
  return out;
}

// Written beside it and renamed. A link stays one: what it names is replaced.
Result<> Config::save() const {
  TRYV(make_dirs(folder_));
  std::string file = folder_ + "/config.json";
  std::error_code none;
  const auto real = std::filesystem::canonical(file, none);
  if (!none) file = real.string();
  struct stat info{};
  const int mode = ::stat(file.c_str(), &info) == 0 ? static_cast<int>(info.st_mode & 0777) : 0600;
  return write_file_atomic(file, pretty(values_, "\t"), mode);
}

Headers Config::headers() const {
  Headers out;
  for (const auto& [name, value] : object_at(values_, {"HttpHeaders"}))
    if (lower(name) != "user-agent") out.emplace_back(std::string(name), str(value));
  // NAME=VALUE pairs with commas between, and quotes around a pair that has one.
  std::string part;
  bool quoted = false;
  const auto take = [&] {
    const size_t equals = part.find('=');
    if (equals != part.npos && equals > 0) out.emplace_back(part.substr(0, equals), part.substr(equals + 1));
    part.clear();
  };
  for (const char c : environment("DOCKER_CUSTOM_HEADERS")) {
    if (c == '"')
      quoted = !quoted;
    else if (c == ',' && !quoted)
      take();
    else if (c != '\r' && c != '\n')
      part += c;
  }
  take();
  return out;
}

Result<std::string> full_address(const std::string& host, bool tls) {
  const std::string at(trim(host));
  if (at.empty()) return tls ? "tcp://localhost:2376" : "";
  const size_t scheme = at.find("://");
  if (scheme == at.npos) return at.starts_with('/') ? "unix://" + at : "tcp://" + at;
  for (const std::string_view known : {"unix", "tcp", "ssh"})
    if (at.substr(0, scheme) == known) return at;
  if (at.starts_with("http")) return "tcp" + at.substr(scheme);
  return fail(Code::kInvalid, "unable to parse docker host `" + at +
                                  "`: the address must begin with unix://, tcp:// or ssh://");
}

// Panal's own socket; where there is none, Docker's.
static std::string local_socket() {
  const std::string own = "/var/run/panal.sock", others = "/var/run/docker.sock";
  return "unix://" + (exists(own) || !exists(others) ? own : others);
}

std::string current_context(const Config& config, const EngineChoice& flags) {
  if (!flags.context.empty()) return flags.context;
  if (!flags.host.empty() || !environment("DOCKER_HOST").empty()) return "default";
  if (const std::string named = environment("DOCKER_CONTEXT"); !named.empty()) return named;
  const std::string chosen = config.text({"currentContext"});
  return chosen.empty() ? "default" : chosen;
}

// Without names of files, those in the folder for certificates count, as far as they are there.
static void add_certificates(const Config& config, const EngineChoice& flags, Address& address) {
  std::string folder = environment("DOCKER_CERT_PATH");
  if (folder.empty()) folder = config.folder();
  const auto file = [&](const std::string& given, const char* name, bool needed) {
    if (!given.empty()) return given;
    const std::string path = folder + "/" + name;
    return needed || exists(path) ? path : "";
  };
  address.ca = file(flags.ca, "ca.pem", address.verify);
  address.certificate = file(flags.certificate, "cert.pem", false);
  address.key = file(flags.key, "key.pem", false);
}

Result<Address> choose_engine(const Config& config, const EngineChoice& flags) {
  if (!flags.host.empty() && !flags.context.empty())
    return fail(Code::kInvalid, "conflicting options: cannot specify both --host and --context");
  const std::string context = current_context(config, flags);
  if (context != "default") {
    auto known = read_context(config, context);
    if (!known)
      return fail(Code::kNotFound,
                  "Failed to initialize: unable to resolve docker endpoint: " + known.error().message);
    return known->address;
  }
  Address out;
  out.verify = flags.verify || !environment("DOCKER_TLS_VERIFY").empty();
  out.tls = flags.tls || out.verify || !environment("DOCKER_TLS").empty();
  const std::string host = flags.host.empty() ? environment("DOCKER_HOST") : flags.host;
  TRY(out.host, full_address(host, out.tls));
  if (out.host.empty()) out.host = local_socket();
  out.tls = out.tls && out.host.starts_with("tcp://");
  if (out.tls) add_certificates(config, flags, out);
  return out;
}

std::vector<std::string> engine_flags(const Config& config, const EngineChoice& flags) {
  std::vector<std::string> out = {"--config", config.folder()};
  for (const auto& [name, value] : {std::pair("--host", &flags.host),
                                    {"--context", &flags.context},
                                    {"--tlscacert", &flags.ca},
                                    {"--tlscert", &flags.certificate},
                                    {"--tlskey", &flags.key}})
    if (!value->empty()) out.insert(out.end(), {name, *value});
  if (flags.tls) out.emplace_back("--tls");
  if (flags.verify) out.emplace_back("--tlsverify");
  return out;
}

}  // namespace panal::cli
