// Implements `panal deploy`.
#include <filesystem>

#include "cli/command/tables.h"
#include "cli/compose/swarm/interrupts.h"
#include "cli/deploy/deployer.h"
#include "cli/git/deploy.h"
#include "cli/stack/wait.h"
#include "model/git_source.h"

namespace panal::cli {

namespace {

constexpr Flag kProjectDeploy[] = {
    {"abandon-data", 0, FlagType::kBool, "Deploy even if a service then starts without the data that it had"},
    {"checkpoints", 0, FlagType::kString,
     "Store with the project whether it copies its data before a new image starts: on or off"},
    {"directory", 0, FlagType::kString,
     "Directory on the project's node in which the project lives from now on"},
    {"dry-run", 0, FlagType::kBool,
     "Show where each service would run and what would change, and change nothing"},
    {"env", 'e', FlagType::kStringList,
     "Store a variable (NAME=VALUE, or NAME to take it from the shell) with the project"},
    {"env-file", 0, FlagType::kStringList, "Read variables for interpolation from this file instead of .env"},
    {"env-rm", 0, FlagType::kStringList, "Remove a variable that is stored with the project"},
    {"file", 'f', FlagType::kStringList, "Compose file; repeat to merge several"},
    {"no-checkpoint", 0, FlagType::kBool,
     "Start new images without copying the data first, in this deployment only"},
    {"node", 0, FlagType::kString,
     "Node that is the project's home (default: its current one, or else this node)"},
    {"profile", 0, FlagType::kStringList, "Enable the services of this Compose profile"},
    {"project-name", 'p', FlagType::kString, "Name of the project (default: the name of its directory)"},
    {"pull", 0, FlagType::kBool, "Update each image to the one that its tag names now"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
    {"swarm", 0, FlagType::kBool, "Give the project no home, and run all of its services in the swarm"},
    {"timeout", 0, FlagType::kDuration, "Undo the deployment if it has not succeeded within this time"},
    {"yes", 'y', FlagType::kBool, "Accept the consequences that are printed, except for abandoning data"},
};

constexpr Flag kRepositoryDeploy[] = {
    {"exclude", 0, FlagType::kStringList, "Leave out the directories of a URL that match this pattern"},
    {"exclude-rm", 0, FlagType::kStringList,
     "With --follow, remove a pattern that --exclude or \"git rm\" has added"},
    {"follow", 0, FlagType::kBool,
     "Make the swarm poll the URL, and deploy each commit that changes a project"},
    {"reset-host-key", 0, FlagType::kBool, "With --follow, trust the key that the SSH server has now"},
    {"token-file", 0, FlagType::kString,
     "File with the TOKEN or USER:TOKEN for an HTTPS URL, or - for stdin"},
    {"user", 0, FlagType::kString,
     "With --follow, deploy with the rights of this user (default: full access)"},
    {"with-registry-auth", 0, FlagType::kBool, "With --follow, store your registry credentials in the swarm"},
};

bool names_repository(const Args& args) {
  return !args.positional.empty() && is_git_address(args.positional[0]) && !exists(args.positional[0]);
}

Result<> check_repository_flags(const Args& args) {
  for (const Flag& flag : kRepositoryDeploy)
    if (args.has(flag.name) && !names_repository(args))
      return fail(Code::kInvalid, "--" + std::string(flag.name) + " needs the URL of a Git repository");
  if (args.get_bool("follow") && args.get_bool("pull"))
    return fail(Code::kInvalid,
                "--follow deploys only commits: to update the images once, use --pull without it");
  if (args.get_bool("follow") && args.has("directory"))
    return fail(Code::kInvalid,
                "--follow keeps a project's directory: to change that, use --directory without it");
  if (args.get_bool("follow") && args.get_bool("no-checkpoint"))
    return fail(
        Code::kInvalid,
        "--no-checkpoint applies to one deployment: use it without --follow, or store --checkpoints off");
  if (args.has("user") && (!args.get_bool("follow") || args.get("user").empty()))
    return fail(Code::kInvalid, "--user needs a name, and --follow");
  return {};
}

Result<std::optional<bool>> read_checkpoints_flag(const Args& args) {
  if (!args.has("checkpoints")) return std::nullopt;
  const std::string value = args.get("checkpoints");
  if (value != "on" && value != "off") return invalid_flag_value("--checkpoints", value, "must be on or off");
  if (args.get_bool("swarm"))
    return fail(Code::kInvalid, "--checkpoints does not apply to a project without a home");
  return value == "on";
}

Result<deploy::ProjectOptions> read_project_options(const Args& args) {
  deploy::ProjectOptions project{.load = compose::default_load_options(),
                                 .node = args.get("node"),
                                 .has_no_home = args.get_bool("swarm"),
                                 .is_dry_run = args.get_bool("dry-run"),
                                 .pulls = args.get_bool("pull"),
                                 .accepts_all = args.get_bool("yes"),
                                 .removed_variables = args.get_list("env-rm")};
  compose::LoadOptions& load = project.load;
  project.abandons_data = args.get_bool("abandon-data");
  project.skips_checkpoint = args.get_bool("no-checkpoint");
  TRY(project.takes_checkpoints, read_checkpoints_flag(args));
  if (load.environment.contains("HOME")) project.home = to_utf8(load.environment.at("HOME"));
  if (args.has("directory"))
    project.directory = std::filesystem::path(load.working_dir) / args.get("directory");
  if (!args.positional.empty() && !names_repository(args)) {
    std::error_code error;
    load.working_dir = std::filesystem::canonical(args.positional[0], error);
    if (error || !std::filesystem::is_directory(load.working_dir, error))
      return fail(Code::kNotFound,
                  args.positional[0] + " is not a directory; to name a Compose file, use --file");
  }
  load.files = args.get_list("file");
  load.env_files = args.get_list("env-file");
  load.profiles = args.get_list("profile");
  load.name = args.get("project-name");
  for (const std::string& text : args.get_list("env")) {
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    if (name.empty() || (equals == text.npos && !load.environment.contains(name)))
      return fail(Code::kInvalid, "--env " + name + ": the variable is not set");
    project.set_variables[name] = equals == text.npos ? load.environment.at(name) : text.substr(equals + 1);
    load.environment[name] = project.set_variables[name];
  }
  return project;
}

Result<int> run_deploy(Session& session) {
  TRYV(check_repository_flags(session.args));
  TRY(const deploy::ProjectOptions project, read_project_options(session.args));
  TRY(compose::DeployOptions options, stack_wait_options(session.args));
  options.atomic = compose::Atomic::kAwaited;
  if (std::ranges::count(project.load.files, "-") > 0)
    return fail(Code::kInvalid,
                "a project is read in its directory, so it needs a file in place of standard input");
  if (names_repository(session.args)) return git::deploy_from_git(session, project, options);
  TRY(const compose::ProjectLocation location,
      compose::locate_project(project.load, compose::read_project_file));

  compose::Context ctx{session.client, session.config, session.bin_dir, session.connection};
  if (!options.shows_progress) ctx.progress = compose::ProgressMode::kQuiet;
  return compose::run_interruptibly(location.name, options, [&](const compose::DeployOptions& interruptible) {
    return deploy::deploy_project(ctx, location, project, interruptible);
  });
}

}  // namespace

CommandTable deploy_commands() {
  static const Command kAll[] = {{"deploy",
                                  "",
                                  "[DIRECTORY|URL]",
                                  "Deploy a Compose project, and undo the deployment if it fails",
                                  {kProjectDeploy, kRepositoryDeploy},
                                  run_deploy}};
  return kAll;
}

}  // namespace panal::cli
