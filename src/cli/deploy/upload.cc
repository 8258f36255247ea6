#include "cli/deploy/upload.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "cli/home/disk_files.h"
#include "client/process.h"

namespace panal::deploy {

namespace fs = std::filesystem;

// With `is_quiet`, Git's own message is not shown.
static Result<std::string> run_git(const std::string& root, std::vector<std::string> arguments,
                                   bool is_quiet = false) {
  arguments.insert(arguments.begin(), {"git", "-C", root});
  const auto run = client::capture_output(
      {.argv = arguments, .stderr_fd = is_quiet ? client::kNullStream : client::kInheritStream});
  if (!run && run.error().code == Code::kNotFound)
    return fail(Code::kNotFound, "the project is in a Git repository, so sending it needs the program git");
  if (run && run->exit.code != 0) return fail(Code::kInternal, "git cannot read the repository " + root);
  TRYV(run);
  return run->output;
}

// Clones of a repository may be in directories with any name.
static std::string name_repository(const std::string& root) {
  std::string url(trim(run_git(root, {"config", "remote.origin.url"}, /*is_quiet=*/true).value_or(root)));
  while (url.ends_with('/')) url.pop_back();
  if (url.ends_with(".git")) url.resize(url.size() - 4);
  return url.substr(url.find_last_of("/:") + 1);
}

void describe_checkout(home::PrepareRequest& request) {
  const std::string root = home::find_repository_root(request.directory);
  if (root.empty()) return;
  const std::vector<std::string> head = split(
      trim(run_git(root, {"rev-parse", "--is-shallow-repository", "HEAD"}, /*is_quiet=*/true).value_or("")),
      '\n');
  if (head.size() != 2) return;
  request.commit = head[1];
  const std::string current =
      decode_json<compose::ReleaseOrigin>(request.current.origin).value_or(compose::ReleaseOrigin()).commit;
  // A shallow clone, as in a pipeline, does not know its ancestors.
  request.lacks_current_commit =
      head[0] == "false" && !current.empty() && current != request.commit &&
      !run_git(root, {"merge-base", "--is-ancestor", "--end-of-options", current, "HEAD"}, /*is_quiet=*/true);
}

Result<> LocalCopy::add_file(const std::string& path) {
  if (upload_.versions.size() >= home::kMaxSentFiles)
    return fail(Code::kTooLarge, fmt::format("{} has more than {} files{}", root_, home::kMaxSentFiles,
                                             upload_.is_git ? "" : ": track the project's own with Git"));
  home::DiskFile file = home::read_disk_file(root_ + "/" + path);
  // Git lists a directory only for a submodule that is not initialized, whose files would seem to be removed.
  if (std::error_code error; file.version.empty() && fs::is_directory(root_ + "/" + path, error))
    file.version = compose::kOpaqueVersion;
  if (file.version.empty() || path != to_utf8(path)) return {};
  upload_.versions[path] = file.version;
  if (home::read_private_access(root_ + "/" + path)) upload_.private_files.push_back(path);
  const bool is_link = compose::kind_of(file.version) == compose::FileKind::kLink;
  return is_link ? add_contents({path}) : Result<>{};
}

Result<> LocalCopy::list_tracked_files(const compose::ProjectLocation& location) {
  TRY(const std::string listed, run_git(root_, {"ls-files", "-z", "--recurse-submodules"}));
  const std::vector<std::string> paths = split(listed, '\0');
  const std::string main_file =
      clean_path(fs::path(location.files.front()).lexically_relative(root_).string());
  if (std::ranges::count(paths, main_file) == 0)
    return fail(Code::kInvalid, "only files that Git tracks are sent to the node: run \"git add " +
                                    location.files.front() + "\", and add the files that it mounts");
  for (const std::string& path : paths)
    if (!path.empty()) TRYV(add_file(path));

  upload_.is_git = true;
  upload_.repository = name_repository(root_);
  upload_.subdirectory = clean_path(location.dir.substr(root_.size()));
  // A repository without a commit has neither of these.
  const std::string committed = run_git(root_, {"log", "-1", "--format=%ct"}, /*is_quiet=*/true).value_or("");
  const std::string edited =
      run_git(root_, {"diff", "-z", "--name-only", "HEAD"}, /*is_quiet=*/true).value_or(listed);
  upload_.origin.time = parse_int(trim(committed)).value_or(0);
  for (const std::string& path : split(edited, '\0'))
    if (!path.empty())
      upload_.origin.time = std::max(upload_.origin.time, home::read_modification_time(root_ + "/" + path));
  return {};
}

Result<> LocalCopy::list_all_files(const compose::ProjectLocation& location) {
  std::error_code error;
  for (auto entry = fs::recursive_directory_iterator(root_, error); !error && entry != fs::end(entry);
       entry.increment(error)) {
    const bool is_directory = entry->is_directory(error) && !entry->is_symlink(error);
    const bool is_readable = ::access(entry->path().c_str(), R_OK | X_OK) == 0;
    if (is_directory && !is_readable) entry.disable_recursion_pending();
    if (is_directory ? !is_readable : !entry->is_socket(error))
      TRYV(add_file(entry->path().string().substr(root_.size() + 1)));
    error.clear();
  }
  if (error) return fail(sys_error(error.value(), "read", root_));
  for (const std::string& path : location.files)
    upload_.origin.time = std::max(upload_.origin.time, home::read_modification_time(path));
  return {};
}

// The node is sure to ask for these.
Result<> LocalCopy::add_compose_files(const compose::ProjectLocation& location) {
  for (const std::string& file : location.files)
    if (const std::string path = fs::path(file).lexically_relative(root_); upload_.versions.contains(path))
      TRYV(add_contents({path}));
  return {};
}

Result<LocalCopy> LocalCopy::read(const compose::ProjectLocation& location, const Checkout& checkout,
                                  const HomeRelease& current) {
  LocalCopy copy;
  copy.root_ = checkout.root;
  std::error_code error;
  // An empty directory is a submodule that was left out.
  for (auto entry = fs::recursive_directory_iterator(copy.root_, error); !error && entry != fs::end(entry);
       entry.increment(error))
    if (entry->path().filename() != ".git" &&
        (!fs::is_directory(entry->symlink_status(error)) || fs::is_empty(entry->path(), error)))
      TRYV(copy.add_file(entry->path().string().substr(copy.root_.size() + 1)));
  if (error) return fail(sys_error(error.value(), "read", copy.root_));

  home::Upload& upload = copy.upload_;
  upload.is_git = true;
  upload.private_files.clear();  // A commit has no such modes. They come from the umask.
  upload.repository = fs::path(checkout.root).filename();
  upload.subdirectory = clean_path(location.dir.substr(std::min(location.dir.size(), checkout.root.size())));
  // The repository's head is never an outdated copy, not even after a force push.
  const auto deployed =
      decode_json<compose::ReleaseOrigin>(current.origin).value_or(compose::ReleaseOrigin());
  upload.origin = {.copy = checkout.url, .time = std::max(checkout.time, deployed.time)};
  TRYV(copy.add_compose_files(location));
  return copy;
}

Result<LocalCopy> LocalCopy::read(const compose::ProjectLocation& location) {
  LocalCopy copy;
  const std::string repository = home::find_repository_root(location.dir);
  copy.root_ = repository.empty() ? location.dir : repository;
  copy.upload_.origin.copy = home::read_host_name() + ":" + location.dir;
  TRYV(repository.empty() ? copy.list_all_files(location) : copy.list_tracked_files(location));
  TRYV(copy.add_compose_files(location));
  return copy;
}

Result<> LocalCopy::add_contents(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    const auto listed = upload_.versions.find(path);
    if (listed == upload_.versions.end())
      return fail(Code::kInvalid, "the node asks for a file that is not the project's: " + path);
    if (upload_.contents.contains(compose::digest_of(listed->second))) continue;
    const home::DiskFile file = home::read_disk_file(root_ + "/" + path);
    content_bytes_ += file.content.size();
    if (content_bytes_ > home::kMaxSentBytes)
      return fail(Code::kTooLarge,
                  fmt::format("the files that the project mounts and builds from exceed {} MiB, at {}",
                              home::kMaxSentBytes >> 20, path));
    upload_.contents[compose::digest_of(listed->second)] = base64_encode(file.content);
  }
  return {};
}

}  // namespace panal::deploy
