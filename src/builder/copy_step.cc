#include "builder/copy_step.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <algorithm>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"
#include "builder/history_text.h"
#include "container/oci_spec.h"
#include "engine/images/registry/redirects.h"
#include "image/mode_change.h"
#include "model/git_reference.h"

namespace panal {

static constexpr int64_t kMaxDownloadBytes = 64LL << 30;

static bool is_url(const std::string& word) {
  return word.starts_with("http://") || word.starts_with("https://");
}

// Resolves the "user:group" of --chown against the image's files. A number alone is also the group. For a
// name alone, BuildKit uses its primary group, and the classic builder prefers a group of the same name.
static Result<std::pair<uint32_t, uint32_t>> resolve_chown(const std::string& text, LayerStore& layers,
                                                           const std::string& root, bool is_buildkit) {
  const size_t colon = text.find(':');
  const std::string user = text.substr(0, colon),
                    group = colon == std::string::npos ? user : text.substr(colon + 1);
  const std::string passwd = layers.read_in_root(root, "/etc/passwd").value_or(""),
                    groups = layers.read_in_root(root, "/etc/group").value_or("");
  TRY(const ResolvedUser resolved, resolve_user(user.empty() ? "0" : user, {}, passwd, groups));
  // resolve_user() takes "user:group", so the group is looked up together with the user 0.
  const auto with_group = resolve_user("0:" + (group.empty() ? "0" : group), {}, passwd, groups);
  const bool name_alone = colon == std::string::npos && !parse_int(user);
  if (name_alone && (is_buildkit || !with_group)) return std::pair{resolved.uid, resolved.gid};
  TRYV(with_group);
  return std::pair{resolved.uid, with_group->gid};
}

// Returns the owner of the directories that WORKDIR creates. As in BuildKit, this is the user and group of
// USER. A numeric user is also the group, and an unknown name means root.
static std::pair<uint32_t, uint32_t> resolve_workdir_owner(const std::string& text, LayerStore& layers,
                                                           const std::string& root) {
  const size_t colon = text.find(':');
  const std::string user = text.substr(0, colon);
  const std::string passwd = layers.read_in_root(root, "/etc/passwd").value_or("");
  const std::string groups = layers.read_in_root(root, "/etc/group").value_or("");
  std::pair<uint32_t, uint32_t> out{0, 0};
  if (const auto resolved = resolve_user(user.empty() ? "0" : user, {}, passwd, groups))
    out = {resolved->uid, parse_int(user) ? resolved->uid : resolved->gid};
  if (colon != std::string::npos)
    if (const auto resolved = resolve_user("0" + text.substr(colon), {}, passwd, groups))
      out.second = resolved->gid;
  return out;
}

// Converts a Last-Modified header to Unix seconds. Returns 0 if it is missing or malformed.
static time_t parse_last_modified(const std::string& text) {
  tm time{};
  return ::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S", &time) ? ::timegm(&time) : 0;
}

// Returns the last segment of the URL's path, or an empty string if there is none.
static std::string url_file_name(const std::string& url) {
  const std::string path = url.substr(0, url.find_first_of("?#"));
  const size_t host = path.find('/', path.find("//") + 2);
  return host == std::string::npos ? "" : path.substr(path.rfind('/') + 1);
}

// A source is a pattern, so a literal file name must be escaped.
static std::string escape_wildcards(const std::string& name) {
  std::string pattern;
  for (const char c : name) {
    if (c == '*' || c == '?' || c == '[' || c == '\\') pattern += '\\';
    pattern += c;
  }
  return pattern;
}

// Returns true if the path is written as a directory, such as "dir/" or ".". It must not be normalized yet.
static bool names_directory(const std::string& path) {
  return path.empty() || path == "." || path == ".." || path.ends_with('/') || path.ends_with("/.") ||
         path.ends_with("/..");
}

static Result<> verify_download_checksum(const std::string& expected, const std::string& actual) {
  const std::string shown = expected.substr(0, 100);
  if (!expected.contains(':')) return fail(Code::kInvalid, "invalid checksum digest format: " + shown);
  if (!expected.starts_with("sha256:")) return fail(Code::kInvalid, "unsupported digest algorithm: " + shown);
  // A digest is "sha256:" and 64 hex digits.
  if (expected.size() != 71) return fail(Code::kInvalid, "unsupported checksum: " + shown);
  if (actual != expected) return fail(Code::kInvalid, "digest mismatch " + actual + ": " + expected);
  return {};
}

// Returns the text that keys the cache of source digests. It holds `identity`, which stands for the content
// of the context or the image, and the options of the copy. Each value has a length prefix, so that different
// lists give different texts.
static std::string copy_digest_key(const std::string& identity, const CopyRequest& request) {
  std::string out = identity;
  const auto add = [&out](std::string_view text) {
    out += "\n" + std::to_string(text.size()) + " " + std::string(text);
  };
  if (request.buildkit_semantics) add("buildkit");
  for (const auto& line : request.trees[0].ignore) add(line);
  for (const auto& source : request.sources) {
    add(source.pattern);
    add(source.unpack ? "unpack" : "");
  }
  for (const auto& [name, text] : request.heredocs) {
    add(name);
    add(text);
  }
  for (const auto& pattern : request.exclude) add(pattern);
  add(request.destination);
  add(request.parents ? "parents" : "");
  add(request.has_owner ? "owned" : "");
  add(request.chmod);
  return out;
}

// Expands the instruction's arguments into the sources, the here-documents and the destination of `request_`.
Result<> CopyStep::parse_paths() {
  std::vector<std::string> paths;
  for (const auto& word : instruction_.args) {
    const auto heredoc = std::ranges::find(instruction_.heredocs, word, &Heredoc::token);
    // The last argument is the destination, and is never a here-document.
    if (heredoc == instruction_.heredocs.end() || &word == &instruction_.args.back()) {
      TRY(paths.emplace_back(), stage_.expand(word));
      continue;
    }
    std::string content = heredoc->content;
    if (heredoc->expand) {
      TRY(content, expand_text(heredoc->content, stage_.variables()));
    }
    request_.heredocs.emplace_back(heredoc->name, std::move(content));
  }

  request_.destination = stage_.absolute_path(paths.back());
  if (names_directory(paths.back()) && request_.destination != "/") request_.destination += "/";
  paths.pop_back();

  const std::string unpack = instruction_.flag("unpack");
  for (const auto& path : paths) {
    if (path.empty())
      return fail(Code::kInvalid,
                  "a source of " + std::string(keyword_name(instruction_.keyword)) + " is empty");
    if (!is_add() && (is_url(path) || path.starts_with("git@")))
      return fail(Code::kInvalid, std::string("source can't be a ") +
                                      (is_git_repository(path) ? "git ref" : "URL") + " for COPY");
    // The source is in tree 0. Without --unpack, ADD extracts local archives but not downloads.
    request_.sources.push_back({0, path, is_add() && (unpack.empty() ? !is_url(path) : unpack == "true")});
  }
  return {};
}

// Sets the options of `request_` from --exclude, --chmod and --parents, and from the build's settings.
Result<> CopyStep::parse_flags() {
  for (const auto& [flag, value] : instruction_.flags) {
    if (flag != "exclude") continue;
    TRY(request_.exclude.emplace_back(), stage_.expand(value));
  }
  if (const std::string chmod = instruction_.flag("chmod"); !chmod.empty()) {
    TRY(request_.chmod, stage_.expand(chmod));
    TRYV(ModeChange::parse(request_.chmod));
  }
  request_.parents = instruction_.flag("parents") == "true";
  request_.is_add = is_add();
  request_.buildkit_semantics = deps_.is_buildkit();
  request_.now = build_time(deps_.arguments, deps_.engine.loop);
  request_.epoch = deps_.arguments.source_date_epoch();
  return {};
}

// Adds the checkout to the request as a new tree, and returns the source that copies all of it.
Task<Result<CopySource>> CopyStep::check_out(std::string remote) {
  CO_TRY(std::string commit, stage_.expand(instruction_.flag("checksum")));
  // For a repository, --checksum is a commit hash, which may be abbreviated to 7 digits.
  if (!commit.empty() &&
      (commit.size() < 7 || commit.find_first_not_of("0123456789abcdef") != std::string::npos))
    co_return fail(Code::kInvalid,
                   "invalid checksum \"" + commit.substr(0, 100) + "\", expected hex commit hash");
  const bool keep_git_dir = instruction_.flag("keep-git-dir") == "true";
  CO_TRY(const std::string dir, co_await deps_.fetcher.check_out(remote, keep_git_dir, std::move(commit)));
  request_.trees.push_back({dir, {}});
  co_return CopySource{request_.trees.size() - 1, "/", false};
}

// Adds the download to the request as a new tree, and returns the source that names the file.
Task<Result<CopySource>> CopyStep::download(std::string url) {
  if (deps_.request.policy) CO_TRYV(deps_.request.policy->check_download());
  // For a URL without a file name, BuildKit uses a placeholder. The classic builder needs the destination to
  // name the file.
  std::string name = url_file_name(url);
  if (name.empty() && deps_.is_buildkit()) name = "__unnamed__";
  if (name.empty() && request_.destination.ends_with('/'))
    co_return fail(Code::kInvalid, "cannot determine filename from url: " + url);
  if (name.empty() || name == "." || name == "..") name = "download";

  CO_TRY(const std::string dir, deps_.workspace.new_dir("download", 0700));
  const std::string file = dir + "/" + name;
  HttpClientRequest request{
      .url = url, .save_file = file, .limit_bytes = kMaxDownloadBytes, .cancel = deps_.cancel};
  request.progress = [report = stage_.progress()](int64_t bytes) {
    report({.status = "Downloading", .current = bytes});
  };
  CO_TRY(HttpResponse response, co_await follow_redirects(deps_.engine.http, request));
  if (response.status != 200)
    co_return fail(Code::kInternal,
                   "failed to GET " + url + " with status " + std::to_string(response.status));
  if (const std::string checksum = instruction_.flag("checksum"); !checksum.empty()) {
    CO_TRY(const std::string expected, stage_.expand(checksum));
    CO_TRYV(verify_download_checksum(expected, response.digest));
  }

  // As in Docker, a download has the mode 0600 and the time of its Last-Modified header.
  const timespec modified{parse_last_modified(response.headers["last-modified"]), 0};
  const timespec times[] = {modified, modified};
  if (::chmod(file.c_str(), 0600) != 0 || ::utimensat(AT_FDCWD, file.c_str(), times, 0) != 0)
    co_return fail(sys_error(errno, "chmod", file));
  request_.trees.push_back({dir, {}});
  co_return CopySource{request_.trees.size() - 1, escape_wildcards(name),
                       instruction_.flag("unpack") == "true"};
}

// Replaces each URL and Git repository among the sources of ADD with a local copy.
Task<Result<>> CopyStep::fetch_remote_sources() {
  for (auto& source : request_.sources) {
    if (is_git_repository(source.pattern)) {
      CO_TRY(source, co_await check_out(source.pattern));
    } else if (is_url(source.pattern)) {
      CO_TRY(source, co_await download(source.pattern));
    }
  }
  // A single tree means that no source was remote.
  if (request_.trees.size() == 1 && !instruction_.flag("checksum").empty())
    co_return fail(Code::kInvalid, "checksum requires HTTP(S) or Git sources");
  co_return Result<>{};
}

// Mounts the --from image as tree 0. It does nothing if the source is a directory or is already mounted.
Task<Result<>> CopyStep::mount_source() {
  if (source_.directory || !source_mount_.empty()) co_return Result<>{};
  CO_TRY(source_mount_, co_await deps_.workspace.mount_image(source_.image_id));
  request_.trees[0].root = BuildWorkspace::rootfs_of(source_mount_);
  co_return Result<>{};
}

// Returns the digest of the sources, from the CopyDigestCache if an earlier step has computed it.
Task<Result<CopyDigest>> CopyStep::compute_digest() {
  // Only a source with a stable identity has a reusable digest. A download has none.
  const std::string identity = source_.directory ? source_.directory->identity : source_.image_id;
  const bool is_reusable = !identity.empty() && request_.trees.size() == 1;
  const std::string key = is_reusable ? deps_.engine.layers.sha256(copy_digest_key(identity, request_)) : "";
  if (const CopyDigest* known = is_reusable ? deps_.copy_digests.find(key) : nullptr) co_return *known;

  CO_TRYV(co_await mount_source());
  CO_TRY(CopyDigest digest, co_await deps_.engine.files.copy_digest(request_));
  if (is_reusable) deps_.copy_digests.insert(key, digest);
  co_return digest;
}

// Prefixes the errors that the user's input causes with "COPY failed" or "ADD failed".
std::unexpected<Error> CopyStep::copy_error(Error error) const {
  if (error.code != Code::kInvalid && error.code != Code::kNotFound) return fail(std::move(error));
  return fail(wrap(std::string(keyword_name(instruction_.keyword)) + " failed", std::move(error)));
}

static Error layer_not_needed() { return {Code::kCancelled, "the step is cached"}; }

// Copies the sources into a new layer and commits it. `step` provides the history text and the cache key once
// the layer is written. `chown` is resolved here, because its names come from the files of the current image.
Task<Result<>> CopyStep::write_layer(BuildStepKeyProvider step, std::string chown) {
  CO_TRYV(co_await mount_source());
  CO_TRY(const std::string base, co_await deps_.workspace.mount_image(stage_.image().id()));
  const std::string root = BuildWorkspace::rootfs_of(base);
  const auto commit = [&]() -> Task<Result<>> {
    CopyRequest request = request_;
    if (!chown.empty()) {
      CO_TRY(request.owner, resolve_chown(chown, deps_.engine.layers, root, deps_.is_buildkit()));
      request.has_owner = true;
    }
    const LayerProducer produce = [&](Sink sink) {
      const auto write = [this, sink = std::move(sink)](std::string_view data) -> Task<Result<>> {
        if (is_cache_hit_) co_return fail(layer_not_needed());
        co_return co_await sink(data);
      };
      return deps_.engine.files.copy_layer(root, request, write);
    };
    co_return co_await stage_.image().commit_with_late_key(step, produce);
  };
  const auto committed = co_await commit();
  deps_.workspace.unmount_image(base);
  if (!committed) co_return copy_error(committed.error());
  co_return Result<>{};
}

// Hashes the sources and returns the step's history text and cache key.
Task<Result<StageImage::Step>> CopyStep::compute_step(std::string chown) {
  const auto digest = co_await compute_digest();
  if (!digest) co_return copy_error(digest.error());

  // The text is also the cache key. It omits --from and --checksum, because the digest identifies the
  // content.
  std::string text = std::string(keyword_name(instruction_.keyword)) + " ";
  if (!chown.empty()) text += "--chown=" + chown + " ";
  for (const auto& [name, value] : instruction_.flags) {
    if (name == "from" || name == "chown" || name == "checksum") continue;
    // The mode may come from a build argument, and the digest of the sources does not cover it.
    text += "--" + name + "=" + (name == "chmod" ? request_.chmod : value) + " ";
  }
  text += digest->kind + ":" + digest->digest + history_suffix();

  StageImage::Step step{.created_by = nop_history_text(stage_.image().draft(), text)};
  // --link copies onto the image like any other COPY, as Docker's own builder does. The suffix keeps the
  // build from reusing cached layers that were made on an empty root and so replace existing directories.
  step.key =
      deps_.engine.layers.sha256(step.created_by + (instruction_.flag("link") == "true" ? "in place" : ""));
  co_return step;
}

// Predicts a cache miss. A wrong result only costs time, so wildcards and symlinks are not resolved.
bool CopyStep::copies_resized_file() const {
  if (!source_.directory || !request_.exclude.empty()) return false;
  for (const CopySource& source : request_.sources) {
    const std::string path = clean_path(source.pattern);
    const auto is_copied = [&path](const std::string& file) {
      return path.empty() || file == path || file.starts_with(path + "/");
    };
    if (source.tree == 0 && std::ranges::any_of(source_.directory->resized_files, is_copied)) return true;
  }
  return false;
}

// Hashes the sources while it writes the layer. If the step is in the cache after all, the layer is
// discarded.
Task<Result<>> CopyStep::hash_and_write_layer(std::string chown, bool may_be_cached) {
  // Both tasks need the source, and only one of them may mount it.
  if (const auto mounted = co_await mount_source(); !mounted) co_return copy_error(mounted.error());
  Result<StageImage::Step> step;
  Scope hashing;
  const auto hash = [&]() -> Task<void> {
    step = co_await compute_step(chown);
    if (!step || !may_be_cached) co_return;
    const Result<bool> hit = co_await stage_.image().try_cache(*step);
    if (!hit) step = fail(hit.error());
    is_cache_hit_ = hit.value_or(false);
  };
  const BuildStepKeyProvider wait_for_step = [&]() -> Task<Result<StageImage::Step>> {
    co_await hashing.join();
    if (is_cache_hit_) co_return fail(layer_not_needed());
    co_return step;
  };
  hashing.spawn(hash());
  const auto written = co_await write_layer(wait_for_step, chown);
  co_await hashing.join();
  CO_TRYV(step);  // an error in the sources takes precedence
  co_return is_cache_hit_ ? Result<>{} : written;
}

// Takes the step from the cache, or else writes and commits its layer.
Task<Result<>> CopyStep::copy() {
  CO_TRY(const std::string chown, stage_.expand(instruction_.flag("chown")));
  const bool may_be_cached = stage_.image().may_be_cached(history_suffix());
  if (!may_be_cached || copies_resized_file()) co_return co_await hash_and_write_layer(chown, may_be_cached);

  CO_TRY(const StageImage::Step step, co_await compute_step(chown));
  CO_TRY(const bool hit, co_await stage_.image().try_cache(step));
  if (hit) co_return Result<>{};
  const BuildStepKeyProvider known_step = [&step]() -> Task<Result<StageImage::Step>> { co_return step; };
  co_return co_await write_layer(known_step, chown);
}

Task<Result<>> CopyStep::execute() {
  CO_TRYV(parse_paths());
  CO_TRYV(parse_flags());
  CO_TRY(source_, co_await stage_.resolve_source(instruction_.flag("from")));
  if (source_.directory)
    request_.trees.push_back({source_.directory->root, source_.directory->ignore});
  else
    request_.trees.push_back(
        {"", {}, true});  // an image, whose owners are kept; mount_source() sets the root
  if (is_add()) CO_TRYV(co_await fetch_remote_sources());

  const auto result = co_await copy();
  if (!source_mount_.empty()) deps_.workspace.unmount_image(source_mount_);
  co_return result;
}

Task<Result<>> create_workdir(StageState& stage) {
  const StageDeps& deps = stage.deps();
  const ContainerConfig& config = stage.config();
  // The history entry includes the user, so a step that created the directory for another owner is not a
  // cache hit.
  const std::string user = config.user == "root" || config.user == "0" ? "" : config.user;
  const std::string text = "WORKDIR " + config.working_dir + (user.empty() ? "" : " # of " + user);
  StageImage::Step step{.created_by = nop_history_text(stage.image().draft(), text)};
  step.key = deps.engine.layers.sha256(step.created_by);
  CO_TRY(const bool hit, co_await stage.image().try_cache(step));
  if (hit) co_return Result<>{};

  CO_TRY(const std::string base, co_await deps.workspace.mount_image(stage.image().id()));
  const std::string root = BuildWorkspace::rootfs_of(base);
  CopyRequest request;
  request.destination = "/" + clean_path(config.working_dir);
  request.now = build_time(deps.arguments, deps.engine.loop);
  request.epoch = deps.arguments.source_date_epoch();
  request.owner = resolve_workdir_owner(user, deps.engine.layers, root);
  const LayerProducer produce = [&](Sink sink) {
    return deps.engine.files.copy_layer(root, request, std::move(sink));
  };
  const auto committed = co_await stage.image().commit(std::move(step), produce);
  deps.workspace.unmount_image(base);
  co_return committed;
}

}  // namespace panal
