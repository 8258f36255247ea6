#include "sys/process/git_cli.h"

#include "base/fd.h"
#include "base/text.h"
#include "sys/process/spawn.h"

namespace panal {

// The header is in a file so that no command line shows it, and it is sent to this repository only.
static Result<std::string> write_credentials(const RepositoryWish& wish) {
  if (wish.authorization.empty()) return "/dev/null";
  const auto quoted = [](const std::string& text) {
    std::string out = "\"";
    for (const char c : text) {
      if (c == '"' || c == '\\') out += '\\';
      out += c;
    }
    return out + "\"";
  };
  if ((wish.url + wish.authorization).find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos)
    return fail(Code::kInvalid,
                "the URL or the authorization header of a Git repository contains a line break");
  const std::string file = wish.private_dir + "/config";
  TRYV(write_file(file, "[http " + quoted(wish.url) +
                            "]\nextraheader = " + quoted("Authorization: " + wish.authorization) + "\n"));
  return file;
}

static Result<std::vector<std::string>> git_environment(const RepositoryWish& wish) {
  TRY(const std::string config, write_credentials(wish));
  std::vector<std::string> out = {"GIT_TERMINAL_PROMPT=0", "GIT_CONFIG_NOSYSTEM=1",
                                  "GIT_CONFIG_GLOBAL=" + config};
  std::string ssh = "GIT_SSH_COMMAND=ssh -oBatchMode=yes";
  if (!wish.ssh_agent.empty()) {
    // Like BuildKit, a build with the client's agent accepts a host that is not known yet. It remembers none.
    ssh +=
        " -oStrictHostKeyChecking=accept-new \"-oUserKnownHostsFile='$PANAL_KNOWN_HOSTS' "
        "~/.ssh/known_hosts\"";
    out.push_back("PANAL_KNOWN_HOSTS=" + wish.private_dir + "/known_hosts");
    out.push_back("SSH_AUTH_SOCK=" + wish.ssh_agent);
  }
  out.push_back(std::move(ssh));
  return out;
}

static Task<Result<std::string>> git(AsioLoop& loop, std::vector<std::string> environment, std::string dir,
                                     std::vector<std::string> words) {
  std::vector<std::string> argv = {"git",
                                   "-C",
                                   dir,
                                   "-c",
                                   "protocol.file.allow=never",
                                   "-c",
                                   "protocol.ext.allow=never",
                                   "-c",
                                   "core.hooksPath=/dev/null",
                                   "-c",
                                   "safe.directory=*",
                                   "-c",
                                   "advice.detachedHead=false"};
  argv.insert(argv.begin(), environment.begin(), environment.end());
  argv.insert(argv.begin(), "env");
  argv.insert(argv.end(), words.begin(), words.end());
  CO_TRY(const Output done, co_await run_program(loop, std::move(argv), {}, 600s));
  if (done.status == 127)
    co_return fail(
        Code::kInvalid,
        "building from a Git repository requires git on the daemon's host: install it and try again");
  if (done.status != 0)
    co_return fail(Code::kInvalid, "git " + words[0] + ": " + std::string(trim(done.err)).substr(0, 1000));
  co_return std::string(trim(done.out));
}

Task<Result<>> GitProgram::check_out(RepositoryWish wish) {
  const std::string ref = wish.ref.empty() ? "HEAD" : wish.ref;
  if (ref.starts_with('-') || wish.url.starts_with('-'))
    co_return fail(Code::kInvalid, "invalid git reference: " + wish.ref.substr(0, 128));
  CO_TRY(const auto environment, git_environment(wish));
  const auto run = [this, &wish, &environment](std::vector<std::string> words) {
    return git(loop_, environment, wish.dir, std::move(words));
  };
  CO_TRYV(co_await run({"init", "-q"}));
  auto fetched = co_await run({"fetch", "-q", "--depth", "1", "--no-tags", wish.url, ref});
  std::string what = "FETCH_HEAD";
  if (!fetched && wish.ref.empty()) {  // a plain web server knows no shallow clones
    if (co_await run({"fetch", "-q", "--no-tags", wish.url, ref})) fetched = "";
  } else if (!fetched) {  // a commit that the server gives only with its history
    if (!co_await run({"fetch", "-q", "--no-tags", "--update-head-ok", wish.url, "+refs/heads/*:refs/heads/*",
                       "+refs/tags/*:refs/tags/*"}))
      co_return fail(fetched.error());
    if (!co_await run({"rev-parse", "-q", "--verify", ref + "^{commit}"}))
      co_return fail(Code::kInvalid, "repository does not contain ref " + ref.substr(0, 128));
    what = ref;
    fetched = "";
  }
  CO_TRYV(fetched);
  CO_TRYV(co_await run({"checkout", "-q", "--force", what}));
  if (!wish.commit.empty()) {
    CO_TRY(const std::string commit, co_await run({"rev-parse", "HEAD"}));
    if (!commit.starts_with(wish.commit))
      co_return fail(Code::kInvalid, "expected checksum to match " + wish.commit + ", got " + commit);
  }
  if (wish.submodules && exists(wish.dir + "/.gitmodules")) {
    CO_TRYV(co_await run({"remote", "add", "origin", wish.url}));
    CO_TRYV(co_await run({"submodule", "update", "-q", "--init", "--recursive", "--depth", "1"}));
  }
  const std::string kept = wish.dir + "/.git";
  if (wish.keep_git_dir) co_return Result<>{};
  const auto remove = [kept] { return remove_tree(kept); };
  co_return co_await blocking(loop_, remove, Lane::kLong);
}

}  // namespace panal
