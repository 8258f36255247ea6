#include "cli/git/fetch.h"

#include <fmt/core.h>
#include <sys/mman.h>

#include <algorithm>
#include <filesystem>

#include "base/fd.h"
#include "cli/home/disk_files.h"
#include "cli/home/messages.h"
#include "client/process.h"

namespace panal::git {

namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxGitErrorBytes = 600, kFileVersionLength = 17;

bool is_commit_id(const std::string& text) {
  return (text.size() == 40 || text.size() == 64) && text.find_first_not_of("0123456789abcdef") == text.npos;
}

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
                            home::read_host_name(), program == "git" ? "git" : "openssh-client"));
  TRYV(run);
  if (run->exit.code == 0) return run->output;
  ::lseek(errors.get(), 0, SEEK_SET);
  const std::string message = summarize_git_error(read_all(errors.get()).value_or(""));
  return fail(Code::kInvalid,
              message.empty() ? fmt::format("{} has exited with code {}", program, run->exit.code) : message);
}

class RepositoryFetcher {
 public:
  explicit RepositoryFetcher(const GitFetchRequest& request)
      : request_(request), repository_(request.repository), out_{.login = request.login} {}

  GitFetchResponse run() && {
    if (const Result<> fetched = fetch(); !fetched) out_.error = fetched.error().message;
    if (request_.is_setup && repository_.uses_ssh())
      out_.login.known_hosts = read_file(request_.private_dir + "/known_hosts").value_or("");
    if (!request_.is_setup) out_.login = {};
    return std::move(out_);
  }

 private:
  Result<> fetch() {
    add_token();
    if (!request_.private_dir.empty()) TRYV(isolate());
    TRY(const std::string ref, look_up());
    if (request_.directory.empty()) return {};
    TRYV(check_out(ref));
    return read_tree();
  }

  // Only the repository's own server gets the token, and no argument has it.
  void add_token() {
    const std::string &token = request_.login.token, &url = repository_.url;
    if (token.empty()) return;
    const size_t colon = token.find(':');
    environment_.push_back("PANAL_GIT_USER=" +
                           (colon == token.npos ? "x-access-token" : token.substr(0, colon)));
    environment_.push_back("PANAL_GIT_TOKEN=" + token.substr(colon + 1));
    settings_.emplace_back("credential.helper=");
    settings_.push_back("credential." + url.substr(0, url.find('/', url.find("://") + 3)) +
                        R"(.helper=!f() { printf 'username=%s\npassword=%s\n' "$PANAL_GIT_USER" )"
                        R"("$PANAL_GIT_TOKEN"; }; f)");
  }

