#include "cli/deploy/local_copy.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "client/process.h"
#include "project/machine/local_disk.h"
#include "project/plan/files.h"

namespace panal::deploy {

namespace fs = std::filesystem;
using project::local_disk;

static int64_t read_modification_time(const std::string& path) {
  return local_disk().target_status(path).modified.time_since_epoch() / 1s;
}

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

void describe_checkout(project::Source& source, const HomeRelease& deployed) {
  const std::string root = local_disk().find_repository(source.directory);
  if (root.empty()) return;
  const std::vector<std::string> head = split(
      trim(run_git(root, {"rev-parse", "--is-shallow-repository", "HEAD"}, /*is_quiet=*/true).value_or("")),
      '\n');
  if (head.size() != 2) return;
  source.commit = head[1];
  const std::string current =
      decode_json<project::ReleaseOrigin>(deployed.origin).value_or(project::ReleaseOrigin()).commit;
  // A shallow clone, as in a pipeline, does not know its ancestors.
  source.lacks_current_commit =
      head[0] == "false" && !current.empty() && current != source.commit &&
      !run_git(root, {"merge-base", "--is-ancestor", "--end-of-options", current, "HEAD"}, /*is_quiet=*/true);
}

Result<> LocalCopy::add_file(const std::string& path) {
  if (tree_.versions.size() >= project::kMaxSentFiles)
    return fail(Code::kTooLarge, fmt::format("{} has more than {} files{}", root_, project::kMaxSentFiles,
                                             tree_.is_git ? "" : ": track the project's own with Git"));
  const project::FileStatus status = local_disk().status(root_ + "/" + path);
  // Git lists a directory only for a submodule that is not initialized, whose files would seem to be removed.
  const std::string version =
      status.is_directory() ? project::kOpaqueVersion : local_disk().read_version(root_ + "/" + path);
  if (version.empty() || path != to_utf8(path)) return {};
  tree_.versions[path] = version;
  if (status.is_private()) tree_.private_files.push_back(path);
  if (status.size > compose::kMaxSmallFileBytes) tree_.large_files.push_back(path);
  if (project::is_link(version)) TRYV(add_contents({path}, SIZE_MAX));
  return {};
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

  TRY(const std::string others,
      run_git(root_, {"ls-files", "-z", "--others", "--directory", "--no-empty-directory"}));
  for (const std::string& path : split(others, '\0')) {
    if (path.empty() || tree_.untracked.size() >= project::kMaxSentFiles) break;
    // A large directory stands for its files.
    const auto files = project::list_small_files(local_disk(), root_ + "/" + clean_path(path));
    if (files.empty()) tree_.untracked.push_back(to_utf8(clean_path(path)));
    for (const std::string& file : files) tree_.untracked.push_back(to_utf8(file.substr(root_.size() + 1)));
  }

  tree_.is_git = true;
  tree_.repository = name_repository(root_);
  tree_.subdirectory = clean_path(location.dir.substr(root_.size()));
  // A repository without a commit has neither of these.
  const std::string committed = run_git(root_, {"log", "-1", "--format=%ct"}, /*is_quiet=*/true).value_or("");
  const std::string edited =
      run_git(root_, {"diff", "-z", "--name-only", "HEAD"}, /*is_quiet=*/true).value_or(listed);
  tree_.origin.time = parse_int(trim(committed)).value_or(0);
  for (const std::string& path : split(edited, '\0'))
    if (!path.empty())
      tree_.origin.time = std::max(tree_.origin.time, read_modification_time(root_ + "/" + path));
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
    tree_.origin.time = std::max(tree_.origin.time, read_modification_time(path));
  return {};
}

// The node is sure to ask for these.
Result<> LocalCopy::add_compose_files(const compose::ProjectLocation& location) {
  for (const std::string& file : location.files)
    if (const std::string path = fs::path(file).lexically_relative(root_); tree_.versions.contains(path))
      TRYV(add_contents({path}, SIZE_MAX));
  return {};
}

Result<LocalCopy> LocalCopy::read(const compose::ProjectLocation& location, const Checkout& checkout) {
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

  project::Tree& tree = copy.tree_;
  tree.is_git = true;
  tree.private_files.clear();  // A commit has no such modes. They come from the umask.
  tree.repository = fs::path(checkout.root).filename();
  tree.subdirectory = clean_path(location.dir.substr(std::min(location.dir.size(), checkout.root.size())));
  tree.origin = {.copy = checkout.url, .time = checkout.time};
  TRYV(copy.add_compose_files(location));
  return copy;
}

Result<LocalCopy> LocalCopy::read(const compose::ProjectLocation& location) {
  LocalCopy copy;
  const std::string repository = local_disk().find_repository(location.dir);
  copy.root_ = repository.empty() ? location.dir : repository;
  copy.tree_.origin.copy = project::read_host_name() + ":" + location.dir;
  TRYV(repository.empty() ? copy.list_all_files(location) : copy.list_tracked_files(location));
  TRYV(copy.add_compose_files(location));
  return copy;
}

Result<std::vector<std::string>> LocalCopy::add_contents(const std::vector<std::string>& paths,
                                                         size_t max_inline_bytes) {
  std::map<std::string, std::string> remaining;  // by digest
  size_t bytes = 0;
  for (const std::string& path : paths) {
    const auto listed = tree_.versions.find(path);
    if (listed == tree_.versions.end() || listed->second == project::kOpaqueVersion)
      return fail(Code::kInvalid,
                  "cannot send " + path + ": it must be a readable file of the project, of at most 64 MiB");
    const std::string digest = project::digest_of(listed->second);
    if (tree_.contents.contains(digest) || !remaining.emplace(digest, path).second) continue;
    const size_t size = local_disk().status(root_ + "/" + path).size;
    bytes += size;
    if (counted_.insert(digest).second) sent_bytes_ += size;
    if (sent_bytes_ > project::kMaxSentBytes)
      return fail(Code::kTooLarge,
                  fmt::format("the files that the project mounts and builds from exceed {} MiB, at {}",
                              project::kMaxSentBytes >> 20, path));
  }
  std::vector<std::string> large;
  const bool fit = inline_bytes_ + bytes <= max_inline_bytes;
  inline_bytes_ += fit ? bytes : 0;
  for (const auto& [digest, path] : remaining) {
    if (!fit) {
      large.push_back(path);
      continue;
    }
    const std::string target = local_disk().read_link(root_ + "/" + path);
    TRY(const std::string content,
        target.empty() ? local_disk().read_text(root_ + "/" + path, project::kMaxFileBytes) : target);
    tree_.contents[digest] = base64_encode(content);
  }
  return large;
}

// The home rejects a file that has changed meanwhile by its digest.
Result<> LocalCopy::write_contents(const std::vector<std::string>& paths, int fd) const {
  for (const std::string& path : paths) {
    const std::string file = root_ + "/" + path;
    TRYV(write_all(fd, fmt::format("{} {}\n", project::digest_of(tree_.versions.at(path)),
                                   local_disk().status(file).size)));
    TRYV(local_disk().content_of(file)([fd](std::string_view chunk) { return write_all(fd, chunk); }));
  }
  return {};
}

std::vector<std::string> LocalCopy::list_untracked_changes(const std::string& directory,
                                                           const project::Release& release) const {
  std::vector<std::string> warnings;
  for (const auto& [path, content] : release.inputs.contents) {
    const std::string own =
        clean_absolute_path(directory / fs::path(path).lexically_relative(release.directory));
    if (!tree_.is_git || !is_within(own, root_) ||
        tree_.versions.contains(clean_path(own.substr(root_.size()))))
      continue;
    if (const Result<std::string> text = local_disk().read_text(own); text && base64_encode(*text) != content)
      warnings.push_back(own + " is not sent, because Git does not track it. It differs from " + path +
                         " on the node, which applies");
  }
  return warnings;
}

}  // namespace panal::deploy
