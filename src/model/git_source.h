// The Git repositories that a swarm follows. docs/reference/git.md has the rules.
#pragma once
#include "base/json.h"

namespace panal {

constexpr size_t kMaxGitSources = 50, kMaxGitProjects = 200;
constexpr size_t kMaxGitSourceBytes = 256 << 10;  // of the request that sets one up

struct GitRepository {
  std::string url = {};
  std::string ref = {};  // empty: the default branch
  bool has_submodules = true;

  bool uses_ssh() const { return url.starts_with("ssh://") || !url.contains("://"); }
  // The directory that `git clone` would create.
  std::string name() const;
  auto operator<=>(const GitRepository&) const = default;
};

// URL#REF:PATTERN
struct GitAddress {
  GitRepository repository = {};
  std::string pattern = {};  // of directories; empty: the root

  std::string to_string() const;
  bool operator==(const GitAddress&) const = default;
};
bool is_git_address(const std::string& text);
Result<GitAddress> parse_git_address(const std::string& text);

struct GitLogin {
  std::string token = {};  // TOKEN or USER:TOKEN
  std::string private_key = {}, public_key = {}, known_hosts = {};
};

// The flags of `panal deploy`, which apply to each project of a source.
struct GitDeployOptions {
  std::string name = {};
  std::vector<std::string> files = {}, env_files = {}, profiles = {};
  std::map<std::string, std::string> variables = {};
  std::vector<std::string> removed_variables = {};
  std::optional<bool> takes_checkpoints = {};
  std::string node_id = {};  // the home of a project that has none yet
  bool has_no_home = false;
  int64_t timeout_seconds = 0;
  std::string user = {};           // empty: full access
  std::string registry_auth = {};  // the member `auths` of config.json
  std::string home = {};           // the HOME of the person who has set the source up
  bool operator==(const GitDeployOptions&) const = default;
};

struct GitSource {
  GitAddress address = {};
  std::vector<std::string> excludes = {};
  GitDeployOptions options = {};
  uint64_t generation = 0;  // It grows with each change of the options that changes the projects.
  bool is_paused = false;
};

// The object exists only while it has a source or a login.
struct GitSettings {
  static constexpr const char* kObjectId = "git-settings";
  std::map<std::string, GitSource> sources;  // by ID
  std::map<std::string, GitLogin> logins;    // by URL
  uint64_t sync_count = 0;                   // of the requests to poll at once
};

// An omitted member keeps the value that the source has.
struct GitFollowRequest {
  std::string address = {}, token = {};
  std::vector<std::string> excludes = {};
  GitDeployOptions options = {};
  std::vector<std::string> removed_excludes = {};
  std::string source = {};  // the ID of the one that gets this address
  bool resets_host_key = false;
};

struct GitFollowResponse {
  std::string id = {};  // empty: the server has not accepted the deploy key
  std::string user = {};
  std::string public_key = {}, error = {};
  std::string pinned_host_key = {};  // set by the request that has pinned it
};

// Selects a source by its ID or address, or a project by its name or directory.
struct GitTargetRequest {
  std::string target = {};
  std::vector<std::string> accepted = {};  // the questions that a person has seen and agreed to
};

template <class A>
void fields(A& a, GitRepository& repository) {
  a("URL", repository.url);
  a("Ref", repository.ref);
  a("Submodules", repository.has_submodules);
}
template <class A>
void fields(A& a, GitLogin& login) {
  a.opt("Token", login.token);
  a.opt("PrivateKey", login.private_key);
  a.opt("PublicKey", login.public_key);
  a.opt("KnownHosts", login.known_hosts);
}
template <class A>
void fields(A& a, GitDeployOptions& options) {
  a.opt("Name", options.name);
  a.opt("Files", options.files);
  a.opt("EnvFiles", options.env_files);
  a.opt("Profiles", options.profiles);
  a.opt("Variables", options.variables);
  a.opt("RemovedVariables", options.removed_variables);
  a.opt("Checkpoints", options.takes_checkpoints);
  a.opt("NodeID", options.node_id);
  a.opt("Swarm", options.has_no_home);
  a.opt("Timeout", options.timeout_seconds);
  a.opt("User", options.user);
  a.opt("RegistryAuth", options.registry_auth);
  a.opt("Home", options.home);
}
template <class A>
void fields(A& a, GitSource& source) {
  fields(a, source.address.repository);
  a("Pattern", source.address.pattern);
  a.opt("Excludes", source.excludes);
  a("Options", source.options);
  a("Generation", source.generation);
  a.opt("Paused", source.is_paused);
}
template <class A>
void fields(A& a, GitSettings& settings) {
  a("Sources", settings.sources);
  a("Logins", settings.logins);
  a("SyncCount", settings.sync_count);
}
template <class A>
void fields(A& a, GitFollowRequest& request) {
  a("Address", request.address);
  a.opt("Token", request.token);
  a.opt("Excludes", request.excludes);
  a.opt("RemovedExcludes", request.removed_excludes);
  a.opt("Source", request.source);
  a.opt("ResetHostKey", request.resets_host_key);
  a("Options", request.options);
}
template <class A>
void fields(A& a, GitFollowResponse& response) {
  a("ID", response.id);
  a.opt("User", response.user);
  a.opt("PublicKey", response.public_key);
  a.opt("Error", response.error);
  a.opt("PinnedHostKey", response.pinned_host_key);
}
template <class A>
void fields(A& a, GitTargetRequest& request) {
  a("Target", request.target);
  a.opt("Accepted", request.accepted);
}

}  // namespace panal
