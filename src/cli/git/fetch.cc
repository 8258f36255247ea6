#include "cli/git/fetch.h"

#include <fmt/core.h>
#include <sys/mman.h>

#include <algorithm>
#include <filesystem>

#include "base/fd.h"
#include "client/process.h"
#include "project/machine/local_disk.h"
#include "project/model/messages.h"
#include "sys/process/git_commands.h"

namespace panal::git {

namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxGitErrorBytes = 600, kFileVersionLength = 17;

// Git's standard error also has advice for a person at a terminal.
std::string summarize_git_error(const std::string& output) {
  std::vector<std::string> lines;
  for (const std::string& line : split(output, '\n')) {
    std::string text(trim(line));
    if (text.starts_with("Please make sure you have")) break;
    if (text.starts_with("fatal: ")) text.erase(0, 7);
    if (!text.empty() && !text.starts_with("@@") && !text.starts_with("Warning: Permanently added"))
      lines.push_back(std::move(text));
  }
  const std::string text = join(lines, " ");
  return to_utf8(text.size() > kMaxGitErrorBytes ? "..." + text.substr(text.size() - kMaxGitErrorBytes)
                                                 : text);
}

Result<std::string> run_tool(std::vector<std::string> argv, std::vector<std::string> environment = {}) {
  const Fd errors(::memfd_create("errors", MFD_CLOEXEC));
  if (!errors) return fail(sys_error(errno, "memfd_create"));
  const std::string program = argv[0];
  const auto run = client::capture_output(
      {.argv = std::move(argv), .stderr_fd = errors.get(), .extra_environment = std::move(environment)});
  if (!run && run.error().code == Code::kNotFound)
    return fail(Code::kNotFound,
                fmt::format("deploying from Git needs the program {} on {}: install the package {}", program,
                            project::read_host_name(), program == "git" ? "git" : "openssh-client"));
  TRYV(run);
  if (run->exit.code == 0) return run->output;
  ::lseek(errors.get(), 0, SEEK_SET);
  const std::string message = summarize_git_error(read_all(errors.get()).value_or(""));
  return fail(Code::kInvalid,
              message.empty() ? fmt::format("{} has exited with code {}", program, run->exit.code) : message);
}

Task<Result<std::string>> run_git_now(std::string /*command*/, std::vector<std::string> arguments,
                                      std::vector<std::string> environment) {
  arguments.insert(arguments.begin(), "git");
  co_return run_tool(std::move(arguments), std::move(environment));
}

Task<Result<>> remove_tree_now(std::string path) { co_return remove_tree(path); }

class RepositoryFetcher {
 public:
  explicit RepositoryFetcher(const GitFetchRequest& request)
      : request_(request), repository_(request.repository), out_{.login = request.login} {}

  GitFetchResponse run() && {
    Scope scope;
    scope.spawn(record_fetch());  // Its commands block, so it has ended when this returns.
    if (request_.is_setup && repository_.uses_ssh())
      out_.login.known_hosts = read_file(request_.private_dir + "/known_hosts").value_or("");
    if (!request_.is_setup) out_.login = {};
    return std::move(out_);
  }

 private:
  Task<void> record_fetch() {
    if (const Result<> fetched = co_await fetch(); !fetched) out_.error = fetched.error().message;
  }

  Task<Result<>> fetch() {
    add_token();
    if (!request_.private_dir.empty()) CO_TRYV(isolate());
    GitCommands git(options_);
    CO_TRY(const std::string ref, co_await look_up(git));
    if (request_.directory.empty()) co_return Result<>{};
    CO_TRYV(co_await check_out(git, ref));
    co_return read_tree();
  }

