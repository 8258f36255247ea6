#include "git/commands.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "git/decisions.h"
#include "store/user_objects.h"

namespace panal::git {

static constexpr size_t kSourceIdLength = 8;

// ---- Setup

template <class T>
static void replace_if_given(T& stored, const T& given) {
  if (given != T{}) stored = given;
}

static void merge_options(GitDeployOptions& stored, const GitDeployOptions& given) {
  replace_if_given(stored.name, given.name);
  replace_if_given(stored.files, given.files);
  replace_if_given(stored.env_files, given.env_files);
  replace_if_given(stored.profiles, given.profiles);
  replace_if_given(stored.takes_checkpoints, given.takes_checkpoints);
  replace_if_given(stored.node_id, given.node_id);
  replace_if_given(stored.has_no_home, given.has_no_home);
  replace_if_given(stored.timeout_seconds, given.timeout_seconds);
  replace_if_given(stored.user, given.user);
  replace_if_given(stored.registry_auth, given.registry_auth);
  if (stored.home.empty()) stored.home = given.home;  // Another one would move the mounts below `~`.
  for (const std::string& name : given.removed_variables) {
    stored.variables.erase(name);
    if (std::ranges::count(stored.removed_variables, name) == 0) stored.removed_variables.push_back(name);
  }
  for (const auto& [name, value] : given.variables) {
    stored.variables[name] = value;
    std::erase(stored.removed_variables, name);
  }
}

static std::vector<std::string> find_source_ids(const GitSettings& settings, const GitAddress& address) {
  std::vector<std::string> ids;
  for (const auto& [id, source] : settings.sources)
    if (source.address.repository.url == address.repository.url &&
        source.address.pattern == address.pattern && source.address.repository.ref == address.repository.ref)
      ids.push_back(id);
  return ids;
}

// Its refusal or its question may have advised another name.
static bool awaits_name(const Project& project) {
  return project.deployments.empty() && project.owned_name.empty() &&
         (project.has_outcome(GitOutcome::kRefused) || project.has_outcome(GitOutcome::kQuestion));
}

// Returns the ID of the source that the request changes, or an empty string for a new one. An address has one
// source for each name of its project.
static Result<std::string> choose_source(const ObjectEdit& objects, const GitSettings& settings,
                                         const GitAddress& address, const GitFollowRequest& request) {
  if (settings.sources.contains(request.source)) return request.source;
  const std::string& name = request.options.name;
  const std::vector<std::string> ids = find_source_ids(settings, address);
  for (const std::string& id : ids)
    if (settings.sources.at(id).options.name == name) return id;
  if (name.empty() && ids.size() > 1)
    return fail(Code::kConflict,
                "several sources follow this directory: name the project with --project-name");
  if (name.empty()) return ids.empty() ? "" : ids[0];

  std::string unnamed;
  for (const Project& project : read_projects(objects)) {
    if (std::ranges::count(ids, project.source) == 0) continue;
    if (project.name == name) return project.source;
    if (awaits_name(project)) unnamed = project.source;
  }
  return unnamed;
}

// The other options only affect later deployments.
static auto inputs_among(const GitDeployOptions& options) {
  return std::tuple(options.name, options.files, options.env_files, options.profiles, options.variables,
                    options.removed_variables, options.takes_checkpoints, options.has_no_home, options.user);
}

static GitSource merge_source(const GitSettings& settings, const std::string& id, const GitAddress& address,
                              const GitFollowRequest& request, const std::string& local_node_id) {
  GitSource source = settings.sources.contains(id) ? settings.sources.at(id)
                                                   : GitSource{.options = {.node_id = local_node_id}};
  const auto before = inputs_among(source.options);
  source.address = address;
  for (const auto* patterns : {&request.excludes, &request.removed_excludes})
    for (const std::string& pattern : *patterns) std::erase(source.excludes, clean_path(pattern));
  for (const std::string& pattern : request.excludes) source.excludes.push_back(clean_path(pattern));
  merge_options(source.options, request.options);
  if (inputs_among(source.options) != before) ++source.generation;
  return source;
}

static Result<> check_source(const ObjectTable& objects, const GitSource& source, const std::string& token) {
  const GitRepository& repository = source.address.repository;
  if (!token.empty() && !repository.url.starts_with("http"))
    return fail(Code::kInvalid, "a token needs an https:// URL");
  if (token.find_first_of(std::string_view("\r\n\0", 3)) != token.npos)
    return fail(Code::kInvalid, "a token is one line of text");
  if (!source.options.name.empty() && source.address.pattern.find_first_of("*?") != std::string::npos)
    return fail(Code::kInvalid, "--project-name needs one directory, and not a pattern");
  if (source.options.user.empty()) return {};

  UserCache users;
  TRYV(users.update(objects));
  const ApiUser* user = users.users().find(source.options.user);
  if (!user) return fail(Code::kNotFound, "no such user: " + source.options.user);
  if (user->role == UserRole::kRead)
    return fail(Code::kInvalid, "the user " + user->name + " may not deploy");
  if (user->role == UserRole::kDeploy && !source.options.has_no_home)
    return fail(Code::kInvalid,
                "containers on a node need an admin: add --swarm to deploy only swarm services");
  return {};
}

// A login without a source waits for its key to be added to the server.
static void put_login(GitSettings& settings, const std::string& url, const GitLogin& login) {
  if (settings.logins.size() >= 2 * kMaxGitSources)
    std::erase_if(settings.logins,
                  [&settings](const auto& entry) { return !is_followed(settings, entry.first); });
  settings.logins[url] = login;
}

static Result<> put_source(ObjectEdit& objects, const Stacks& stacks, GitSettings settings,
                           const std::string& id, const GitSource& source, const std::string& commit) {
  settings.sources[id] = source;
  if (settings.sources.size() > kMaxGitSources)
    return fail(Code::kConflict, fmt::format("a swarm follows at most {} sources", kMaxGitSources));
  if (encode_json(source).size() > kMaxGitSourceBytes)
    return fail(Code::kTooLarge, fmt::format("a source's options exceed {} KiB", kMaxGitSourceBytes >> 10));
  objects.put(settings);
  for (Project& project : read_projects(objects)) {
    if (project.source != id) continue;
    project.is_retry_due |= project.has_outcome(GitOutcome::kRefused);
    if (is_changed_by_hand(project, stacks)) project.last->generation = source.generation;
    write_project(objects, project);
    if (is_excluded_directory(project.directory, source.excludes)) objects.remove(project.id());
  }
  // The same commit may have other projects now.
  SourceStates states = read_states(objects);
  states.sources[id] = {.setup_commit = commit};
  objects.put(states);
  return request_sync(objects);
}

Task<Result<GitFollowResponse>> follow(Host& host, std::string local_node_id, std::string unique_id,
                                       GitFollowRequest request, CancelToken& cancel) {
  CO_TRY(const GitAddress address, parse_git_address(request.address));
  CO_TRYV(co_await host.catch_up());
  CO_TRY(GitSettings known, read_stored<GitSettings>(host.objects()));
  CO_TRY(const std::string known_id, choose_source(ObjectEdit(host.objects()), known, address, request));
  const GitSource source = merge_source(known, known_id, address, request, local_node_id);
  CO_TRYV(check_source(host.objects(), source, request.token));

  const std::string& url = address.repository.url;
  GitFetchRequest fetch{repository_of(source), known.logins[url], /*is_setup=*/true};
  replace_if_given(fetch.login.token, request.token);
  if (request.resets_host_key) fetch.login.known_hosts.clear();
  GitFetchResponse head = co_await host.look_up(fetch, cancel);
  GitFollowResponse response{.user = source.options.user, .error = head.error};
  // A server that has shown its key has been reached.
  if (!head.error.empty() && head.login.known_hosts.empty()) co_return fail(Code::kInvalid, head.error);
  if (head.error.empty()) {
    CO_TRY(const CheckoutPtr checkout,
           co_await host.fetch({fetch.repository, head.login, /*is_setup=*/true}, cancel));
    replace_if_given(head.login.known_hosts, checkout->known_hosts);
    if (find_project_directories(checkout->tree, source).empty())
      response.error = no_project_error(source).message;
  } else {
    response.public_key = head.login.public_key;
  }
  // SSH appends each new key.
  if (const std::string &before = fetch.login.known_hosts, &after = head.login.known_hosts;
      after.starts_with(before))
    response.pinned_host_key = trim(after.substr(before.size()));

  CO_TRYV(co_await host.edit([&](ObjectEdit& objects) -> Result<> {
    TRY(GitSettings settings, objects.get<GitSettings>());
    if (response.error.empty() || address.repository.uses_ssh()) {
      put_login(settings, url, head.login);
      objects.put(settings);
    }
    if (!response.error.empty()) return {};
    TRY(response.id, choose_source(objects, settings, address, request));
    if (response.id.empty()) response.id = unique_id.substr(0, kSourceIdLength);
    return put_source(objects, host.stacks(), settings, response.id,
                      merge_source(settings, response.id, address, request, local_node_id), head.commit);
  }));
  if (!response.error.empty() && response.public_key.empty()) co_return fail(Code::kNotFound, response.error);
  co_return response;
}

// ---- Other commands

static Result<GitSettings> read_followed(const ObjectEdit& objects) {
  TRY(GitSettings settings, objects.get<GitSettings>());
  if (!settings.sources.empty()) return settings;
  return fail(Code::kNotFound, "the swarm follows no repository: run \"panal deploy --follow URL\"");
}

namespace {

struct Target {
  std::string source;
  std::optional<Project> project = {};  // unset: all of the source
};

}  // namespace

static Result<Target> find_target(const ObjectEdit& objects, const GitSettings& settings,
                                  const std::string& text) {
  if (settings.sources.contains(text)) return Target{text};
  const std::vector<std::string> ids =
      find_source_ids(settings, parse_git_address(text).value_or(GitAddress{}));
  if (ids.size() == 1) return Target{ids[0]};
  if (!ids.empty())
    return fail(Code::kConflict, "several sources have this address: name one of " + join(ids, ", "));

  std::vector<Project> found = read_projects(objects);
  const auto is_exact = [&text](const Project& project) {
    return project.source + ":" + project.directory == text;
  };
  std::erase_if(found, [&](const Project& project) {
    return text.empty() || project.is_void() ||
           (project.display_name() != text && project.directory != text && !is_exact(project));
  });
  // After a move, the name means the new directory.
  const auto is_gone = [](const Project& project) { return !project.gone_commit.empty(); };
  if (!std::ranges::all_of(found, is_gone)) std::erase_if(found, is_gone);
  if (found.size() == 1) return Target{found[0].source, found[0]};
  if (found.empty())
    return fail(Code::kNotFound,
                "no such project or source: " + text.substr(0, 128) + "; \"panal git ls\" lists them");
  return fail(Code::kConflict,
              fmt::format("several projects are called {}: write SOURCE:DIRECTORY, such as {}:{}", text,
                          found[0].source, found[0].directory));
}

Result<> request_sync(ObjectEdit& objects) {
  TRY(GitSettings settings, read_followed(objects));
  ++settings.sync_count;
  objects.put(settings);
  retry_waiting_projects(objects);
  return {};
}

Result<> request_redeployment(ObjectEdit& objects, const GitTargetRequest& request) {
  TRY(GitSettings settings, read_followed(objects));
  TRY(Target target, find_target(objects, settings, request.target));
  if (!target.project) return fail(Code::kInvalid, request.target + " is a source: name one of its projects");
  Project& project = *target.project;
  if (project.is_paused || settings.sources[project.source].is_paused)
    return fail(Code::kConflict, request.target + " is paused: run \"panal git resume\" first");
  if (!project.gone_commit.empty())
    return fail(Code::kConflict, "the repository no longer has " + request.target);

  ++project.request_count;
  for (const std::string& question : request.accepted)
    if (project.last && std::ranges::count(project.last->questions, question) > 0)
      project.accepted.push_back(question);
  write_project(objects, project);
  ++settings.sync_count;
  objects.put(settings);
  return {};
}

Result<> set_following(ObjectEdit& objects, const std::string& text, Following following) {
  TRY(GitSettings settings, read_followed(objects));
  const bool pauses = following == Following::kPaused;
  std::optional<Target> target;
  if (!text.empty()) {
    TRY(target, find_target(objects, settings, text));
  }
  if (target && target->project && !pauses && settings.sources[target->source].is_paused)
    return fail(Code::kConflict,
                "the whole source is paused: run \"panal git resume " + target->source + "\"");

  for (auto& [id, source] : settings.sources)
    if (!target || (id == target->source && !target->project)) source.is_paused = pauses;
  // A project that was paused by name stays so when its source resumes.
  if (target && target->project) {
    target->project->is_paused = pauses;
    write_project(objects, *target->project);
  }
  objects.put(settings);
  return pauses ? Result<>{} : request_sync(objects);
}

Result<> stop_following(ObjectEdit& objects, const std::string& text) {
  TRY(const GitSettings settings, read_followed(objects));
  TRY(const Target target, find_target(objects, settings, text));
  for (Project& project : read_projects(objects)) {
    // Its name may be free now.
    project.is_retry_due |= project.has_outcome(GitOutcome::kRefused) && project.name.empty();
    write_project(objects, project);
  }
  return target.project ? release_project(objects, *target.project) : remove_source(objects, target.source);
}

}  // namespace panal::git
