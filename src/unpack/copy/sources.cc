#include "unpack/copy/sources.h"

#include <fcntl.h>
#include <linux/openat2.h>

#include <cerrno>
#include <optional>
#include <set>

#include "base/in_root.h"
#include "base/path.h"
#include "base/text.h"
#include "dockerfile/ignore.h"
#include "unpack/copy/local_archive.h"
#include "unpack/paths.h"
#include "unpack/size_limits.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

using Components = std::vector<std::string>;

bool has_wildcard(const std::string& text) {
  for (size_t i = 0; i < text.size(); ++i)
    if (text[i] == '\\')
      ++i;
    else if (text[i] == '*' || text[i] == '?' || text[i] == '[')
      return true;
  return false;
}

std::string unescaped(const std::string& pattern) {
  std::string out;
  for (size_t i = 0; i < pattern.size(); ++i)
    out += pattern[i] == '\\' && i + 1 < pattern.size() ? pattern[++i] : pattern[i];
  return out;
}

// Returns true if one of `dirs` is an ancestor of `path`.
bool is_inside_any(const std::string& path, const std::set<std::string>& dirs) {
  for (size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1))
    if (dirs.contains(path.substr(0, slash))) return true;
  return false;
}

class SourceResolver {
 public:
  SourceResolver(const CopyJob& job, const std::vector<Fd>& trees) : job_(job), trees_(trees) {}
  Result<std::vector<ResolvedSource>> resolve();

 private:
  struct Found {
    std::string path;
    mode_t kind;
  };
  struct WalkState {
    const PathPatterns& ignore;
    std::vector<CopyNode>& nodes;
  };
  Result<> read_patterns();
  Result<> resolve_source(const CopyJobSource& source);
  Result<bool> resolve_path(const CopyJobSource& source, const std::string& path);
  Result<> resolve_with_parents(const CopyJobSource& source);
  Result<> collect_with_parents(size_t tree, const std::string& root, const std::string& pattern,
                                std::vector<CopyNode>& nodes);
  Result<std::vector<std::string>> match_wildcards(size_t tree, const std::string& pattern);
  Result<std::optional<Found>> follow(size_t tree, const std::string& path);
  Result<> expand(size_t tree, const std::string& dir, const Components& pattern, size_t at, bool deep,
                  std::set<std::string>& out);
  Result<> walk(const WalkState& state, int dir, const CopyNode& parent, const std::string& relative,
                int depth);
  Result<> walk_from(size_t tree, const CopyNode& parent, const std::string& relative,
                     std::vector<CopyNode>& nodes);
  bool is_ignored(size_t tree, const std::string& path) const {
    return !path.empty() && !ignore_[tree].empty() && ignore_[tree].matches(path);
  }
  std::unexpected<Error> not_found(size_t tree, const std::string& path) const;

  const CopyJob& job_;
  const std::vector<Fd>& trees_;
  std::vector<PathPatterns> ignore_;
  PathPatterns exclude_;
  std::vector<ResolvedSource> resolved_;
  std::set<std::pair<std::string, size_t>> expanded_;
  int64_t file_count_ = 0;
};

std::unexpected<Error> SourceResolver::not_found(size_t tree, const std::string& path) const {
  return fail(Code::kInvalid,
              std::string(job_.trees[tree].is_stage
                              ? ""
                              : "file not found in build context or excluded by .dockerignore: ") +
                  "stat " + path + ": file does not exist");
}

// Returns the file type, such as S_IFREG, without following a symlink. Returns 0 if the path is missing.
Result<mode_t> file_type_at(int root, const std::string& path) {
  struct stat info;
  if (::fstatat(root, path.c_str(), &info, path.empty() ? AT_EMPTY_PATH : AT_SYMLINK_NOFOLLOW) == 0)
    return info.st_mode & S_IFMT;
  if (errno == ENOENT || errno == ENOTDIR) return 0;
  return fail(sys_error(errno, "stat", path));
}

// Resolves the symlinks in a path. Returns nullopt if it is missing or ignored. An ignored directory is still
// returned, because an exception may include some of its content.
Result<std::optional<SourceResolver::Found>> SourceResolver::follow(size_t tree, const std::string& path) {
  bool via_ignored_link = false;
  TRY(const std::string real, follow_links(path, [&](const std::string& at) {
        auto target = read_link_target(trees_[tree].get(), at);
        via_ignored_link |= target && is_ignored(tree, at);
        return target;
      }));
  TRY(const mode_t kind, file_type_at(trees_[tree].get(), real));
  if (kind == 0 || via_ignored_link || (kind != S_IFDIR && is_ignored(tree, real))) return std::nullopt;
  return Found{real, kind};
}