  // Only the repository's own server gets the token, and no argument has it.
  void add_token() {
    const std::string &token = request_.login.token, &url = repository_.url;
    if (token.empty()) return;
    const size_t colon = token.find(':');
    const std::string user = colon == token.npos ? "x-access-token" : token.substr(0, colon);
    const std::string password = token.substr(colon + 1);
    const std::string server = url.substr(0, url.find('/', url.find("://") + 3));
    // git asks a helper only after status 401, without which GitHub limits anonymous requests. But git would
    // send a header to any server that it is redirected to, so only the helper serves a repository that has
    // moved.
    options_.preferred_config = {
        git_authorization_header(server, "Basic " + base64_encode(user + ":" + password)),
        {"http." + server + ".followRedirects", "false"}};
    options_.environment.insert(options_.environment.end(),
                                {"PANAL_GIT_USER=" + user, "PANAL_GIT_TOKEN=" + password});
    options_.config = {
        {"credential.helper", ""},
        {"credential." + server + ".helper",
         R"(!f() { printf 'username=%s\npassword=%s\n' "$PANAL_GIT_USER" "$PANAL_GIT_TOKEN"; }; f)"}};
  }

  // Any manager may become the leader, so the settings and keys of this machine's users must not matter.
  Result<> isolate() {
    const std::string& directory = request_.private_dir;
    options_.is_unattended = true;
    options_.replaces_ssh_urls = repository_.url.starts_with("https://");
    options_.environment.insert(
        options_.environment.end(),
        {"PANAL_GIT_DIR=" + directory, "LC_ALL=C",
         "GIT_SSH_COMMAND=ssh -F /dev/null -oBatchMode=yes -oIdentitiesOnly=yes -oIdentityAgent=none "
         R"(-i "$PANAL_GIT_DIR/key" "-oUserKnownHostsFile='$PANAL_GIT_DIR/known_hosts'" )"
         "-oGlobalKnownHostsFile=/dev/null -oUpdateHostKeys=no -oCheckHostIP=no -oStrictHostKeyChecking=" +
             std::string(request_.is_setup ? "accept-new" : "yes")});
    if (!repository_.uses_ssh()) return {};

    GitLogin& login = out_.login;
    TRYV(write_file(directory + "/known_hosts", login.known_hosts));
    if (!login.private_key.empty()) return write_file(directory + "/key", login.private_key);
    TRYV(run_tool({"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "panal", "-f", directory + "/key"}));
    TRY(login.private_key, read_file(directory + "/key"));
    TRY(const std::string public_key, read_file(directory + "/key.pub"));
    login.public_key = trim(public_key);
    return {};
  }

  // Returns the full name of the ref. As in `git clone --branch`, a branch wins over a tag.
  Task<Result<std::string>> look_up(GitCommands& git) {
    const std::string& ref = repository_.ref;
    if (is_git_commit_id(ref)) co_return out_.commit = ref;
    std::vector<std::string> names = {ref.empty() ? "HEAD" : ref};
    if (names[0] != "HEAD" && !ref.starts_with("refs/")) names = {"refs/heads/" + ref, "refs/tags/" + ref};
    Result<std::string> listed;
    if (names[0] == "HEAD" && !request_.private_dir.empty())
      listed = co_await git.list_head(request_.private_dir + "/head");
    else
      listed = co_await git.list_refs(names);
    if (!listed && listed.error().code == Code::kInvalid && repository_.url.starts_with("http") &&
        request_.is_setup && request_.login.token.empty())
      listed.error().message += "; a private repository needs --token-file";
    CO_TRYV(listed);

    std::map<std::string, std::string> commits;
    for (const std::string& line : split(*listed, '\n'))
      if (const size_t tab = line.find('\t'); tab != line.npos && is_git_commit_id(line.substr(0, tab)))
        commits[line.substr(tab + 1)] = line.substr(0, tab);
    for (const std::string& name : names) {
      if (!commits.contains(name)) continue;
      out_.commit = commits.contains(name + "^{}") ? commits[name + "^{}"] : commits[name];
      co_return name;
    }
    co_return fail(Code::kNotFound, ref.empty() ? "the repository is empty, or has no default branch"
                                                : "the repository has no branch or tag " + ref +
                                                      ", and a commit needs its full ID");
  }

  // Each line of `git ls-tree -l` is "MODE TYPE ID SIZE\tPATH", with spaces before the size.
  static Result<> check_size(const std::string& listed) {
    uint64_t total_bytes = 0;
    for (const std::string& line : split(listed, '\n')) {
      const std::string head = line.substr(0, line.find('\t'));
      total_bytes += parse_int(head.substr(head.rfind(' ') + 1)).value_or(0);
    }
    return check_limits(std::ranges::count(listed, '\n'), total_bytes);
  }

  static Result<> check_limits(size_t file_count, uint64_t total_bytes) {
    if (file_count <= project::kMaxSentFiles && total_bytes <= kMaxCheckoutBytes) return {};
    return fail(Code::kTooLarge, fmt::format("the commit has more than {} files or {} GiB",
                                             project::kMaxSentFiles, kMaxCheckoutBytes >> 30));
  }

  Task<Result<>> check_out(GitCommands& git, std::string ref) {
    CO_TRY(out_.commit, co_await git.fetch(std::move(ref), out_.commit));
    // A small pack can expand to any size.
    CO_TRY(const std::string files, co_await git.run({"ls-tree", "-r", "-l", out_.commit}));
    CO_TRYV(check_size(files));
    CO_TRYV(co_await git.run({"checkout", "-q", "--force", out_.commit}));
    CO_TRY(const std::string time, co_await git.run({"log", "-1", "--no-show-signature", "--format=%ct"}));
    out_.time = parse_int(trim(time)).value_or(0);
    if (!repository_.has_submodules) co_return Result<>{};
    const auto updated = co_await git.update_submodules();
    if (updated) co_return Result<>{};
    std::string message = "cannot fetch the submodules, which ?submodules=false after the URL leaves out: " +
                          updated.error().message;
    if (options_.replaces_ssh_urls)
      message +=
          "; if one on another host is private or needs SSH, follow the repository's SSH URL instead, and "
          "add the key that this prints to both repositories";
    co_return fail(Code::kInvalid, std::move(message));
  }

  Result<> read_tree() {
    const std::string& root = request_.directory;
    TRYV(remove_tree(root + "/.git"));
    std::vector<std::string> submodule_links;
    uint64_t total_bytes = 0;
    std::error_code error;
    for (auto entry = fs::recursive_directory_iterator(root, error); !error && entry != fs::end(entry);
         entry.increment(error)) {
      const std::string path = entry->path().string().substr(root.size() + 1);
      if (entry->path().filename() == ".git") {
        submodule_links.push_back(entry->path());
      } else if (path == to_utf8(path) && !fs::is_directory(entry->symlink_status(error))) {
        const project::Disk& disk = project::local_disk();
        out_.tree[path] = entry->is_symlink(error)
                              ? std::string(kGitLinkPrefix) + to_utf8(disk.read_link(entry->path()))
                              : disk.read_version(entry->path()).substr(0, kFileVersionLength);
        TRYV(check_limits(out_.tree.size(), total_bytes += disk.status(entry->path()).size));
      }
    }
    if (error) return fail(sys_error(error.value(), "read", root));
    for (const std::string& path : submodule_links) TRYV(remove_tree(path));
    return make_dirs(root + "/.git", 0755);
  }

  const GitFetchRequest& request_;
  const GitRepository& repository_;
  GitCommands::Options options_{.url = repository_.url,
                                .directory = request_.directory,
                                .environment = {"GIT_TEMPLATE_DIR="},
                                .run = run_git_now,
                                .remove_tree = remove_tree_now};
  GitFetchResponse out_;
};

}  // namespace

GitFetchResponse fetch_repository(const GitFetchRequest& request) { return RepositoryFetcher(request).run(); }

}  // namespace panal::git
