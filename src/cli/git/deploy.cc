#include "cli/git/deploy.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "base/text_encoding.h"
#include "cli/compose/swarm/interrupts.h"
#include "cli/git/fetch.h"
#include "cli/git/progress.h"
#include "cli/git/project.h"
#include "cli/stack/wait.h"
#include "client/credentials.h"
#include "client/git_sources.h"
#include "client/swarm.h"
#include "compose/absent_resource.h"

namespace panal::git {

namespace {

constexpr size_t kMaxTokenBytes = 16 << 10;

Result<std::string> read_git_token(const std::string& path) {
  if (path.empty()) return "";
  TRY(const std::string bytes,
      path == "-" ? read_all(STDIN_FILENO, kMaxTokenBytes) : read_file(path, kMaxTokenBytes));
  TRY(const std::string text, decode_text_file(bytes));
  std::string token(trim(text));
  if (token.empty() || token != to_utf8(token) || token.find_first_of("\r\n") != token.npos)
    return fail(Code::kInvalid, path + " must have one line, with TOKEN or USER:TOKEN");
  return token;
}

std::string find_home(const compose::Variables& environment) {
  const std::string home = environment.contains("HOME") ? environment.at("HOME") : "";
  return home.starts_with('/') && home == to_utf8(home) ? home : "";
}

Result<GitFollowRequest> read_source_flags(const cli::Args& args, const deploy::ProjectOptions& flags,
                                           const compose::DeployOptions& options) {
  TRY(std::string token, read_git_token(args.get("token-file")));
  return GitFollowRequest{.address = args.positional[0],
                          .token = std::move(token),
                          .excludes = args.get_list("exclude"),
                          .options = {.name = flags.load.name,
                                      .files = flags.load.files,
                                      .env_files = flags.load.env_files,
                                      .profiles = flags.load.profiles,
                                      .variables = flags.set_variables,
                                      .removed_variables = flags.removed_variables,
                                      .takes_checkpoints = flags.takes_checkpoints,
                                      .has_no_home = flags.has_no_home,
                                      .timeout_seconds = options.timeout.count(),
                                      .user = args.get("user"),
                                      .home = find_home(flags.load.environment)},
                          .removed_excludes = args.get_list("exclude-rm"),
                          .resets_host_key = args.get_bool("reset-host-key")};
}

// ---- Once

class TemporaryDirectory {
 public:
  TemporaryDirectory() {
    std::error_code error;
    std::string pattern =
        std::filesystem::weakly_canonical(std::filesystem::temp_directory_path(error), error) /
        "panal-git-XXXXXX";
    if (::mkdtemp(pattern.data())) path = std::move(pattern);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  ~TemporaryDirectory() {
    if (!path.empty()) (void)remove_tree(path);  // The system cleans its temporary files too.
  }
  std::string path;
};

Result<int> deploy_directory(const compose::Context& ctx, deploy::ProjectOptions project,
                             const deploy::ProjectOptions& flags, const compose::DeployOptions& options) {
  project.node = flags.node;
  project.directory = flags.directory;
  project.pulls = flags.pulls;
  project.is_dry_run = flags.is_dry_run;
  project.accepts_all = flags.accepts_all;
  project.abandons_data = flags.abandons_data;
  project.skips_checkpoint = flags.skips_checkpoint;
  TRY(const compose::ProjectLocation location, locate_in_checkout(project));
  return compose::run_interruptibly(location.name, options, [&](const compose::DeployOptions& interruptible) {
    return deploy::deploy_project(ctx, location, project, interruptible);
  });
}

// A single deployment of a followed directory must reach the same project.
KnownNames list_followed_names(const GitStatus& status, const GitRepository& repository,
                               const std::string& directory) {
  KnownNames names;
  for (const GitSourceStatus& source : status.sources) {
    if (parse_git_address(source.address).value_or(GitAddress{}).repository.url != repository.url) continue;
    for (const GitProjectStatus& project : status.projects)
      if (project.source == source.id && project.directory == directory) names.own.push_back(project.stack);
  }
  return names;
}

Result<int> deploy_once(cli::Session& session, const GitSource& source, const std::string& token,
                        const deploy::ProjectOptions& flags, const compose::DeployOptions& options) {
  const GitRepository& repository = source.address.repository;
  const TemporaryDirectory temporary;
  if (temporary.path.empty()) return fail(sys_error(errno, "create a temporary directory"));
  const std::string root = temporary.path + "/" + repository.name();
  const GitFetchResponse fetched = fetch_repository({repository, {.token = token}, false, "", root});
  if (!fetched.error.empty()) return fail(Code::kInvalid, fetched.error);
  std::vector<std::string> directories = find_project_directories(fetched.tree, source);
  if (directories.empty()) return fail(no_project_error(source));
  if (directories.size() > 1 && !flags.directory.empty())
    return fail(Code::kInvalid, "--directory needs a URL that names a single project");

  deploy::Checkout checkout(root, repository.url, fetched.commit, fetched.time);
  // A machine that is no manager follows nothing.
  const GitStatus followed =
      client::GitApi(session.client).status(client::GitApi::Detail::kWithoutContainers).value_or(GitStatus{});
  std::map<std::string, deploy::ProjectOptions> projects;  // by directory
  std::map<std::string, std::string> named;
  for (const std::string& directory : directories) {
    deploy::ProjectOptions& project = projects[directory] =
        make_project_options(checkout, directory, source.options);
    KnownNames names = list_followed_names(followed, repository, directory);
    for (const auto& [name, other] : named) names.taken.push_back(name);
    if (!choose_name(directory, names, project)) continue;  // Its deployment reports the error.
    const auto location = locate_in_checkout(project);
    if (location && !named.try_emplace(location->name, directory).second)
      return fail(Code::kConflict, fmt::format("{} and {} are both the project {}", named[location->name],
                                               directory, location->name));
  }
  compose::Context ctx{session.client, session.config, session.bin_dir, session.connection};
  if (!options.shows_progress) ctx.progress = compose::ProgressMode::kQuiet;
  int exit_code = 0;
  for (size_t i = 0, count = directories.size(); i < directories.size(); ++i) {
    const std::string directory = directories[i];
    const Result<int> code = deploy_directory(ctx, projects.at(directory), flags, options);
    // A later project may define the network or the volume that it lacks.
    if (!code && code.error().is(compose::kAbsentResource) && i + 1 < count) {
      directories.push_back(directory);
      continue;
    }
    if (!code) cli::print_error((directory.empty() ? "" : directory + ": ") + code.error().message);
    // 1 is worse than 2, which promises that the earlier release works.
    if (exit_code != 1 && code.value_or(1) != 0) exit_code = code.value_or(1);
  }
  return exit_code;
}

// ---- Following

// Returns the source that follows the request's directories, or null. Two refs of one directory have the same
// project, unless the user names another.
Result<const GitSourceStatus*> find_changed_source(const GitStatus& status, const GitAddress& wanted,
                                                   const std::string& name) {
  std::vector<const GitSourceStatus*> others;
  for (const GitSourceStatus& source : status.sources) {
    const GitAddress address = parse_git_address(source.address).value_or(GitAddress{});
    const auto has_name = [&](const GitProjectStatus& project) {
      return project.source == source.id && project.name == name;
    };
    if (address.repository.url != wanted.repository.url || address.pattern != wanted.pattern) continue;
    if (!name.empty() && std::ranges::none_of(status.projects, has_name)) continue;
    if (address.repository.ref == wanted.repository.ref) return &source;
    others.push_back(&source);
  }
  if (others.size() > 1)
    return fail(Code::kConflict,
                "several sources follow these directories: name the project with --project-name");
  return others.empty() ? nullptr : others[0];
}

// Asks before the request takes a project from what it follows now, and sets the source that gets another
// ref.
Result<> confirm_releases(const GitStatus& status, const deploy::ProjectOptions& flags,
                          GitFollowRequest& request) {
  TRY(const GitAddress wanted, parse_git_address(request.address));
  TRY(const GitSourceStatus* source, find_changed_source(status, wanted, request.options.name));
  if (!source) return {};

  std::vector<std::string> statements, excludes;
  if (parse_git_address(source->address).value_or(wanted).repository.ref != wanted.repository.ref) {
    request.source = source->id;
    statements.push_back(
        fmt::format("The projects of {} are deployed from {} instead. For a second copy of a project, "
                    "give it another name with -p.",
                    source->address, request.address));
  }
  std::ranges::transform(request.excludes, std::back_inserter(excludes), clean_path);
  for (const GitProjectStatus& project : status.projects)
    if (project.source == source->id && !project.stack.empty() &&
        is_excluded_directory(project.directory, excludes))
      statements.push_back("The project " + project.stack +
                           " keeps running, but no longer follows the repository.");
  if (!statements.empty() && !flags.accepts_all) return deploy::ask_to_continue(statements);
  for (const std::string& statement : statements) cli::print_escaped_line(statement);
  return {};
}

Result<int> follow_source(cli::Session& session, GitFollowRequest request,
                          const deploy::ProjectOptions& flags) {
  const client::GitApi api(session.client);
  TRY(const GitStatus known, api.status());
  TRYV(confirm_releases(known, flags, request));
  TRY(const client::LocalNodeInfo local, session.client.swarm().local_node());
  if (local.state == "inactive" && flags.node.empty())
    TRYV(deploy::offer_private_swarm(session.client, flags));
  if (!flags.node.empty()) {
    if (flags.has_no_home) return fail(Code::kInvalid, "--node does not apply to a project without a home");
    TRY(const client::NodeInfo node, session.client.nodes().inspect(flags.node));
    request.options.node_id = node.id;
  }
  if (session.args.get_bool("with-registry-auth"))
    request.options.registry_auth = dump(client::load_all_credentials(session.config));

  TRY(const GitFollowResponse response, api.follow(request));
  for (const std::string& key : split(response.pinned_host_key, '\n'))
    if (!key.empty()) cli::print_escaped_line("Pinned the host key: " + key);
  if (response.id.empty()) {
    const std::string_view host_advice =
        response.pinned_host_key.empty() ? "If the server has a new host key, add --reset-host-key. " : "";
    return fail(Code::kForbidden,
                fmt::format("{}\n\n{}If the repository lacks this read-only deploy key, add it, and run the "
                            "command again:\n\n{}",
                            response.error, host_advice, response.public_key));
  }
  cli::print_escaped_line(
      fmt::format("The swarm follows {} as the source {}.", request.address, response.id));
  cli::print_escaped_line(response.user.empty() ? "Anyone who can push to it is root on every node."
                                                : "Anyone who can push to it has the rights of the user " +
                                                      response.user + ".");
  return await_projects(session.client,
                        {.source = response.id, .consent = Consent{flags.accepts_all, flags.abandons_data}});
}

}  // namespace

Result<int> deploy_from_git(cli::Session& session, const deploy::ProjectOptions& flags,
                            const compose::DeployOptions& options) {
  TRY(const GitAddress address, parse_git_address(session.args.positional[0]));
  TRY(GitFollowRequest request, read_source_flags(session.args, flags, options));
  if (address.repository.url.starts_with("http://") || address.repository.url.starts_with("git://"))
    cli::print_stack_warning(
        "the connection is not encrypted, so anyone on its path can choose what is deployed");
  if (session.args.get_bool("follow") && !flags.is_dry_run)
    return follow_source(session, std::move(request), flags);

  GitSource source{address, {}, request.options};
  for (const std::string& pattern : request.excludes) source.excludes.push_back(clean_path(pattern));
  return deploy_once(session, source, request.token, flags, options);
}

}  // namespace panal::git
