#include "builder/buildkit/client_directories.h"

#include "base/path.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "filesync/receive.h"

namespace panal {

static bool is_ascii(const std::vector<std::string>& values) {
  for (const auto& value : values)
    for (const char c : value)
      if (c < ' ' || c > '~') return false;
  return true;
}

// Starts the transfer of a directory through the client's FileSync service.
static Result<std::unique_ptr<RpcStream>> request_directory(BuildKitSession& session,
                                                            const DirectoryRequest& request) {
  RpcHeaders headers{{"dir-name", request.name}};
  // gRPC metadata must be printable ASCII. Other values are URL-encoded, which "KEY-encoded" announces.
  const auto add = [&headers](const std::string& key, const std::vector<std::string>& values) {
    const bool ascii = is_ascii(values);
    for (const auto& value : values) headers.emplace(key, ascii ? value : url_encode(value));
    if (!ascii) headers.emplace(key + "-encoded", "1");
  };
  if (request.paths) add("followpaths", *request.paths);
  add("exclude-patterns", request.exclude);
  return session.open("/moby.filesync.v1.FileSync/DiffCopy", std::move(headers));
}

Task<Result<std::shared_ptr<BuildKitSession>>> ClientDirectories::session_for(std::string dir) {
  // If several builds share the directory, it has a session of its own.
  const std::string session_id = option("local-sessionid:" + dir);
  if (session_id.empty()) co_return session_;
  co_return co_await deps_.sessions.find(session_id);
}

Task<Result<std::map<std::string, std::string>>> ClientDirectories::receive_files(std::string vertex_name,
                                                                                  std::string status,
                                                                                  DirectoryRequest request) {
  const std::string vertex = deps_.progress.start_vertex(vertex_name);
  int64_t bytes = 0;
  const auto receive = [&]() -> Task<Result<std::map<std::string, std::string>>> {
    CO_TRY(const auto session, co_await session_for(request.name));
    CO_TRY(const auto stream, request_directory(*session, request));
    co_return co_await receive_small_files(*stream, [&](int64_t total) { bytes = total; });
  };
  auto files = co_await receive();
  deps_.progress.report_status(vertex, status, bytes, /*total=*/0, /*completed=*/true);
  deps_.progress.finish_vertex(vertex, files ? "" : files.error().message);
  co_return files;
}

// Converts .dockerignore to the form that the client matches: clean paths relative to the context.
static Result<std::vector<std::string>> parse_ignore_lines(const std::string& text) {
  std::vector<std::string> out;
  TRY(const std::string plain, decode_text_file(text));
  for (const auto& line : split(plain, '\n')) {
    std::string_view pattern = trim(line);
    if (pattern.empty() || pattern.starts_with('#')) continue;
    const bool is_exception = pattern.starts_with('!');
    if (is_exception) pattern = trim(pattern.substr(1));
    out.push_back((is_exception ? "!" : "") + clean_path(pattern));
  }
  return out;
}

// Returns the name under which the client serves the main build context.
std::string ClientDirectories::context_name() const {
  const std::string name = option("contextkey");
  return name.empty() ? "context" : name;
}

Task<Result<std::string>> ClientDirectories::receive_ignore_file(std::string dir, std::string vertex_name) {
  const DirectoryRequest request{std::move(dir), std::vector<std::string>{".dockerignore"}, {}};
  CO_TRY(auto files, co_await receive_files(std::move(vertex_name), "transferring context:", request));
  co_return files[".dockerignore"];
}

// receive_dockerfile() has already set `ignore_text_` if there is a <Dockerfile>.dockerignore.
Task<Result<>> ClientDirectories::load_ignore_patterns() {
  if (!ignore_text_) {
    CO_TRY(ignore_text_, co_await receive_ignore_file(context_name(), "[internal] load .dockerignore"));
  }
  CO_TRY(ignore_, parse_ignore_lines(*ignore_text_));
  co_return Result<>{};
}

Task<Result<std::optional<std::string>>> ClientDirectories::receive_dockerfile(std::string file_name) {
  // The option "dockerfilekey" names the client directory that holds the Dockerfile. Without it, a build with
  // a remote context (the option "context") takes the Dockerfile from that context.
  const std::string key = option("dockerfilekey");
  const std::string dir_name = key.empty() ? "dockerfile" : key;
  if (key.empty() && !option("context").empty()) co_return std::nullopt;
  // The lowercase name is requested too, because "dockerfile" is the fallback for "Dockerfile".
  const std::vector<std::string> names = {file_name, file_name + ".dockerignore", lower(file_name)};
  CO_TRY(const auto files, co_await receive_files("[internal] load build definition from " + file_name,
                                                  "transferring dockerfile:", {dir_name, names, {}}));
  auto text = files.find(file_name);
  if (text == files.end() && file_name == "Dockerfile") text = files.find("dockerfile");
  if (text == files.end())
    co_return fail(Code::kInvalid,
                   "failed to read dockerfile: open " + file_name + ": no such file or directory");
  if (const auto dockerfile_ignore = files.find(file_name + ".dockerignore");
      dockerfile_ignore != files.end())
    ignore_text_ = dockerfile_ignore->second;
  co_return text->second;
}

// Acquires the copy that the previous build of this directory left. The key contains everything that the
// client reveals about the directory: its name and its location in a Git repository.
Task<Result<>> ClientDirectories::acquire_copy(std::string name) {
  std::vector<std::string> ignore = ignore_;
  // A named context has its own .dockerignore. The patterns of the main context do not apply to it.
  if (name != context_name()) {
    CO_TRY(const std::string text,
           co_await receive_ignore_file(name, "[context " + name + "] load .dockerignore"));
    CO_TRY(ignore, parse_ignore_lines(text));
  }
  const std::string shared_key = session_->shared_key() + option("sharedkey:localdir:" + name);
  const std::vector<std::string> key_parts = {shared_key.empty() ? build_ref_ : shared_key, name,
                                              option("vcs:source"), option("vcs:localdir:" + name)};
  // The key is the first 32 hex digits after "sha256:". Without a shared key, the copy is not kept.
  const std::string key = deps_.layers.sha256(scoped_key(deps_.policy, join(key_parts, "\n"))).substr(7, 32);
  CO_TRY(auto copy, co_await deps_.contexts.acquire(key, /*reusable=*/!shared_key.empty()));
  directories_[name] = {std::move(copy), std::nullopt, std::move(ignore)};
  co_return Result<>{};
}

Task<Result<BuildContext>> ClientDirectories::sync(std::string name,
                                                   std::optional<std::vector<std::string>> paths) {
  CO_TRY(const auto session, co_await session_for(name));
  if (!directories_.contains(name)) CO_TRYV(co_await acquire_copy(name));
  Directory& directory = directories_.at(name);

  const std::string vertex = deps_.progress.start_vertex(
      name == context_name() ? "[internal] load build context" : "[context " + name + "] load from client");
  int64_t bytes = 0;
  MonoTime last_report = deps_.loop.now();
  const auto on_progress = [&](int64_t total) {
    bytes = total;
    if (deps_.loop.now() - last_report < 100ms) return;
    last_report = deps_.loop.now();
    deps_.progress.report_status(vertex, "transferring context:", bytes, /*total=*/0, /*completed=*/false);
  };
  const DirectoryRequest request{name, std::move(paths), directory.ignore};
  // The file list is moved out and restored only on success, so that release() discards a partial copy.
  auto known_entries = directory.entries ? *std::exchange(directory.entries, std::nullopt)
                                         : std::exchange(directory.copy.entries, {});
  const bool is_first_transfer = known_entries.empty();
  const auto receive = [&]() -> Task<Result<ReceivedDirectory>> {
    CO_TRY(const auto stream, request_directory(*session, request));
    co_return co_await receive_directory(deps_.loop, *stream, directory.copy.path, std::move(known_entries),
                                         on_progress);
  };
  auto received = co_await receive();
  deps_.progress.report_status(vertex, "transferring context:", bytes, /*total=*/0, /*completed=*/true);
  deps_.progress.finish_vertex(vertex, received ? "" : received.error().message);
  if (!received) co_return std::unexpected(received.error());
  directory.entries = std::move(received->entries);
  if (is_first_transfer || received->changed) deps_.contexts.mark_changed(directory.copy);
  // The context needs no ignore patterns, because the client has already left out the excluded files.
  co_return BuildContext{
      directory.copy.path, {}, deps_.contexts.identity(directory.copy), std::move(received->resized_files)};
}

Task<Result<BuildContext>> ClientDirectories::sync_main(std::optional<std::vector<std::string>> paths) {
  auto lock = co_await mutex_.lock(deps_.loop);
  co_return co_await sync(context_name(), std::move(paths));
}

Task<Result<BuildContext>> ClientDirectories::sync_named(std::string name) {
  auto lock = co_await mutex_.lock(deps_.loop);
  if (const auto it = directories_.find(name); it != directories_.end() && it->second.entries)
    co_return BuildContext{it->second.copy.path, {}, deps_.contexts.identity(it->second.copy)};
  co_return co_await sync(std::move(name), std::nullopt);
}

Task<void> ClientDirectories::release() {
  auto directories = std::exchange(directories_, {});
  for (auto& [name, directory] : directories)
    co_await deps_.contexts.release(std::move(directory.copy), std::move(directory.entries));
}

}  // namespace panal
