// The git commands that builds and deployments share. They work with git 2.30 and later. The caller starts
// the processes, so the tasks suspend only if its functions do.
#pragma once
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/task.h"

namespace panal {

using GitConfig = std::vector<std::pair<std::string, std::string>>;

bool is_git_commit_id(const std::string& text);

// Makes git send the header with its first request, to the URLs that start with `url`.
GitConfig::value_type git_authorization_header(const std::string& url, const std::string& authorization);

class GitCommands {
 public:
  using Words = std::vector<std::string>;

  struct Options {
    std::string url;
    std::string directory = {};  // of the checkout
    Words environment = {};      // NAME=VALUE
    GitConfig config = {};       // It is passed in the environment, so it may have secrets.
    // A command that contacts a server runs with these first, and without them if that fails.
    GitConfig preferred_config = {};
    // git runs for the daemon: it ignores the user's settings, never prompts, and uses the daemon's proxies.
    bool is_unattended = false;
    // Submodules with an SSH URL are fetched over HTTPS, which `url` uses.
    bool replaces_ssh_urls = false;
    // Runs git with these arguments and additional variables, and returns its output. `command` is for
    // errors.
    std::function<Task<Result<std::string>>(std::string command, Words arguments, Words environment)> run;
    std::function<Task<Result<>>(std::string path)> remove_tree;
  };

  explicit GitCommands(Options options) : options_(std::move(options)) {}

  // Returns the output of `git ls-remote` for these full names, with the commits of annotated tags.
  Task<Result<std::string>> list_refs(Words names);
  // The same for HEAD, for which list_refs() downloads all refs. It creates `directory`, which the caller
  // removes.
  Task<Result<std::string>> list_head(std::string directory);
  // Creates the repository, fetches a ref or a commit, and returns the commit's ID. `commit` is the expected
  // ID if that is known. Its length selects the hash function, which is otherwise SHA-1.
  Task<Result<std::string>> fetch(std::string ref, std::string commit);
  // Checks out the submodules of the commit that is checked out, if it has any.
  Task<Result<>> update_submodules();
  // Runs a command in the checkout, and returns its output.
  Task<Result<std::string>> run(Words arguments, GitConfig config = {});

 private:
  Task<Result<std::string>> run_remote(Words arguments);

  Options options_;
  Words submodule_urls_;
};

}  // namespace panal