  // Any manager may become the leader, so the settings and keys of this machine's users must not matter.
  Result<> isolate() {
    const std::string& directory = request_.private_dir;
    environment_.insert(
        environment_.end(),
        {"HOME=" + directory, "GIT_CONFIG_GLOBAL=/dev/null", "GIT_TERMINAL_PROMPT=0", "LC_ALL=C",
         "GIT_SSH_COMMAND=ssh -F /dev/null -oBatchMode=yes -oIdentitiesOnly=yes -oIdentityAgent=none "
         R"(-i "$HOME/key" "-oUserKnownHostsFile='$HOME/known_hosts'" -oGlobalKnownHostsFile=/dev/null )"
         "-oUpdateHostKeys=no -oCheckHostIP=no -oStrictHostKeyChecking=" +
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

  Result<std::string> git(std::vector<std::string> arguments) const {
    std::vector<std::string> argv = {"git"};
    for (const std::string& setting : settings_) argv.insert(argv.end(), {"-c", setting});
    std::ranges::move(arguments, std::back_inserter(argv));
    return run_tool(std::move(argv), environment_);
  }
  Result<std::string> git_in_checkout(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"-C", request_.directory});
    return git(std::move(arguments));
  }

  // Returns the full name of the ref. As in `git clone --branch`, a branch wins over a tag.
  Result<std::string> look_up() {
    const std::string& ref = repository_.ref;
    if (is_commit_id(ref)) return out_.commit = ref;
    std::vector<std::string> names = {ref.empty() ? "HEAD" : ref};
    if (names[0] != "HEAD" && !ref.starts_with("refs/")) names = {"refs/heads/" + ref, "refs/tags/" + ref};
    Result<std::string> listed =
        git({"ls-remote", "--", repository_.url, names.front(), names.back() + "^{}", names.back()});
    if (!listed && listed.error().code == Code::kInvalid && repository_.url.starts_with("http") &&
        request_.is_setup && request_.login.token.empty())
      listed.error().message += "; a private repository needs --token-file";
    TRYV(listed);

    std::map<std::string, std::string> commits;
    for (const std::string& line : split(*listed, '\n'))
      if (const size_t tab = line.find('\t'); tab != line.npos && is_commit_id(line.substr(0, tab)))
        commits[line.substr(tab + 1)] = line.substr(0, tab);
    for (const std::string& name : names) {
      if (!commits.contains(name)) continue;
      out_.commit = commits.contains(name + "^{}") ? commits[name + "^{}"] : commits[name];
      return name;
    }
    return fail(Code::kNotFound, ref.empty() ? "the repository is empty, or has no default branch"
                                             : "the repository has no branch or tag " + ref +
                                                   ", and a commit needs its full ID");
  }

  // A small pack can expand to any size.
  Result<> check_size() const {
    TRY(const std::string listed, git_in_checkout({"ls-tree", "-r", "--format=%(objectsize)", "FETCH_HEAD"}));
    uint64_t total_bytes = 0;
    for (const std::string& size : split(listed, '\n')) total_bytes += parse_int(size).value_or(0);
    return check_limits(std::ranges::count(listed, '\n'), total_bytes);
  }

  static Result<> check_limits(size_t file_count, uint64_t total_bytes) {
    if (file_count <= home::kMaxSentFiles && total_bytes <= kMaxCheckoutBytes) return {};
    return fail(Code::kTooLarge, fmt::format("the commit has more than {} files or {} GiB",
                                             home::kMaxSentFiles, kMaxCheckoutBytes >> 30));
  }

  Result<> check_out(const std::string& ref) {
    TRYV(git({"init", "-q", "--template=", out_.commit.size() == 64 ? "--object-format=sha256" : "-q", "--",
              request_.directory}));
    TRYV(git_in_checkout({"remote", "add", "--", "origin", repository_.url}));
    // The dumb HTTP protocol has no shallow clones.
    if (const auto shallow = git_in_checkout({"fetch", "-q", "--no-tags", "--depth=1", "origin", ref});
        !shallow && !git_in_checkout({"fetch", "-q", "--no-tags", "origin", ref}))
      return fail(shallow.error());
    TRYV(check_size());
    TRYV(git_in_checkout({"checkout", "-q", "--detach", "FETCH_HEAD"}));
    TRY(const std::string head, git_in_checkout({"log", "-1", "--no-show-signature", "--format=%H %ct"}));
    out_.commit = head.substr(0, head.find(' '));
    out_.time = parse_int(trim(head.substr(out_.commit.size()))).value_or(0);
    if (!repository_.has_submodules || !exists(request_.directory + "/.gitmodules")) return {};
    const auto updated = git_in_checkout({"submodule", "update", "-q", "--init", "--recursive", "--depth=1"});
    if (updated) return {};
    return fail(Code::kInvalid,
                "cannot fetch the submodules, which ?submodules=false after the URL leaves out: " +
                    updated.error().message);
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
        const home::DiskFile file = home::read_disk_file(entry->path());
        out_.tree[path] = entry->is_symlink(error) ? std::string(kGitLinkPrefix) + to_utf8(file.content)
                                                   : file.version.substr(0, kFileVersionLength);
        TRYV(check_limits(out_.tree.size(), total_bytes += file.content.size()));
      }
    }
    if (error) return fail(sys_error(error.value(), "read", root));
    for (const std::string& path : submodule_links) TRYV(remove_tree(path));
    return make_dirs(root + "/.git", 0755);
  }

  const GitFetchRequest& request_;
  const GitRepository& repository_;
  // A repository and its submodules must not read this machine's files or run commands.
  std::vector<std::string> environment_ = {"GIT_ALLOW_PROTOCOL=https:http:ssh:git"};
  std::vector<std::string> settings_ = {"core.hooksPath=/dev/null", "core.autocrlf=false", "gc.auto=0",
                                        "maintenance.auto=false"};
  GitFetchResponse out_;
};

}  // namespace

GitFetchResponse fetch_repository(const GitFetchRequest& request) { return RepositoryFetcher(request).run(); }

}  // namespace panal::git
