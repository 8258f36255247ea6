// Requests the inputs of a build from its BuildKit client: directories, secrets, the SSH agent and registry
// credentials.
#include "base/path.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "build/buildkit/solve.h"
#include "filesync/proxy.h"
#include "image/git_reference.h"
#include "image/reference.h"

namespace panal {

Task<Result<std::shared_ptr<BuildKitSession>>> BuildKitSolve::session_for(std::string dir) {
  // set if several builds share the directory
  const std::string session_id = option("local-sessionid:" + dir);
  if (session_id.empty()) co_return session_;
  co_return co_await sessions_.find(session_id);
}

Task<Result<std::map<std::string, std::string>>> BuildKitSolve::receive_files(std::string vertex_name,
                                                                              std::string status,
                                                                              DirectoryRequest request) {
  const std::string vertex = progress.start_vertex(vertex_name);
  int64_t bytes = 0;
  const auto receive = [&]() -> Task<Result<std::map<std::string, std::string>>> {
    CO_TRY(const auto session, co_await session_for(request.name));
    co_return co_await receive_small_files(*session, request, [&](int64_t total) { bytes = total; });
  };
  auto files = co_await receive();
  progress.report_status(vertex, status, bytes, 0, true);
  progress.finish_vertex(vertex, files ? "" : files.error().message);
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

std::string BuildKitSolve::context_name() const {
  const std::string name = option("contextkey");
  return name.empty() ? "context" : name;
}

Task<Result<std::string>> BuildKitSolve::receive_ignore_file(std::string dir, std::string vertex_name) {
  const DirectoryRequest request{std::move(dir), std::vector<std::string>{".dockerignore"}, {}};
  CO_TRY(auto files, co_await receive_files(std::move(vertex_name), "transferring context:", request));
  co_return files[".dockerignore"];
}

Task<Result<>> BuildKitSolve::read_ignore() {
  if (!ignore_text_) {
    CO_TRY(ignore_text_, co_await receive_ignore_file(context_name(), "[internal] load .dockerignore"));
  }
  CO_TRY(ignore_, parse_ignore_lines(*ignore_text_));
  co_return Result<>{};
}

Source BuildKitSolve::upload_source(std::string address) {
  if (body) return body;
  const auto stream = std::make_shared<std::unique_ptr<RpcStream>>();
  const std::string path = address.substr(address.rfind('/'));
  return [this, stream, path]() -> Task<Result<std::string>> {
    if (!*stream) {
      CO_TRY(*stream, session_->open("/moby.upload.v1.Upload/Pull",
                                     {{"urlpath", path}, {"urlhost", "buildkit-session"}}));
    }
    co_return co_await read_data_chunk<kit::Bytes>(**stream, "upload");
  };
}

// The digest detects changes to one cached copy. It does not identify content across directories.
static std::string listing_digest(LayerStore& layers, const std::vector<kit::Stat>& entries) {
  const auto hasher = layers.hasher();
  for (const auto& entry : entries)
    hasher->update(entry.path() + '\0' + std::to_string(entry.mode()) + " " + std::to_string(entry.size()) +
                   " " + std::to_string(entry.modified()) + " " + std::to_string(entry.device_major()) + " " +
                   std::to_string(entry.device_minor()) + " " + entry.link() + '\0');
  return hasher->finish();
}

// Acquires the copy that the previous build of this directory left. The key contains everything that the
// client reveals about the directory: its name and its location in a Git repository.
Task<Result<>> BuildKitSolve::acquire_context_copy(std::string name) {
  std::vector<std::string> ignore = ignore_;
  if (name != context_name()) {
    CO_TRY(const std::string text,
           co_await receive_ignore_file(name, "[context " + name + "] load .dockerignore"));
    CO_TRY(ignore, parse_ignore_lines(text));
  }
  const std::string shared_key = session_->shared_key() + option("sharedkey:localdir:" + name);
  const std::vector<std::string> key_parts = {shared_key.empty() ? ref_ : shared_key, name,
                                              option("vcs:source"), option("vcs:localdir:" + name)};
  const std::string key = deps_.layers.sha256(join(key_parts, "\n")).substr(7, 32);
  CO_TRY(auto copy, co_await contexts_.acquire(key, !shared_key.empty()));
  received_[name] = {std::move(copy), std::nullopt, std::move(ignore)};
  co_return Result<>{};
}

Task<Result<BuildContext>> BuildKitSolve::sync_directory(std::string name,
                                                         std::optional<std::vector<std::string>> paths,
                                                         bool again) {
  auto lock = co_await receive_mutex_.lock(deps_.loop);
  CO_TRY(const auto session, co_await session_for(name));
  if (!received_.contains(name)) CO_TRYV(co_await acquire_context_copy(name));
  Received& received = received_.at(name);
  if (received.entries && !again)
    co_return BuildContext{received.copy.path, {}, contexts_.identity(received.copy)};
  const std::string vertex = progress.start_vertex(
      name == context_name() ? "[internal] load build context" : "[context " + name + "] load from client");
  int64_t bytes = 0;
  MonoTime last_report = deps_.loop.now();
  const auto on_progress = [&](int64_t total) {
    bytes = total;
    if (deps_.loop.now() - last_report < 100ms) return;
    last_report = deps_.loop.now();
    progress.report_status(vertex, "transferring context:", bytes, 0, false);
  };
  const DirectoryRequest request{name, std::move(paths), received.ignore};
  auto known_entries = received.entries ? *std::exchange(received.entries, std::nullopt)
                                        : std::exchange(received.copy.entries, {});
  const std::string old_digest = known_entries.empty() ? "" : listing_digest(deps_.layers, known_entries);
  auto entries = co_await receive_directory(deps_.loop, *session, request, received.copy.path,
                                            std::move(known_entries), on_progress);
  progress.report_status(vertex, "transferring context:", bytes, 0, true);
  progress.finish_vertex(vertex, entries ? "" : entries.error().message);
  if (!entries) co_return std::unexpected(entries.error());
  received.entries = std::move(*entries);
  if (old_digest.empty() || old_digest != listing_digest(deps_.layers, *received.entries))
    contexts_.mark_changed(received.copy);
  co_return BuildContext{received.copy.path, {}, contexts_.identity(received.copy)};
}

Task<Result<BuildContext>> BuildKitSolve::load_context(std::optional<std::vector<std::string>> paths) {
  return sync_directory(context_name(), std::move(paths), true);
}

// Waits for another build of the same bake, and returns its image for the platform that is being built.
Task<Result<std::string>> BuildKitSolve::wait_for_input(std::string input) {
  const auto it = inputs_.find(input);
  if (it == inputs_.end()) co_return fail(Code::kInvalid, "unknown build input " + input);
  const auto outcome = it->second;
  while (!outcome->finished && !cancelled_) (void)co_await outcome->changed.wait(deps_.loop, 1s);
  if (cancelled_) co_return fail(Code::kCancelled, "the build was cancelled");
  if (outcome->images.empty()) co_return std::unexpected(outcome->error);
  const ImagePlatform& platform = targets_[current_target_].platform;
  for (const auto& image : outcome->images)
    if (outcome->images.size() == 1 || image.platform.text() == platform.text()) co_return image.id;
  co_return fail(Code::kNotFound, "build input " + input + " has no result for platform " + platform.text());
}

// Clients and BuildKit name a context like an image, without the default registry and tag.
static std::string short_context_name(const std::string& name) {
  const auto ref = parse_reference(name);
  const std::string familiar = ref ? ref->familiar() : name;
  constexpr std::string_view kLatest = ":latest";
  return familiar.ends_with(kLatest) ? familiar.substr(0, familiar.size() - kLatest.size()) : familiar;
}

Task<Result<std::optional<NamedContext>>> BuildKitSolve::find_named_context(std::string name) {
  const ImagePlatform platform = targets_[current_target_].platform;
  const std::string short_name = short_context_name(name);
  std::string value;
  for (const std::string& key : {short_name + "::" + platform.text(), name, short_name})
    if (value.empty()) value = option("context:" + key);
  if (value.empty()) co_return std::nullopt;
  const auto strip_prefix = [&value](std::string_view prefix) {
    return value.starts_with(prefix) ? std::optional(value.substr(prefix.size())) : std::nullopt;
  };
  NamedContext out;
  if (const auto local = strip_prefix("local:")) {
    CO_TRY(out.files, co_await sync_directory(*local, std::nullopt, false));
  } else if (const auto image = strip_prefix("docker-image://")) {
    out.image_name = *image;
  } else if (const auto input = strip_prefix("input:")) {
    CO_TRY(out.image_id, co_await wait_for_input(*input));
  } else if (const auto layout = strip_prefix("oci-layout://"); layout && layout->contains('@')) {
    const ClientContentStore store(session_, "oci:" + layout->substr(0, layout->find_first_of(":@")));
    const ClientOciLayout directory(deps_.loop, deps_.images, deps_.layers, store);
    CO_TRY(out.image_id, co_await directory.import_image(layout->substr(layout->find('@') + 1), platform));
  } else if (is_git_repository(value) || value.starts_with("http://") || value.starts_with("https://")) {
    out.url = value;
  } else {
    co_return fail(Code::kUnsupported,
                   "--build-context " + name + "=" + value.substr(0, 256) + " is not supported yet");
  }
  co_return out;
}

Task<Result<std::optional<std::string>>> BuildKitSolve::get_secret(std::string id) {
  kit::SecretRequest request;
  request.set_id(id);
  auto response =
      co_await session_->call("/moby.buildkit.secrets.v1.Secrets/GetSecret", request.SerializeAsString());
  if (!response && response.error().code == Code::kNotFound) co_return std::nullopt;
  CO_TRYV(response);
  kit::Bytes data;
  if (!data.ParseFromString(*response)) co_return fail(Code::kInvalid, "the client sent a malformed secret");
  co_return std::move(*data.mutable_data());
}

Task<std::vector<CacheImage>> BuildKitSolve::import_caches() { return caches_->import_all(cache_imports_); }

Task<Result<RegistryAuth>> BuildKitSolve::get_credentials(std::string registry) {
  kit::CredentialsRequest request;
  request.set_host(registry == "docker.io" ? "registry-1.docker.io" : registry);
  CO_TRY(const std::string response,
         co_await session_->call("/moby.filesync.v1.Auth/Credentials", request.SerializeAsString()));
  kit::Credentials credentials;
  if (!credentials.ParseFromString(response))
    co_return fail(Code::kInvalid, "the client sent malformed registry credentials");
  RegistryAuth out;
  out.server_address = registry;
  out.username = credentials.username();
  (out.username.empty() ? out.identity_token : out.password) = credentials.secret();
  co_return out;
}

// Forwards one connection from a process in the container to the client's SSH agent.
Task<void> BuildKitSolve::forward_agent_connection(Stream& local, std::string id) {
  auto opened = session_->open("/moby.sshforward.v1.SSH/ForwardAgent", {{"buildkit.ssh.id", id}});
  if (!opened) co_return;
  const auto remote = std::move(*opened);
  Scope scope;
  const auto copy_to_container = [&]() -> Task<void> {
    co_await copy_from_rpc_stream(*remote, local);
    local.close();
  };
  scope.spawn(copy_to_container());
  co_await copy_to_rpc_stream(local, *remote);
  remote->cancel();
  co_await scope.join();
}

Task<Result<std::unique_ptr<LocalListener>>> BuildKitSolve::forward_ssh_agent(std::string id,
                                                                              std::string path) {
  kit::SecretRequest request;  // CheckAgentRequest has the same fields
  request.set_id(id);
  const auto check =
      co_await session_->call("/moby.sshforward.v1.SSH/CheckAgent", request.SerializeAsString());
  if (!check) co_return std::unique_ptr<LocalListener>();
  co_return deps_.listen(path, [this, id](Stream& local) { return forward_agent_connection(local, id); });
}

}  // namespace panal
