#include "sys/process/git_commands.h"

#include <algorithm>

#include "base/fd.h"
#include "base/text.h"
#include "image/url.h"
#include "sys/proxy/proxy_settings.h"

namespace panal {

static constexpr size_t kSha1IdLength = 40, kSha256IdLength = 64, kMaxConfiguredSubmodules = 200;

bool is_git_commit_id(const std::string& text) {
  return (text.size() == kSha1IdLength || text.size() == kSha256IdLength) &&
         text.find_first_not_of("0123456789abcdef") == text.npos;
}

GitConfig::value_type git_authorization_header(const std::string& url, const std::string& authorization) {
  return {"http." + url + ".extraHeader", "Authorization: " + authorization};
}

// Returns the variable in which git passes `-c` to its children. GIT_CONFIG_COUNT would need git 2.31, as
// does the form for a key with "=".
static std::string git_config_variable(const GitConfig& config) {
  const auto quoted = [](const std::string& text) { return "'" + join(split(text, '\''), R"('\'')") + "'"; };
  std::vector<std::string> entries;
  entries.reserve(config.size());
  for (const auto& [key, value] : config)
    entries.push_back(key.contains('=') ? quoted(key) + "=" + quoted(value) : quoted(key + "=" + value));
  return "GIT_CONFIG_PARAMETERS=" + join(entries, " ");
}

// git's libcurl has another grammar for NO_PROXY and ignores HTTP_PROXY, so each server gets its proxy by
// name.
static Result<> add_git_proxy(const std::string& url, GitConfig& config) {
  const bool is_http = url.starts_with("http://") || url.starts_with("https://");
  const ProxySettings settings = daemon_proxy_settings();
  if (!is_http || (settings.http_proxy.empty() && settings.https_proxy.empty())) return {};
  TRY(std::string proxy, proxy_url_for(settings, url));
  config.emplace_back("http." + origin_of(url) + ".proxy", std::move(proxy));
  return {};
}

// Returns the part of an SSH URL before its path, and an empty string for any other URL.
static std::string ssh_url_prefix(const std::string& url) {
  const bool has_scheme = url.starts_with("ssh://");
  const size_t end = has_scheme ? url.find('/', url.find("//") + 2) : url.find(':');
  if (end == std::string::npos || (!has_scheme && url.contains("://"))) return "";
  return url.substr(0, end + 1);
}

// Makes git fetch each SSH URL from its host over HTTPS. On the host of `url`, that is the server of `url`.
static Result<> add_https_rewrites(const std::string& url, std::vector<std::string> submodule_urls,
                                   GitConfig& config) {
  const std::string host = endpoint_of(url).value_or(HostPort()).host;
  // The URLs of nested submodules are not known yet, so they get the usual forms.
  submodule_urls.insert(submodule_urls.end(), {"git@" + host + ":", "ssh://git@" + host + "/"});
  for (const std::string& submodule : submodule_urls) {
    const std::string prefix = ssh_url_prefix(submodule);
    if (prefix.empty()) continue;
    const std::string login = prefix.substr(0, prefix.size() - 1);
    const auto server =
        endpoint_of("https://" + authority_of(login.starts_with("ssh://") ? login : "ssh://" + login));
    if (!server) continue;
    const std::string name = server->host.contains(':') ? "[" + server->host + "]" : server->host;
    const std::string origin = origin_of(server->host == host ? url : "https://" + name);
    config.emplace_back("url." + origin + "/.insteadOf", prefix);
    TRYV(add_git_proxy(origin, config));
  }
  return {};
}

Task<Result<std::string>> GitCommands::run(Words arguments, GitConfig config) {
  // A repository and its submodules must not read this machine's files or run commands.
  Words environment = {"GIT_ALLOW_PROTOCOL=https:http:ssh:git"};
  config.insert(config.end(), {{"core.hooksPath", "/dev/null"},
                               {"core.autocrlf", "false"},
                               {"gc.auto", "0"},
                               {"maintenance.auto", "false"}});
  config.insert(config.end(), options_.config.begin(), options_.config.end());
  environment.push_back(git_config_variable(config));
  // Before 2.32, git ignores GIT_CONFIG_GLOBAL.
  if (options_.is_unattended)
    environment.insert(environment.end(), {"GIT_TERMINAL_PROMPT=0", "GIT_CONFIG_GLOBAL=/dev/null",
                                           "HOME=/dev/null", "XDG_CONFIG_HOME=/dev/null"});
  environment.insert(environment.end(), options_.environment.begin(), options_.environment.end());
  std::string command = arguments.front();
  if (command != "init" && command != "ls-remote")
    arguments.insert(arguments.begin(), {"-C", options_.directory});
  co_return co_await options_.run(std::move(command), std::move(arguments), std::move(environment));
}

Task<Result<std::string>> GitCommands::run_remote(Words arguments) {
  GitConfig config;
  if (options_.is_unattended) {
    CO_TRYV(add_git_proxy(options_.url, config));
    for (const std::string& url : submodule_urls_) CO_TRYV(add_git_proxy(url, config));
  }
  if (options_.replaces_ssh_urls && arguments.front() == "submodule")
    CO_TRYV(add_https_rewrites(options_.url, submodule_urls_, config));
  if (GitConfig preferred = options_.preferred_config; !preferred.empty()) {
    preferred.insert(preferred.end(), config.begin(), config.end());
    if (auto output = co_await run(arguments, std::move(preferred))) co_return output;
  }
  co_return co_await run(std::move(arguments), std::move(config));
}

Task<Result<std::string>> GitCommands::list_refs(Words names) {
  // git applies the names itself. Only these flags keep the server from sending all of its refs.
  Words arguments = {"ls-remote"};
  for (const std::string& name : names) {
    if (name.starts_with("refs/heads/")) arguments.emplace_back("--heads");
    if (name.starts_with("refs/tags/")) arguments.emplace_back("--tags");
  }
  arguments.insert(arguments.end(), {"--", options_.url});
  for (const std::string& name : names) arguments.insert(arguments.end(), {name, name + "^{}"});
  co_return co_await run_remote(std::move(arguments));
}

// `git ls-remote` cannot ask a server for HEAD alone, but `git fetch` can. The second refspec excludes what
// the first selects, so git downloads no object, and only its trace has the server's response.
Task<Result<std::string>> GitCommands::list_head(std::string directory) {
  const std::string trace = directory + "/packets";
  Options options = options_;
  options.directory = directory;
  options.environment.push_back("GIT_TRACE_PACKET=" + trace);
  GitCommands git(std::move(options));
  CO_TRYV(co_await git.run({"init", "-q", "--", directory}));
  CO_TRYV(co_await git.run_remote(
      {"fetch", "-q", "--no-tags", "--", options_.url, "HEAD*:refs/HEAD*", "^HEAD*"}));
  // A received ref is "... fetch< ID NAME ATTRIBUTES...".
  for (const std::string& line : split(read_file(trace).value_or(""), '\n')) {
    const size_t start = line.find("< ");
    if (start == std::string::npos) continue;
    const Words words = split(line.substr(start + 2), ' ');
    if (words.size() >= 2 && words[1] == "HEAD" && is_git_commit_id(words[0]))
      co_return words[0] + "\tHEAD\n";
  }
  // The repository is empty, or its server has an older protocol.
  co_return co_await list_refs({"HEAD"});
}

Task<Result<std::string>> GitCommands::fetch(std::string ref, std::string commit) {
  const std::string& url = options_.url;
  const std::string hash = commit.size() == kSha256IdLength ? "sha256" : "sha1";
  CO_TRYV(co_await run({"init", "-q", "--object-format=" + hash, "--", options_.directory}));
  std::string revision = "FETCH_HEAD";
  if (const auto shallow = co_await run_remote({"fetch", "-q", "--no-tags", "--depth=1", "--", url, ref});
      !shallow) {
    // The dumb HTTP protocol has no shallow clones, and a plain SSH server serves no commit by its ID.
    Words arguments = {"fetch", "-q", "--no-tags", "--update-head-ok", "--", url};
    if (ref == "HEAD" || ref.starts_with("refs/")) {
      arguments.push_back(ref);
    } else {
      arguments.insert(arguments.end(), {"+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*"});
      revision = ref;
    }
    if (!co_await run_remote(std::move(arguments))) co_return shallow;
  }
  const auto id = co_await run({"rev-parse", "-q", "--verify", revision + "^{commit}"});
  if (!id) co_return fail(Code::kInvalid, "repository does not contain ref " + ref.substr(0, 128));
  co_return std::string(trim(*id));
}

Task<Result<>> GitCommands::update_submodules() {
  if (!exists(options_.directory + "/.gitmodules")) co_return Result<>{};
  // It fails if the file has no URL. Each entry of its output is "KEY\nVALUE\0".
  const auto listed =
      co_await run({"config", "-z", "--blob=HEAD:.gitmodules", "--get-regexp", R"(^submodule\..*\.url$)"});
  for (const std::string& entry : split(listed.value_or(""), '\0'))
    if (submodule_urls_.size() < kMaxConfiguredSubmodules)
      submodule_urls_.push_back(entry.substr(entry.find('\n') + 1));
  // git resolves relative URLs against this remote.
  CO_TRYV(co_await run({"remote", "add", "--", "origin", options_.url}));
  if (co_await run_remote({"submodule", "update", "-q", "--init", "--recursive", "--depth=1"}))
    co_return Result<>{};

  // As in fetch(), a server may provide the commit only with the history of its branches.
  CO_TRYV(co_await run({"submodule", "deinit", "-q", "--force", "--all"}));
  CO_TRYV(co_await options_.remove_tree(options_.directory + "/.git/modules"));
  CO_TRYV(
      co_await run_remote({"submodule", "update", "-q", "--init", "--recursive", "--no-recommend-shallow"}));
  co_return Result<>{};
}

}  // namespace panal
