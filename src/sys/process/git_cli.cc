#include "sys/process/git_cli.h"

#include "base/fd.h"
#include "base/text.h"
#include "sys/process/git_commands.h"
#include "sys/process/spawn.h"

namespace panal {

static constexpr Duration kGitTimeout = 10min;

// Returns the variables that disable the system's configuration and the prompts of SSH, and pass the agent.
static std::vector<std::string> git_environment(const GitCheckoutOptions& options) {
  std::vector<std::string> out = {"GIT_CONFIG_NOSYSTEM=1"};
  std::string ssh = "GIT_SSH_COMMAND=ssh -oBatchMode=yes";
  if (!options.ssh_agent.empty()) {
    // Like BuildKit, a build with the client's agent accepts a host that is not known yet. It remembers none.
    ssh +=
        " -oStrictHostKeyChecking=accept-new \"-oUserKnownHostsFile='$PANAL_KNOWN_HOSTS' "
        "~/.ssh/known_hosts\"";
    out.push_back("PANAL_KNOWN_HOSTS=" + options.private_dir + "/known_hosts");
    out.push_back("SSH_AUTH_SOCK=" + options.ssh_agent);
  }
  out.push_back(std::move(ssh));
  return out;
}

static Task<Result<std::string>> run_git(AsioLoop& loop, std::string command,
                                         std::vector<std::string> arguments,
                                         std::vector<std::string> environment) {
  arguments.insert(arguments.begin(), {"env", "git"});
  CO_TRY(ProgramOutput output, co_await run_program(loop, std::move(arguments), /*input=*/{}, kGitTimeout,
                                                    /*net_namespace=*/{}, std::move(environment)));
  // env exits with 127 if it cannot find git.
  if (output.status == 127)
    co_return fail(
        Code::kInvalid,
        "building from a Git repository requires git on the daemon's host: install it and try again");
  if (output.status != 0)
    co_return fail(Code::kInvalid, "git " + command + ": " + std::string(trim(output.err)).substr(0, 1000));
  co_return std::move(output.out);
}

static Task<Result<>> remove_git_directory(AsioLoop& loop, std::string path) {
  const auto remove = [path] { return remove_tree(path); };
  co_return co_await blocking(loop, remove, Lane::kLong);
}

Task<Result<>> GitCli::checkout(GitCheckoutOptions options) {
  const std::string ref = options.ref.empty() ? "HEAD" : options.ref;
  // git would parse such a value as an option.
  if (ref.starts_with('-') || options.url.starts_with('-'))
    co_return fail(Code::kInvalid, "invalid git reference: " + options.ref.substr(0, 128));
  if ((options.url + options.authorization).find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos)
    co_return fail(Code::kInvalid,
                   "the URL or the authorization header of a Git repository contains a line break");
  // The daemon has just created the repository, so git need not check who owns the directory.
  GitConfig config = {{"safe.directory", "*"}};
  if (!options.authorization.empty())
    config.push_back(git_authorization_header(options.url, options.authorization));
  GitCommands git({.url = options.url,
                   .directory = options.dir,
                   .environment = git_environment(options),
                   .config = std::move(config),
                   .is_unattended = true,
                   .run = std::bind_front(run_git, std::ref(loop_)),
                   .remove_tree = std::bind_front(remove_git_directory, std::ref(loop_))});

  CO_TRY(const std::string commit, co_await git.fetch(ref, options.commit));
  if (!commit.starts_with(options.commit))
    co_return fail(Code::kInvalid, "expected checksum to match " + options.commit + ", got " + commit);
  CO_TRYV(co_await git.run({"checkout", "-q", "--force", commit}));
  if (options.submodules) CO_TRYV(co_await git.update_submodules());
  if (options.keep_git_dir) co_return Result<>{};
  co_return co_await remove_git_directory(loop_, options.dir + "/.git");
}

}  // namespace panal