// Collects the paths below `dir` that match the components of `pattern` from `at` on, without following
// symlinks. With `deep`, ** matches any number of directories.
Result<> SourceResolver::expand(size_t tree, const std::string& dir, const Components& pattern, size_t at,
                                bool deep, std::set<std::string>& out) {
  const bool last = at + 1 == pattern.size(), is_double_star = deep && pattern[at] == "**";
  // Several ** can reach the same directory at the same component, which is expanded only once.
  if (deep && !expanded_.emplace(dir, at).second) return {};
  if (++file_count_ > kMaxEntries) return fail(Code::kInvalid, "too many files to copy");
  if (is_double_star && !last) TRYV(expand(tree, dir, pattern, at + 1, deep, out));
  const auto step = [&](const std::string& name) -> Result<> {
    const std::string path = join_relative(dir, name);
    TRY(const mode_t kind, file_type_at(trees_[tree].get(), path));
    if (kind && last) out.insert(path);
    // The search descends only if components are left, and only into a directory that may have included
    // content.
    if (kind != S_IFDIR || last || (is_ignored(tree, path) && !ignore_[tree].may_include_descendant(path)))
      return {};
    return expand(tree, path, pattern, is_double_star ? at : at + 1, deep, out);
  };
  // A component without wildcards or escapes names one entry, so the directory need not be listed.
  if (pattern[at].find_first_of("*?[\\") == std::string::npos) return step(pattern[at]);
  const Fd dir_fd = open_no_follow(trees_[tree].get(), dir, O_RDONLY | O_DIRECTORY);
  if (!dir_fd) return fail(sys_error(errno, "open", dir));
  TRY(const auto names, list_names(dir_fd.get()));
  for (const auto& name : names) {
    auto matched = is_double_star ? Result<bool>(true) : match_component(pattern[at], name);
    if (!matched) return fail(wrap(join(pattern, "/"), matched.error()));
    if (*matched) TRYV(step(name));
  }
  return {};
}

// Returns the paths that match a wildcard pattern. Symlinks are followed only before the first wildcard.
Result<std::vector<std::string>> SourceResolver::match_wildcards(size_t tree, const std::string& pattern) {
  const Components parts = split(pattern, '/');
  const auto first = std::ranges::find_if(parts, has_wildcard);
  TRY(const auto start, follow(tree, join(Components(parts.begin(), first), "/")));
  std::set<std::string> out;
  if (start && start->kind == S_IFDIR)
    TRYV(expand(tree, start->path, Components(first, parts.end()), /*at=*/0, /*deep=*/false, out));
  return std::vector<std::string>(out.begin(), out.end());
}

// Appends the content of the open directory `dir`, whose node is `parent`, recursively. `relative` is its
// path below the source, which is what --exclude matches. An ignored subdirectory is kept if any entry in it
// is included.
Result<> SourceResolver::walk(const WalkState& state, int dir, const CopyNode& parent,
                              const std::string& relative, int depth) {
  if (depth > kMaxDepth) return fail(Code::kInvalid, "directories are nested too deeply to be copied");
  TRY(const auto entries, list_entries(dir));
  for (const auto& [name, is_regular_file] : entries) {
    struct stat info{};
    CopyNode node{join_relative(parent.path, name), join_relative(parent.destination, name)};
    // The directory listing identifies regular files, which saves a stat call for most entries.
    if (is_regular_file) {
      info.st_mode = S_IFREG;
    } else if (::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno == ENOENT) continue;
      return fail(sys_error(errno, "stat", node.path));
    }
    node.kind = info.st_mode & S_IFMT;
    const std::string inside = join_relative(relative, name);
    const bool ignored = !state.ignore.empty() && state.ignore.matches(node.path),
               excluded = !exclude_.empty() && exclude_.matches(inside);
    const bool may_have_included = node.kind == S_IFDIR &&
                                   (!ignored || state.ignore.may_include_descendant(node.path)) &&
                                   (!excluded || exclude_.may_include_descendant(inside));
    if (node.kind == S_IFSOCK || ((ignored || excluded) && !may_have_included)) continue;
    if (++file_count_ > kMaxEntries) return fail(Code::kInvalid, "too many files to copy");
    const size_t start_size = state.nodes.size();
    state.nodes.push_back(node);
    if (node.kind != S_IFDIR) continue;
    // `child` is invalid if the entry is no longer a directory.
    TRY(const Fd child, open_entry(dir, name, info));
    if (child) TRYV(walk(state, child.get(), node, inside, depth + 1));
    if ((ignored || excluded) && state.nodes.size() == start_size + 1) state.nodes.pop_back();
  }
  return {};
}

