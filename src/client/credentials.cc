#include "client/credentials.h"

#include <algorithm>
#include <cstdio>
#include <mutex>

#include "base/terminal_text.h"
#include "client/process.h"

namespace panal::client {

namespace {

Error helper_error(const std::string& program, std::string_view verb, const std::string& reason,
                   std::string_view output) {
  const std::string_view action = verb == "get" ? "getting" : verb == "store" ? "storing" : "erasing";
  return Error{Code::kInternal, "error " + std::string(action) + " credentials - err: exec: \"" + program +
                                    "\": " + reason + ", out: `" + std::string(trim(output)) + "`"};
}

// Runs `docker-credential-NAME VERB` with `input` on stdin, and returns its stdout. A helper also prints its
// errors there.
Result<std::string> run_credential_helper(const std::string& name, const char* verb,
                                          const std::string& input) {
  const std::string program = "docker-credential-" + name;
  const auto run = capture_output({.argv = {program, verb}}, input);
  if (!run && run.error().code != Code::kNotFound) return fail(run.error());
  // 127 is a shell's exit code for a missing command, as from a helper that is a wrapper script.
  if (!run || run->exit.code == 127)
    return fail(helper_error(program, verb, "executable file not found in $PATH", ""));
  if (run->exit.code == 0) return run->output;

  const std::string status = run->exit.signal != 0 ? "signal " + std::to_string(run->exit.signal)
                                                   : "exit status " + std::to_string(run->exit.code);
  Error error = helper_error(program, verb, status, run->output);
  // The helper protocol has only this text to report a registry without credentials.
  if (run->output.contains("credentials not found")) error.code = Code::kNotFound;
  return fail(std::move(error));
}

// Returns the NAME of docker-credential-NAME, or an empty string if config.json holds the credentials.
std::string find_credential_helper(const Config& config, const std::string& registry) {
  const std::string registry_helper = string_at(config.values(), {"credHelpers", registry});
  return registry_helper.empty() ? config.get_string({"credsStore"}) : registry_helper;
}

// The field "auth" holds "USER:PASSWORD" in base64, and takes precedence over the separate fields.
Credentials parse_auth_entry(const Json& entry) {
  Credentials out{string_at(entry, {"username"}), string_at(entry, {"password"}),
                  string_at(entry, {"identitytoken"})};
  const auto user_and_password = base64_decode(string_at(entry, {"auth"}));
  if (!user_and_password) return out;
  const size_t colon = user_and_password->find(':');
  if (colon == user_and_password->npos) return out;
  out.user = user_and_password->substr(0, colon);
  out.password = user_and_password->substr(colon + 1);
  // The Docker CLI also strips NUL bytes from the password.
  while (out.password.ends_with('\0')) out.password.pop_back();
  return out;
}

std::string registry_host(std::string_view key) {
  if (const size_t scheme = key.find("://"); scheme != key.npos) key.remove_prefix(scheme + 3);
  return std::string(key.substr(0, key.find('/')));
}

// Looks up the exact key first, and then any key with the same host but a scheme or a path.
Credentials find_in_auths(const JsonObject& auths, const std::string& registry) {
  if (const Json* entry = auths.if_contains(registry)) return parse_auth_entry(*entry);
  for (const auto& [key, entry] : auths)
    if (registry_host(key) == registry_host(registry)) return parse_auth_entry(entry);
  return {};
}

// Returns the "auths" object of DOCKER_AUTH_CONFIG, or an empty one if the variable is unset or invalid.
JsonObject read_environment_auths() {
  const std::string text = get_env("DOCKER_AUTH_CONFIG");
  const auto json = text.empty() ? Result<Json>(Json()) : parse_json(text);
  return json ? object_at(*json, {"auths"}) : JsonObject{};
}

}  // namespace

std::string registry_for_image(std::string_view image) {
  const size_t slash = image.find('/');
  const std::string_view first = image.substr(0, slash);
  // As in Docker, the first component is a registry only if it has a dot or a port, or is "localhost".
  const bool has_host =
      slash != image.npos && (first.find_first_of(".:") != first.npos || first == "localhost");
  return has_host ? registry_key(first) : std::string(kDockerHub);
}

std::string registry_key(std::string_view server) {
  const std::string host = registry_host(server);
  const bool is_hub =
      host.empty() || host == "docker.io" || host == "index.docker.io" || host == "registry-1.docker.io";
  return is_hub ? std::string(kDockerHub) : host;
}

Result<Credentials> load_credentials(const Config& config, const std::string& registry) {
  if (auto from_environment = find_in_auths(read_environment_auths(), registry); !from_environment.empty())
    return from_environment;
  const std::string helper = find_credential_helper(config, registry);
  if (helper.empty()) return find_in_auths(object_at(config.values(), {"auths"}), registry);
  const auto output = run_credential_helper(helper, "get", registry);
  if (!output && output.error().code == Code::kNotFound) return Credentials{};
  if (!output) return fail(output.error());
  TRY(const Json entry, parse_json(*output));
  const std::string user = string_at(entry, {"Username"}), secret = string_at(entry, {"Secret"});
  // In the helper protocol, this user name marks the secret as an identity token.
  if (user == "<token>") return Credentials{"", "", secret};
  return Credentials{user, secret, ""};
}

bool is_stored_unencrypted(const Config& config, const std::string& registry) {
  return find_credential_helper(config, registry).empty();
}

Result<> store_credentials(Config& config, const std::string& registry, const Credentials& credentials) {
  if (!config.mutable_values().contains("auths")) config.mutable_values()["auths"] = JsonObject{};
  Json& auths = config.mutable_values()["auths"];
  if (!auths.is_object()) return fail(Code::kInvalid, "invalid config.json: \"auths\" must be a JSON object");
  const std::string helper = find_credential_helper(config, registry);
  JsonObject entry;
  if (!helper.empty()) {
    const JsonObject secret{{"ServerURL", registry},
                            {"Username", credentials.token.empty() ? credentials.user : "<token>"},
                            {"Secret", credentials.token.empty() ? credentials.password : credentials.token}};
    TRYV(run_credential_helper(helper, "store", dump(secret)));
  } else {
    entry["auth"] = base64_encode(credentials.user + ":" + credentials.password);
    if (!credentials.token.empty()) entry["identitytoken"] = credentials.token;
  }
  // With a helper, the entry is empty. It lists the registry, so that load_all_credentials() finds it.
  auths.get_object()[registry] = entry;
  return config.save();
}

Result<> erase_credentials(Config& config, const std::string& registry) {
  if (const std::string helper = find_credential_helper(config, registry); !helper.empty())
    TRYV(run_credential_helper(helper, "erase", registry));
  Json* auths = config.mutable_values().if_contains("auths");
  if (auths && auths->is_object()) {
    std::vector<std::string> matching_keys;
    for (const auto& [key, entry] : auths->get_object())
      if (registry_host(key) == registry_host(registry)) matching_keys.emplace_back(key);
    for (const auto& key : matching_keys) auths->get_object().erase(key);
  }
  return config.save();
}

static JsonObject auth_json(const Credentials& credentials, const std::string& registry) {
  JsonObject out;
  if (!credentials.user.empty()) out["username"] = credentials.user;
  if (!credentials.password.empty()) out["password"] = credentials.password;
  if (!credentials.token.empty()) out["identitytoken"] = credentials.token;
  out["serveraddress"] = registry;
  return out;
}

static std::string encode_base64url(const Json& value) {
  std::string text = base64_encode(dump(value));
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

// Most images need no credentials, so a helper that fails or has been uninstalled causes only a warning.
static Credentials load_credentials_or_warn(const Config& config, const std::string& registry) {
  auto credentials = load_credentials(config, registry);
  if (credentials) return std::move(*credentials);
  // One command can look up credentials several times, also from several threads.
  static std::mutex mutex;
  static std::string last_warning;
  const std::lock_guard lock(mutex);
  const std::string& warning = credentials.error().message;
  if (std::exchange(last_warning, warning) != warning)
    std::fprintf(stderr, "WARNING: %s\n", escape_control_characters(warning).c_str());
  return {};
}

Headers auth_header_for_image(const Config& config, std::string_view image) {
  const std::string registry = registry_for_image(image);
  const Credentials credentials = load_credentials_or_warn(config, registry);
  if (credentials.empty()) return {};
  return {{"X-Registry-Auth", encode_base64url(auth_json(credentials, registry))}};
}

JsonObject load_all_credentials(const Config& config) {
  JsonObject by_registry;
  // These objects provide only the names of the registries. Each lookup then applies the usual precedence.
  for (const JsonObject& auths : {object_at(config.values(), {"auths"}), read_environment_auths(),
                                  object_at(config.values(), {"credHelpers"})})
    for (const auto& [key, entry] : auths) {
      const Credentials credentials = load_credentials_or_warn(config, std::string(key));
      if (!credentials.empty()) by_registry[key] = auth_json(credentials, std::string(key));
    }
  return by_registry;
}

Headers auth_header_for_build(const Config& config) {
  return {{"X-Registry-Config", encode_base64url(load_all_credentials(config))}};
}

}  // namespace panal::client
