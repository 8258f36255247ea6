#include "client/credentials.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "base/fd.h"
#include "cli/command/session.h"

namespace panal::cli {

namespace {

Error failure_of(const std::string& program, std::string_view verb, const std::string& why,
                 std::string_view said) {
  const std::string_view doing = verb == "get" ? "getting" : verb == "store" ? "storing" : "erasing";
  return Error{Code::kInternal, "error " + std::string(doing) + " credentials - err: exec: \"" + program +
                                    "\": " + why + ", out: `" + std::string(trim(said)) + "`"};
}

/// docker-credential-NAME VERB, fed with `input`: what it answers. A failure has its reason on stdout.
Result<std::string> ask_helper(const std::string& name, const char* verb, const std::string& input) {
  const std::string program = "docker-credential-" + name;
  TRY(auto in, make_pipe());
  TRY(auto out, make_pipe());
  const pid_t child = ::fork();
  if (child < 0) return fail(sys_error(errno, "fork"));
  if (child == 0) {
    ::dup2(in.first.get(), 0);
    ::dup2(out.second.get(), 1);
    ::execlp(program.c_str(), program.c_str(), verb, nullptr);
    ::_exit(127);
  }
  in.first.reset();
  out.second.reset();
  (void)write_all(in.second.get(), input);  // A helper that exits early reports why in its status.
  in.second.reset();
  const auto answer = read_all(out.first.get(), 1 << 20);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 127)
    return fail(failure_of(program, verb, "executable file not found in $PATH", ""));
  if (!answer || status == 0) return answer;
  const std::string why = WIFEXITED(status) ? "exit status " + std::to_string(WEXITSTATUS(status))
                                            : "signal " + std::to_string(WTERMSIG(status));
  return fail(failure_of(program, verb, why, *answer));
}

std::string helper_for(const Config& config, const std::string& registry) {
  const std::string own = text_at(config.values(), {"credHelpers", registry});
  return own.empty() ? config.text({"credsStore"}) : own;
}

Credentials from_entry(const Json& entry) {
  Credentials out{text_at(entry, {"username"}), text_at(entry, {"password"}),
                  text_at(entry, {"identitytoken"})};
  const auto both = unbase64(text_at(entry, {"auth"}));
  if (!both) return out;
  const size_t colon = both->find(':');
  if (colon == both->npos) return out;
  out.user = both->substr(0, colon);
  out.password = both->substr(colon + 1);
  while (out.password.ends_with('\0')) out.password.pop_back();
  return out;
}

std::string host_of(std::string_view key) {
  if (const size_t scheme = key.find("://"); scheme != key.npos) key.remove_prefix(scheme + 3);
  return std::string(key.substr(0, key.find('/')));
}

/// By its key, else by the host in a key that was written with a scheme or a path.
Credentials from_auths(const JsonObject& auths, const std::string& registry) {
  if (const Json* entry = auths.if_contains(registry)) return from_entry(*entry);
  for (const auto& [key, entry] : auths)
    if (host_of(key) == host_of(registry)) return from_entry(entry);
  return {};
}

JsonObject auths_in_environment() {
  const std::string text = environment("DOCKER_AUTH_CONFIG");
  const auto json = text.empty() ? Result<Json>(Json()) : parse_json(text);
  return json ? object_at(*json, {"auths"}) : JsonObject{};
}

}  // namespace

std::string registry_of_image(std::string_view image) {
  const size_t slash = image.find('/');
  const std::string_view first = image.substr(0, slash);
  const bool names_host =
      slash != image.npos && (first.find_first_of(".:") != first.npos || first == "localhost");
  return names_host ? registry_key(first) : std::string(kDockerHub);
}

std::string registry_key(std::string_view server) {
  const std::string host = host_of(server);
  const bool is_hub =
      host.empty() || host == "docker.io" || host == "index.docker.io" || host == "registry-1.docker.io";
  return is_hub ? std::string(kDockerHub) : host;
}

