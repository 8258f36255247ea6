// Implements COPY, ADD and WORKDIR. The sources are hashed in place, and a layer is written only on a cache
// miss.
#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>

#include <algorithm>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"
#include "build/stage_builder.h"
#include "engine/images/registry/redirects.h"
#include "image/git_reference.h"
#include "image/mode_change.h"

namespace panal {

static constexpr int64_t kMaxDownloadBytes = 64LL << 30;

static bool is_url(const std::string& word) {
  return word.starts_with("http://") || word.starts_with("https://");
}

// Resolves the "user:group" of --chown against the image's files. A number alone is also the group. For a
// name alone, BuildKit uses its primary group, and the classic builder prefers a group of the same name.
static Result<std::pair<uint32_t, uint32_t>> resolve_chown(const std::string& text, LayerStore& layers,
                                                           const std::string& root,
                                                           const BuildClient* buildkit) {
  const size_t colon = text.find(':');
  const std::string user = text.substr(0, colon),
                    group = colon == std::string::npos ? user : text.substr(colon + 1);
  const std::string passwd = layers.read_in_root(root, "/etc/passwd").value_or(""),
                    groups = layers.read_in_root(root, "/etc/group").value_or("");
  TRY(const ResolvedUser resolved, resolve_user(user.empty() ? "0" : user, {}, passwd, groups));
  const auto with_group = resolve_user("0:" + (group.empty() ? "0" : group), {}, passwd, groups);
  const bool name_alone = colon == std::string::npos && !parse_int(user);
  if (name_alone && (buildkit || !with_group)) return std::pair{resolved.uid, resolved.gid};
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

static time_t parse_last_modified(const std::string& text) {
  tm time{};
  return ::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S", &time) ? ::timegm(&time) : 0;
}

static std::string url_file_name(const std::string& url) {
  const std::string path = url.substr(0, url.find_first_of("?#"));
  const size_t host = path.find('/', path.find("//") + 2);
  return host == std::string::npos ? "" : path.substr(path.rfind('/') + 1);
}

// Expands the sources, destination and flags. Sources refer to tree 0, which the caller adds: the context or
// the --from image. Each download adds another tree.
Result<CopyRequest> StageBuilder::parse_copy_options(const Instruction& instruction) {
  CopyRequest options;
  const char escape = build_.file_.escape;
  const auto lookup = variables();
  std::vector<std::string> paths;
  for (const auto& word : instruction.args) {
    const auto heredoc = std::ranges::find(instruction.heredocs, word, &Heredoc::token);
    if (heredoc == instruction.heredocs.end() || &word == &instruction.args.back()) {
      TRY(std::string expanded, expand_word(word, escape, lookup));
      paths.push_back(std::move(expanded));
      continue;
    }
    std::string content = heredoc->content;
    if (heredoc->expand) {
      TRY(content, expand_text(heredoc->content, lookup));
    }
    options.heredocs.emplace_back(heredoc->name, std::move(content));
  }
  const std::string destination = paths.back();
  paths.pop_back();
  const bool is_directory = destination.empty() || destination.ends_with('/') || destination == "." ||
                            destination == ".." || destination.ends_with("/.") ||
                            destination.ends_with("/..");
  options.destination =
      "/" +
      clean_path(destination.starts_with('/') ? destination : draft_.config.working_dir + "/" + destination);
  if (is_directory && options.destination != "/") options.destination += "/";
  const std::string unpack = instruction.flag("unpack");
  for (auto& word : paths) {
    if (word.empty())
      return fail(Code::kInvalid,
                  "a source of " + std::string(keyword_name(instruction.keyword)) + " is empty");
    if (instruction.keyword == Keyword::kCopy && (is_url(word) || word.starts_with("git@")))
      return fail(Code::kInvalid, std::string("source can't be a ") +
                                      (is_git_repository(word) ? "git ref" : "URL") + " for COPY");
    options.sources.push_back(
        {0, word,
         instruction.keyword == Keyword::kAdd && (unpack.empty() ? !is_url(word) : unpack == "true")});
  }
  for (const auto& [flag, value] : instruction.flags) {
    if (flag != "exclude") continue;
    TRY(std::string pattern, expand_word(value, escape, lookup));
    options.exclude.push_back(std::move(pattern));
  }
  options.parents = instruction.flag("parents") == "true";
  options.buildkit_semantics = build_.client_ != nullptr;
  if (!instruction.flag("chmod").empty()) {
    TRY(options.chmod, expand_word(instruction.flag("chmod"), escape, lookup));
    TRYV(ModeChange::parse(options.chmod));
  }
  options.now = now();
  options.epoch = build_.epoch_;
  return options;
}

Task<Result<std::string>> StageBuilder::resolve_source_image(const std::string& from) {
  CO_TRY(const auto named_context, co_await build_.find_named_context(from));
  if (named_context) {
    if (named_context->image_id.empty())
      co_return fail(Code::kInvalid, "build context " + from + " is a directory, but an image is required");
    pin(named_context->image_id);
    co_return named_context->image_id;
  }
  if (const auto stage = find_stage(build_.file_, from, stage_index_)) {
    const auto& source_stage = build_.results_[*stage];
    if (!source_stage.finished && build_.client_) CO_TRYV(co_await build_.ensure_stage(*stage));
    // Classic progress is printed in stage order, so an earlier stage cannot start now.
    if (!source_stage.finished)
      co_return fail(Code::kInvalid,
                     "stage " + from + " has not been built, because only an ONBUILD trigger refers to it");
    co_return source_stage.image_id;
  }
  auto id = co_await build_.ensure_image(from, build_.request_.platform, pull_progress());
  if (!id) co_return fail(wrap("invalid from flag value " + from, id.error()));
  pin(*id);
  co_return id;
}

Task<Result<>> StageBuilder::download(const Instruction& instruction, const std::string& url,
                                      CopyRequest& options) {
  std::string name = url_file_name(url);
  if (name.empty() && build_.client_) name = "__unnamed__";
  if (name.empty() && options.destination.ends_with('/'))
    co_return fail(Code::kInvalid, "cannot determine filename from url: " + url);
  if (name.empty() || name == "." || name == "..") name = "download";
  const std::string dir = build_.new_path("download");
  CO_TRYV(make_dirs(dir, 0700));
  HttpClientRequest request{
      .url = url, .save_file = dir + "/" + name, .limit_bytes = kMaxDownloadBytes, .cancel = build_.cancel_};
  request.progress = [this](int64_t bytes) {
    reporter_.on_progress(stage_index_, {.status = "Downloading", .current = bytes});
  };
  CO_TRY(HttpResponse response, co_await follow_redirects(deps_.http, request));
  if (response.status != 200)
    co_return fail(Code::kInternal,
                   "failed to GET " + url + " with status " + std::to_string(response.status));
  if (const std::string checksum = instruction.flag("checksum"); !checksum.empty()) {
    CO_TRY(const std::string expected, expand_word(checksum, build_.file_.escape, variables()));
    if (!expected.contains(':'))
      co_return fail(Code::kInvalid, "invalid checksum digest format: " + expected.substr(0, 100));
    if (!expected.starts_with("sha256:"))
      co_return fail(Code::kInvalid, "unsupported digest algorithm: " + expected.substr(0, 100));
    if (expected.size() != 71)
      co_return fail(Code::kInvalid, "unsupported checksum: " + expected.substr(0, 100));
    if (response.digest != expected)
      co_return fail(Code::kInvalid, "digest mismatch " + response.digest + ": " + expected);
  }
  const timespec time{parse_last_modified(response.headers["last-modified"]), 0};
  const timespec times[] = {time, time};
  (void)::chmod(request.save_file.c_str(), 0600);
  (void)::utimensat(AT_FDCWD, request.save_file.c_str(), times, 0);
  options.trees.push_back({dir, {}});
  co_return Result<>{};
}

Task<Result<>> StageBuilder::run_copy(const Instruction& instruction) {
  CO_TRY(CopyRequest options, parse_copy_options(instruction));
  const std::string from = instruction.flag("from");
  std::string identity;  // "" if the source's content may change
  CO_TRY(const auto named_context, co_await build_.find_named_context(from));
  const bool is_directory = from.empty() || (named_context && named_context->image_id.empty());
  if (is_directory) {
    if (from.empty()) CO_TRYV(co_await build_.ensure_context());
    const BuildContext& context = from.empty() ? build_.context_ : named_context->files;
    identity = context.identity;
    options.trees.push_back({context.root, context.ignore});
  } else {
    CO_TRY(identity, co_await resolve_source_image(from));
    options.trees.push_back({"", {}, true});  // mounted on demand
  }
  bool has_remote_source = false;  // only remote sources support --checksum
  for (auto& source : options.sources) {
    if (instruction.keyword != Keyword::kAdd) break;
    if (is_git_repository(source.pattern)) {
      has_remote_source = true;
      CO_TRY(std::string commit, expand_word(instruction.flag("checksum"), build_.file_.escape, variables()));
      if (!commit.empty() &&
          (commit.size() < 7 || commit.find_first_not_of("0123456789abcdef") != std::string::npos))
        co_return fail(Code::kInvalid,
                       "invalid checksum \"" + commit.substr(0, 100) + "\", expected hex commit hash");
      CO_TRY(const std::string dir,
             co_await build_.check_out_repository(source.pattern, instruction.flag("keep-git-dir") == "true",
                                                  std::move(commit)));
      options.trees.push_back({dir, {}});
      source = {options.trees.size() - 1, "/", false};
      continue;
    }
    if (!is_url(source.pattern)) continue;
    has_remote_source = true;
    CO_TRYV(co_await download(instruction, source.pattern, options));
    source.tree = options.trees.size() - 1;
    source.pattern = list_dir(options.trees.back().root).at(0);
    for (const char c : std::exchange(source.pattern, "")) {  // escapes wildcards in the file name
      if (c == '*' || c == '?' || c == '[' || c == '\\') source.pattern += '\\';
      source.pattern += c;
    }
  }
  if (options.trees.size() > 1) identity.clear();
  if (!instruction.flag("checksum").empty() && !has_remote_source)
    co_return fail(Code::kInvalid, "checksum requires HTTP(S) or Git sources");
  const std::string image = is_directory ? "" : identity;
  auto result = co_await copy_sources(instruction, options, image, identity);
  if (!image.empty() && !options.trees[0].root.empty())
    (void)co_await deps_.layers.remove_rootfs(
        options.trees[0].root.substr(0, options.trees[0].root.rfind('/')));
  co_return result;
}

// Serializes everything, apart from the source's content, on which the digest of a copy depends.
static std::string copy_digest_key(const std::string& identity, const CopyRequest& options) {
  std::string out = identity;
  const auto add = [&out](std::string_view text) {
    out += "\n" + std::to_string(text.size()) + " " + std::string(text);
  };
  if (options.buildkit_semantics) add("one by one");
  for (const auto& line : options.trees[0].ignore) add(line);
  for (const auto& source : options.sources) {
    add(source.pattern);
    add(source.unpack ? "unpack" : "");
  }
  for (const auto& [name, text] : options.heredocs) {
    add(name);
    add(text);
  }
  for (const auto& pattern : options.exclude) add(pattern);
  add(options.destination);
  add(options.parents ? "parents" : "");
  add(options.has_owner ? "owned" : "");
  add(options.chmod);
  return out;
}

Task<Result<CopyDigest>> StageBuilder::compute_copy_digest(CopyRequest& options, const std::string& image,
                                                           const std::string& identity) {
  const std::string key = identity.empty() ? "" : deps_.layers.sha256(copy_digest_key(identity, options));
  if (const CopyDigest* cached_digest = key.empty() ? nullptr : build_.copy_digests_.find(key))
    co_return *cached_digest;
  CO_TRYV(co_await mount_source(options, image));
  CO_TRY(CopyDigest digest, co_await deps_.files.copy_digest(options));
  if (!key.empty()) build_.copy_digests_.insert(key, digest);
  co_return digest;
}

Task<Result<>> StageBuilder::mount_source(CopyRequest& options, const std::string& image) {
  if (!options.trees[0].root.empty()) co_return Result<>{};
  CO_TRY(const std::string root, co_await build_.mount_image(image));
  options.trees[0].root = root + "/merged";
  co_return Result<>{};
}

Task<Result<>> StageBuilder::copy_sources(const Instruction& instruction, CopyRequest& options,
                                          std::string image, std::string identity) {
  const std::string keyword(keyword_name(instruction.keyword));
  const auto wrap_error = [&](Error error) {
    if (keyword == "ADD" && error.message.starts_with("When using COPY"))
      error.message.replace(11, 4, keyword);
    return fail(error.code == Code::kInvalid || error.code == Code::kNotFound
                    ? wrap(keyword + " failed", std::move(error))
                    : std::move(error));
  };
  auto digest = co_await compute_copy_digest(options, image, identity);
  if (!digest) co_return wrap_error(digest.error());
  std::string flags;
  CO_TRY(const std::string chown, expand_word(instruction.flag("chown"), build_.file_.escape, variables()));
  if (!chown.empty()) flags += "--chown=" + chown + " ";
  for (const auto& [name, value] : instruction.flags)
    if (name != "from" && name != "chown" && name != "checksum") flags += "--" + name + "=" + value + " ";
  const std::string created_by = nop_history_text(keyword + " " + flags + digest->kind + ":" +
                                                  digest->digest + " in " + options.destination + " ");
  // --link copies onto the image like any other COPY, as Docker's own builder does. The suffix keeps the
  // build from reusing cached layers that were made on an empty root and so replace existing directories.
  const std::string key =
      deps_.layers.sha256(created_by + (instruction.flag("link") == "true" ? "in place" : ""));
  CO_TRY(const bool hit, co_await try_cache(created_by, key));
  if (hit) co_return Result<>{};
  CO_TRYV(co_await mount_source(options, image));
  CO_TRY(const std::string base, co_await build_.mount_image(image_id_));
  auto work = [&]() -> Task<Result<>> {
    if (!chown.empty()) {
      CO_TRY(options.owner, resolve_chown(chown, deps_.layers, base + "/merged", build_.client_));
      options.has_owner = true;
    }
    const LayerWriter write_layer = [&](Sink sink) {
      return deps_.files.copy_layer(base + "/merged", options, std::move(sink));
    };
    co_return co_await commit(created_by, key, write_layer);
  };
  auto result = co_await work();
  (void)co_await deps_.layers.remove_rootfs(base);
  if (!result) co_return wrap_error(result.error());
  co_return result;
}

// The history entry includes the user, so a step that created the directory for another owner is not a cache
// hit.
Task<Result<>> StageBuilder::create_workdir() {
  const std::string user =
      draft_.config.user == "root" || draft_.config.user == "0" ? "" : draft_.config.user;
  const std::string created_by =
      nop_history_text("WORKDIR " + draft_.config.working_dir + (user.empty() ? "" : " # of " + user));
  const std::string key = deps_.layers.sha256(created_by);
  CO_TRY(const bool hit, co_await try_cache(created_by, key));
  if (hit) co_return Result<>{};
  CopyRequest options;
  options.destination = "/" + clean_path(draft_.config.working_dir);
  options.now = now();
  options.epoch = build_.epoch_;
  CO_TRY(const std::string base, co_await build_.mount_image(image_id_));
  options.owner = resolve_workdir_owner(user, deps_.layers, base + "/merged");
  const LayerWriter write_layer = [this, base, options](Sink sink) {
    return deps_.files.copy_layer(base + "/merged", options, std::move(sink));
  };
  auto result = co_await commit(created_by, key, write_layer);
  (void)co_await deps_.layers.remove_rootfs(base);
  co_return result;
}

}  // namespace panal