// Opens the directory `parent` in the tree, and starts walk() there.
Result<> SourceResolver::walk_from(size_t tree, const CopyNode& parent, const std::string& relative,
                                   std::vector<CopyNode>& nodes) {
  const Fd dir = open_no_follow(trees_[tree].get(), parent.path, O_RDONLY | O_DIRECTORY);
  if (!dir) return fail(sys_error(errno, "open", parent.path));
  return walk({ignore_[tree], nodes}, dir.get(), parent, relative, /*depth=*/0);
}

// Appends one path without wildcards to `resolved_`, as a file, a directory with its content or an archive to
// extract. Returns false if the path is missing or ignored.
Result<bool> SourceResolver::resolve_path(const CopyJobSource& source, const std::string& path) {
  const auto tree = static_cast<size_t>(source.tree);
  TRY(const auto found, follow(tree, path));
  if (!found) return false;
  if (found->kind == S_IFSOCK) return fail(Code::kInvalid, path + ": sockets cannot be copied");
  ResolvedSource resolved{.index = tree};
  if (found->kind == S_IFDIR) {
    resolved.kind = ResolvedSource::Kind::kDirectory;
    resolved.nodes.push_back({found->path, "", S_IFDIR});
    // The node is copied, because the walk appends to the vector that holds it.
    TRYV(walk_from(tree, CopyNode(resolved.nodes[0]), /*relative=*/"", resolved.nodes));
    // An ignored directory counts as missing unless an exception has included some of its content.
    if (resolved.nodes.size() == 1 && is_ignored(tree, found->path)) return false;
  } else {
    resolved.nodes.push_back({found->path, base_name(path), found->kind});
    if (source.unpack && found->kind == S_IFREG) {
      const Fd file = open_no_follow(trees_[tree].get(), found->path, O_RDONLY);
      if (!file) return fail(sys_error(errno, "open", path));
      if (is_tar_archive(file.get())) resolved.kind = ResolvedSource::Kind::kArchive;
    }
  }
  resolved_.push_back(std::move(resolved));
  return true;
}

// Appends everything that one source argument of the instruction selects to `resolved_`.
Result<> SourceResolver::resolve_source(const CopyJobSource& source) {
  if (source.tree < 0 || source.tree >= std::ssize(trees_))
    return fail(Code::kInternal, "a copy source refers to an unknown directory tree");
  if (job_.parents) return resolve_with_parents(source);
  const auto tree = static_cast<size_t>(source.tree);
  const std::string path = clean_path(source.pattern);
  if (!has_wildcard(path)) {
    TRY(bool resolved, resolve_path(source, path));
    // A backslash is first taken literally. If no such file exists, it is an escape, as in "a\[1]".
    if (!resolved && path.contains('\\')) {
      TRY(resolved, resolve_path(source, unescaped(path)));
    }
    return resolved ? Result<>{} : not_found(tree, path);
  }
  TRY(const auto paths, match_wildcards(tree, path));
  for (const auto& found : paths) {
    if (exclude_.matches(base_name(found))) continue;
    TRY(const bool resolved, resolve_path(source, found));
    // An ignored match is skipped, but any other that does not resolve, such as a dangling symlink, is an
    // error.
    if (!resolved && !is_ignored(tree, found)) return not_found(tree, found);
  }
  return {};
}

// Implements --parents. The path after "/./" is preserved, so "a/./b/c" copies a/b/c to b/c.
Result<> SourceResolver::resolve_with_parents(const CopyJobSource& source) {
  const auto tree = static_cast<size_t>(source.tree);
  const size_t pivot = source.pattern.find("/./");
  const std::string before = pivot == std::string::npos ? "" : clean_path(source.pattern.substr(0, pivot));
  const std::string after =
      clean_path(pivot == std::string::npos ? source.pattern : source.pattern.substr(pivot + 3));
  std::vector<std::string> roots{before};
  if (has_wildcard(before)) {
    TRY(roots, match_wildcards(tree, before));
  }
  ResolvedSource resolved{ResolvedSource::Kind::kParents, tree};
  for (const auto& root : roots) {
    TRY(const auto found, follow(tree, root));
    if (found && found->kind == S_IFDIR) TRYV(collect_with_parents(tree, found->path, after, resolved.nodes));
  }
  // A wildcard may match nothing, but a literal path must exist.
  if (!resolved.nodes.empty())
    resolved_.push_back(std::move(resolved));
  else if (!has_wildcard(before) && !has_wildcard(after))
    return not_found(tree, join_relative(before, after));
  else if (job_.buildkit_semantics)
    resolved_.push_back(std::move(resolved));  // the destination is still created
  return {};
}