Result<Credentials> credentials_of(const Config& config, const std::string& registry) {
  if (auto given = from_auths(auths_in_environment(), registry); !given.empty()) return given;
  const std::string helper = helper_for(config, registry);
  if (helper.empty()) return from_auths(object_at(config.values(), {"auths"}), registry);
  const auto answer = ask_helper(helper, "get", registry);
  if (!answer && answer.error().message.contains("credentials not found")) return Credentials{};
  if (!answer) return fail(answer.error());
  TRY(const Json entry, parse_json(*answer));
  const std::string user = text_at(entry, {"Username"}), secret = text_at(entry, {"Secret"});
  if (user == "<token>") return Credentials{"", "", secret};
  return Credentials{user, secret, ""};
}

bool stored_in_plain(const Config& config, const std::string& registry) {
  return helper_for(config, registry).empty();
}

Result<> store_credentials(Config& config, const std::string& registry, const Credentials& who) {
  if (!config.change().contains("auths")) config.change()["auths"] = JsonObject{};
  Json& auths = config.change()["auths"];
  if (!auths.is_object()) return fail(Code::kInvalid, "invalid config.json: \"auths\" must be a JSON object");
  const std::string helper = helper_for(config, registry);
  JsonObject entry;
  if (!helper.empty()) {
    const JsonObject secret{{"ServerURL", registry},
                            {"Username", who.token.empty() ? who.user : "<token>"},
                            {"Secret", who.token.empty() ? who.password : who.token}};
    TRYV(ask_helper(helper, "store", dump(secret)));
  } else {
    entry["auth"] = base64(who.user + ":" + who.password);
    if (!who.token.empty()) entry["identitytoken"] = who.token;
  }
  auths.get_object()[registry] = entry;
  return config.save();
}

Result<> erase_credentials(Config& config, const std::string& registry) {
  if (const std::string helper = helper_for(config, registry); !helper.empty())
    TRYV(ask_helper(helper, "erase", registry));
  Json* auths = config.change().if_contains("auths");
  if (auths && auths->is_object()) {
    std::vector<std::string> gone;
    for (const auto& [key, entry] : auths->get_object())
      if (host_of(key) == host_of(registry)) gone.emplace_back(key);
    for (const auto& key : gone) auths->get_object().erase(key);
  }
  return config.save();
}

static JsonObject auth_json(const Credentials& who, const std::string& registry) {
  JsonObject out;
  if (!who.user.empty()) out["username"] = who.user;
  if (!who.password.empty()) out["password"] = who.password;
  if (!who.token.empty()) out["identitytoken"] = who.token;
  out["serveraddress"] = registry;
  return out;
}

static std::string for_header(const Json& value) {
  std::string text = base64(dump(value));
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

std::string auth_value(const Credentials& who, const std::string& registry) {
  return for_header(auth_json(who, registry));
}

/// Most images need no login, so a helper program that fails, or that went with another vendor's client, is
/// told and stops nothing.
static Credentials login_at(const Config& config, const std::string& registry) {
  auto who = credentials_of(config, registry);
  if (who) return std::move(*who);
  static std::string told;  // a service asks for its image and for its nodes
  if (told != who.error().message) complain("WARNING: " + who.error().message);
  told = who.error().message;
  return {};
}

Headers auth_for_image(const Config& config, std::string_view image) {
  const std::string registry = registry_of_image(image);
  const Credentials who = login_at(config, registry);
  return who.empty() ? Headers{} : Headers{{"X-Registry-Auth", auth_value(who, registry)}};
}

JsonObject known_credentials(const Config& config) {
  JsonObject all;
  for (const JsonObject& auths : {object_at(config.values(), {"auths"}), auths_in_environment(),
                                  object_at(config.values(), {"credHelpers"})})
    for (const auto& [key, entry] : auths) {
      const Credentials who = login_at(config, std::string(key));
      if (!who.empty()) all[key] = auth_json(who, std::string(key));
    }
  return all;
}

Headers auth_for_build(const Config& config) {
  return {{"X-Registry-Config", for_header(known_credentials(config))}};
}

}  // namespace panal::cli
