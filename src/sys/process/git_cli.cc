#include "sys/process/git_cli.h"

#include "base/fd.h"
#include "base/text.h"
#include "sys/process/spawn.h"

namespace panal {

// Writes the Authorization header to a file for use as git's global configuration, and returns its path, or
// /dev/null without credentials. A file keeps the header off the command line, and git sends it to this
// repository only.
static Result<std::string> write_credentials(const GitCheckoutOptions& options) {
  if (options.authorization.empty()) return "/dev/null";
  const auto quoted = [](const std::string& text) {
    std::string out = "\"";
    for (const char c : text) {
      if (c == '"' || c == '\\') out += '\\';
      out += c;
    }
    return out + "\"";
  };
  if ((options.url + options.authorization).find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos)
    return fail(Code::kInvalid,
                "the URL or the authorization header of a Git repository contains a line break");
  std::string file = options.private_dir + "/config";
  TRYV(write_file(file, "[http " + quoted(options.url) +
                            "]\nextraheader = " + quoted("Authorization: " + options.authorization) + "\n"));
  return file;
}

// Returns the variables that disable git's prompts and the host's configuration, and pass the credentials.
static Result<std::vector<std::string>> git_environment(const GitCheckoutOptions& options) {
  TRY(const std::string config, write_credentials(options));
  std::vector<std::string> out = {"GIT_TERMINAL_PROMPT=0", "GIT_CONFIG_NOSYSTEM=1",
                                  "GIT_CONFIG_GLOBAL=" + config};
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

static constexpr Duration kGitTimeout = 10min;
static constexpr const char* kGitSettings[] = {
    // A repository and its submodules must not read the host's files or run commands.
    "protocol.file.allow=never",
    "protocol.ext.allow=never",
    "core.hooksPath=/dev/null",
    // The daemon has just created the repository, so git need not check who owns the directory.
    "safe.directory=*",
    // This advice would clutter the error messages, which quote git's stderr.
    "advice.detachedHead=false",
};

// Runs git in `dir` and returns its trimmed output.
static Task<Result<std::string>> run_git(AsioLoop& loop, std::vector<std::string> environment,
                                         std::string dir, std::vector<std::string> args) {
  std::vector<std::string> argv = {"env"};
  argv.insert(argv.end(), environment.begin(), environment.end());
  argv.insert(argv.end(), {"git", "-C", dir});
  for (const char* setting : kGitSettings) argv.insert(argv.end(), {"-c", setting});
  argv.insert(argv.end(), args.begin(), args.end());
  CO_TRY(const ProgramOutput output, co_await run_program(loop, std::move(argv), /*input=*/{}, kGitTimeout));
  // env exits with 127 if it cannot find git.
  if (output.status == 127)
    co_return fail(
        Code::kInvalid,
        "building from a Git repository requires git on the daemon's host: install it and try again");
  if (output.status != 0)
    co_return fail(Code::kInvalid, "git " + args[0] + ": " + std::string(trim(output.err)).substr(0, 1000));
  co_return std::string(trim(output.out));
}

Task<Result<>> GitCli::checkout(GitCheckoutOptions options) {
  const std::string ref = options.ref.empty() ? "HEAD" : options.ref;
  // git would parse such a value as an option.
  if (ref.starts_with('-') || options.url.starts_with('-'))
    co_return fail(Code::kInvalid, "invalid git reference: " + options.ref.substr(0, 128));
  CO_TRY(const auto environment, git_environment(options));
  const auto run = [this, &options, &environment](std::vector<std::string> args) {
    return run_git(loop_, environment, options.dir, std::move(args));
  };
  CO_TRYV(co_await run({"init", "-q"}));
  auto fetched = co_await run({"fetch", "-q", "--depth", "1", "--no-tags", options.url, ref});
  // If the shallow fetch fails, a full one is tried. Assigning "" to `fetched` marks it as successful.
  std::string revision = "FETCH_HEAD";
  if (!fetched && options.ref.empty()) {  // The dumb HTTP protocol has no shallow clones.
    if (co_await run({"fetch", "-q", "--no-tags", options.url, ref})) fetched = "";
  } else if (!fetched) {  // Some servers do not serve a commit by its ID.
    if (!co_await run({"fetch", "-q", "--no-tags", "--update-head-ok", options.url,
                       "+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*"}))
      co_return fail(fetched.error());
    if (!co_await run({"rev-parse", "-q", "--verify", ref + "^{commit}"}))
      co_return fail(Code::kInvalid, "repository does not contain ref " + ref.substr(0, 128));
    revision = ref;
    fetched = "";
  }
  CO_TRYV(fetched);
  CO_TRYV(co_await run({"checkout", "-q", "--force", revision}));
  if (!options.commit.empty()) {
    CO_TRY(const std::string commit, co_await run({"rev-parse", "HEAD"}));
    if (!commit.starts_with(options.commit))
      co_return fail(Code::kInvalid, "expected checksum to match " + options.commit + ", got " + commit);
  }
  if (options.submodules && exists(options.dir + "/.gitmodules")) {
    // git resolves relative submodule URLs against the remote "origin".
    CO_TRYV(co_await run({"remote", "add", "origin", options.url}));
    CO_TRYV(co_await run({"submodule", "update", "-q", "--init", "--recursive", "--depth", "1"}));
  }
  const std::string git_dir = options.dir + "/.git";
  if (options.keep_git_dir) co_return Result<>{};
  const auto remove = [git_dir] { return remove_tree(git_dir); };
  co_return co_await blocking(loop_, remove, Lane::kLong);
}

}  // namespace panal