// Appends the matches of `pattern` below `root` to `nodes`, each after its parent directories.
Result<> SourceResolver::collect_with_parents(size_t tree, const std::string& root,
                                              const std::string& pattern, std::vector<CopyNode>& nodes) {
  if (pattern.empty()) return walk_from(tree, {root, "", S_IFDIR}, /*relative=*/"", nodes);
  std::set<std::string> found, implied, copied_dirs;
  expanded_.clear();
  TRYV(expand(tree, root, split(pattern, '/'), /*at=*/0, /*deep=*/true, found));
  for (const auto& path : found) {
    // A match inside a copied directory is already copied with that directory.
    if (is_inside_any(path, copied_dirs)) continue;
    const std::string relative = root.empty() ? path : path.substr(root.size() + 1);
    CopyNode node{path, relative};
    TRY(node.kind, file_type_at(trees_[tree].get(), path));
    const bool skipped = is_ignored(tree, path) || exclude_.matches(relative);
    if (node.kind == S_IFSOCK || (skipped && node.kind != S_IFDIR)) continue;
    const size_t start_size = nodes.size();
    for (size_t slash = relative.find('/'); slash != std::string::npos;
         slash = relative.find('/', slash + 1)) {
      const std::string parent = relative.substr(0, slash);
      if (!implied.contains(parent)) nodes.push_back({join_relative(root, parent), parent, S_IFDIR, true});
    }
    nodes.push_back(node);
    const size_t size = nodes.size();
    if (node.kind == S_IFDIR) {
      copied_dirs.insert(path);
      TRYV(walk_from(tree, node, relative, nodes));
    }
    // An ignored directory without included content is dropped, along with the parents added for it.
    if (skipped && nodes.size() == size) nodes.resize(start_size);
    // Only the parents that have remained are recorded, so that later matches do not add them again.
    for (size_t i = start_size; i < nodes.size() && nodes[i].implied; ++i)
      implied.insert(nodes[i].destination);
  }
  return {};
}

// Parses the .dockerignore patterns of each tree, and the patterns of --exclude.
Result<> SourceResolver::read_patterns() {
  for (const auto& tree : job_.trees) {
    TRY(auto patterns, PathPatterns::parse(join(tree.ignore, "\n")));
    ignore_.push_back(std::move(patterns));
  }
  for (const auto& pattern : job_.exclude) TRYV(exclude_.add(pattern));
  return {};
}

Result<std::vector<ResolvedSource>> SourceResolver::resolve() {
  TRYV(read_patterns());
  bool has_nul = job_.destination.contains('\0');
  for (const auto& source : job_.sources) has_nul |= source.pattern.contains('\0');
  for (const auto& text : job_.heredocs) has_nul |= text.name.contains('\0');
  if (has_nul) return fail(Code::kInvalid, "a path cannot contain a NUL byte");
  for (const auto& source : job_.sources) TRYV(resolve_source(source));
  for (size_t i = 0; i < job_.heredocs.size(); ++i) {
    const std::string& name = job_.heredocs[i].name;
    if (name.empty() || name == "." || name == ".." || name.find('/') != std::string::npos)
      return fail(Code::kInvalid, "invalid here-document name: " + name);
    resolved_.push_back({ResolvedSource::Kind::kHeredoc, i, {{"", name, S_IFREG}}});
  }
  // Only the classic builder has the remaining restrictions.
  if (job_.buildkit_semantics) return std::move(resolved_);
  if (resolved_.empty() && !job_.sources.empty())
    return fail(Code::kInvalid, "no source files were specified");
  if (resolved_.size() > 1 && !job_.parents && !job_.destination.ends_with('/') &&
      base_name(job_.destination) != ".")
    return fail(Code::kInvalid,
                std::string("When using ") + (job_.is_add ? "ADD" : "COPY") +
                    " with more than one source file, the destination must be a directory and end with a /");
  return std::move(resolved_);
}

}  // namespace

// O_NONBLOCK and O_NOCTTY keep the call harmless if the path is a FIFO or a terminal.
Fd open_no_follow(int root, const std::string& path, uint64_t flags) {
  return open_resolved(root, path, flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY,
                       RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_MAGICLINKS);
}

Result<std::vector<ResolvedSource>> resolve_sources(const CopyJob& job, const std::vector<Fd>& trees) {
  if (job.trees.size() != trees.size())
    return fail(Code::kInternal, "the number of directory trees does not match the copy job");
  return SourceResolver(job, trees).resolve();
}

}  // namespace panal
