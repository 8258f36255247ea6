// What a build's client hands over when it is asked: folders, secrets, its SSH agent, passwords.
#include "base/path.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "build/buildkit/solve.h"
#include "filesync/proxy.h"
#include "image/git_reference.h"
#include "image/reference.h"

namespace panal {

Task<Result<std::shared_ptr<KitSession>>> KitSolve::session_for(std::string folder) {
  const std::string other = option("local-sessionid:" + folder);  // one session for all builds of a folder
  if (other.empty()) co_return session_;
  co_return co_await sessions_.find(other);
}

Task<Result<std::map<std::string, std::string>>> KitSolve::texts(std::string vertex_name, std::string status,
                                                                 FolderWish wish) {
  const std::string vertex = progress.open(vertex_name);
  int64_t bytes = 0;
  const auto receive = [&]() -> Task<Result<std::map<std::string, std::string>>> {
    CO_TRY(const auto session, co_await session_for(wish.name));
    co_return co_await receive_texts(*session, wish, [&](int64_t total) { bytes = total; });
  };
  auto files = co_await receive();
  progress.status(vertex, status, bytes, 0, true);
  progress.done(vertex, files ? "" : files.error().message);
  co_return files;
}

// Lines as the client matches them: clean paths below the context.
static Result<std::vector<std::string>> ignore_lines(const std::string& text) {
  std::vector<std::string> out;
  TRY(const std::string plain, plain_text(text));
  for (const auto& line : split(plain, '\n')) {
    std::string_view pattern = trim(line);
    if (pattern.empty() || pattern.starts_with('#')) continue;
    const bool except = pattern.starts_with('!');
    if (except) pattern = trim(pattern.substr(1));
    out.push_back((except ? "!" : "") + clean_path(pattern));
  }
  return out;
}

std::string KitSolve::context_name() const {
  const std::string name = option("contextkey");
  return name.empty() ? "context" : name;
}

Task<Result<std::string>> KitSolve::ignore_file(std::string folder, std::string vertex_name) {
  const FolderWish request{std::move(folder), std::vector<std::string>{".dockerignore"}, {}};
  CO_TRY(auto files, co_await texts(std::move(vertex_name), "transferring context:", request));
  co_return files[".dockerignore"];
}

Task<Result<>> KitSolve::read_ignore() {
  if (!ignore_text_) {
    CO_TRY(ignore_text_, co_await ignore_file(context_name(), "[internal] load .dockerignore"));
  }
  CO_TRY(ignore_, ignore_lines(*ignore_text_));
  co_return Result<>{};
}

Source KitSolve::upload(std::string address) {
  if (body) return body;
  const auto stream = std::make_shared<std::unique_ptr<RpcStream>>();
  const std::string path = address.substr(address.rfind('/'));
  return [this, stream, path]() -> Task<Result<std::string>> {
    if (!*stream) {
      CO_TRY(*stream, session_->open("/moby.upload.v1.Upload/Pull",
                                     {{"urlpath", path}, {"urlhost", "buildkit-session"}}));
    }
    co_return co_await next_data<kit::Bytes>(**stream, "upload");
  };
}

// Tells whether one copy has changed. It says nothing about the content of any other directory.
static std::string listing_digest(Layers& layers, const std::vector<kit::Stat>& entries) {
  const auto hasher = layers.hasher();
  for (const auto& e : entries)
    hasher->add(e.path() + '\0' + std::to_string(e.mode()) + " " + std::to_string(e.size()) + " " +
                std::to_string(e.modified()) + " " + std::to_string(e.device_major()) + " " +
                std::to_string(e.device_minor()) + " " + e.link() + '\0');
  return hasher->end();
}

// Takes the copy that the previous build of this directory left. The key has everything that the client
// reveals about the directory: its name, and its place in a Git repository.
Task<Result<>> KitSolve::take_copy(std::string name) {
  std::vector<std::string> ignore = ignore_;
  if (name != context_name()) {
    CO_TRY(const std::string text, co_await ignore_file(name, "[context " + name + "] load .dockerignore"));
    CO_TRY(ignore, ignore_lines(text));
  }
  const std::string shared = session_->shared_key() + option("sharedkey:localdir:" + name);
  const std::vector<std::string> parts = {shared.empty() ? ref_ : shared, name, option("vcs:source"),
                                          option("vcs:localdir:" + name)};
  const std::string key = p_.layers.sha256(join(parts, "\n")).substr(7, 32);
  CO_TRY(auto copy, co_await folders_.take(key, !shared.empty()));
  received_[name] = {std::move(copy), std::nullopt, std::move(ignore)};
  co_return Result<>{};
}

Task<Result<BuildContext>> KitSolve::folder(std::string name, std::optional<std::vector<std::string>> paths,
                                            bool again) {
  auto held = co_await receiving_.lock(p_.loop);
  CO_TRY(const auto session, co_await session_for(name));
  if (!received_.contains(name)) CO_TRYV(co_await take_copy(name));
  Received& r = received_.at(name);
  if (r.entries && !again) co_return BuildContext{r.folder.path, {}, folders_.identity(r.folder)};
  const std::string vertex = progress.open(
      name == context_name() ? "[internal] load build context" : "[context " + name + "] load from client");
  int64_t bytes = 0;
  MonoTime told = p_.loop.now();
  const auto came = [&](int64_t total) {
    bytes = total;
    if (p_.loop.now() - told < 100ms) return;
    told = p_.loop.now();
    progress.status(vertex, "transferring context:", bytes, 0, false);
  };
  const FolderWish wish{name, std::move(paths), r.ignore};
  auto known = r.entries ? *std::exchange(r.entries, std::nullopt) : std::exchange(r.folder.entries, {});
  const std::string before = known.empty() ? "" : listing_digest(p_.layers, known);
  auto entries = co_await receive_folder(p_.loop, *session, wish, r.folder.path, std::move(known), came);
  progress.status(vertex, "transferring context:", bytes, 0, true);
  progress.done(vertex, entries ? "" : entries.error().message);
  if (!entries) co_return std::unexpected(entries.error());
  r.entries = std::move(*entries);
  if (before.empty() || before != listing_digest(p_.layers, *r.entries)) folders_.mark_changed(r.folder);
  co_return BuildContext{r.folder.path, {}, folders_.identity(r.folder)};
}

Task<Result<BuildContext>> KitSolve::context(std::optional<std::vector<std::string>> paths) {
  return folder(context_name(), std::move(paths), true);
}

// Waits for another build of the same bake, and returns its image for the platform that is being built.
Task<Result<std::string>> KitSolve::result_of(std::string input) {
  const auto it = inputs_.find(input);
  if (it == inputs_.end()) co_return fail(Code::kInvalid, "unknown build input " + input);
  const auto other = it->second;
  while (!other->ended && !halted_) (void)co_await other->changed.wait(p_.loop, 1s);
  if (halted_) co_return fail(Code::kCancelled, "the build was cancelled");
  if (other->images.empty()) co_return std::unexpected(other->error);
  const ImagePlatform& wanted = targets_[at_].platform;
  for (const auto& image : other->images)
    if (other->images.size() == 1 || image.platform.text() == wanted.text()) co_return image.id;
  co_return fail(Code::kNotFound, "build input " + input + " has no result for platform " + wanted.text());
}

// Clients and BuildKit name a context like an image, without the default registry and tag.
static std::string short_context_name(const std::string& name) {
  const auto ref = parse_reference(name);
  const std::string familiar = ref ? ref->familiar() : name;
  constexpr std::string_view kLatest = ":latest";
  return familiar.ends_with(kLatest) ? familiar.substr(0, familiar.size() - kLatest.size()) : familiar;
}

Task<Result<std::optional<NamedContext>>> KitSolve::named(std::string name) {
  const ImagePlatform platform = targets_[at_].platform;
  const std::string short_name = short_context_name(name);
  std::string value;
  for (const std::string& key : {short_name + "::" + platform.text(), name, short_name})
    if (value.empty()) value = option("context:" + key);
  if (value.empty()) co_return std::nullopt;
  const auto rest = [&value](std::string_view prefix) {
    return value.starts_with(prefix) ? std::optional(value.substr(prefix.size())) : std::nullopt;
  };
  NamedContext out;
  if (const auto local = rest("local:")) {
    CO_TRY(out.folder, co_await folder(*local, std::nullopt, false));
  } else if (const auto image = rest("docker-image://")) {
    out.image_name = *image;
  } else if (const auto input = rest("input:")) {
    CO_TRY(out.image_id, co_await result_of(*input));
  } else if (const auto layout = rest("oci-layout://"); layout && layout->contains('@')) {
    const KitContent store(session_, "oci:" + layout->substr(0, layout->find_first_of(":@")));
    const ClientLayout directory(p_.loop, p_.images, p_.layers, store);
    CO_TRY(out.image_id, co_await directory.import_image(layout->substr(layout->find('@') + 1), platform));
  } else if (is_repository(value) || value.starts_with("http://") || value.starts_with("https://")) {
    out.address = value;
  } else {
    co_return fail(Code::kUnsupported,
                   "--build-context " + name + "=" + value.substr(0, 256) + " is not supported yet");
  }
  co_return out;
}

Task<Result<std::optional<std::string>>> KitSolve::secret(std::string id) {
  kit::SecretRequest request;
  request.set_id(id);
  auto reply =
      co_await session_->call("/moby.buildkit.secrets.v1.Secrets/GetSecret", request.SerializeAsString());
  if (!reply && reply.error().code == Code::kNotFound) co_return std::nullopt;
  CO_TRYV(reply);
  kit::Bytes data;
  if (!data.ParseFromString(*reply)) co_return fail(Code::kInvalid, "the client sent a malformed secret");
  co_return std::move(*data.mutable_data());
}

Task<std::vector<CacheImage>> KitSolve::caches() { return caches_->find(cache_imports_); }

Task<Result<RegistryAuth>> KitSolve::credentials(std::string registry) {
  kit::CredentialsRequest request;
  request.set_host(registry == "docker.io" ? "registry-1.docker.io" : registry);
  CO_TRY(const std::string reply,
         co_await session_->call("/moby.filesync.v1.Auth/Credentials", request.SerializeAsString()));
  kit::Credentials found;
  if (!found.ParseFromString(reply))
    co_return fail(Code::kInvalid, "the client sent malformed registry credentials");
  RegistryAuth out;
  out.server_address = registry;
  out.username = found.username();
  (out.username.empty() ? out.identity_token : out.password) = found.secret();
  co_return out;
}

// One connection of a program in the container to the agent of the client.
Task<void> KitSolve::forward(Stream& local, std::string id) {
  auto opened = session_->open("/moby.sshforward.v1.SSH/ForwardAgent", {{"buildkit.ssh.id", id}});
  if (!opened) co_return;
  const auto remote = std::move(*opened);
  Scope scope;
  const auto back = [&]() -> Task<void> {
    co_await take_bytes(*remote, local);
    local.close();
  };
  scope.spawn(back());
  co_await send_bytes(local, *remote);
  remote->cancel();
  co_await scope.join();
}

Task<Result<std::unique_ptr<LocalListener>>> KitSolve::agent(std::string id, std::string path) {
  kit::SecretRequest request;  // of the same form
  request.set_id(id);
  const auto there =
      co_await session_->call("/moby.sshforward.v1.SSH/CheckAgent", request.SerializeAsString());
  if (!there) co_return std::unique_ptr<LocalListener>();
  co_return p_.listen(path, [this, id](Stream& local) { return forward(local, id); });
}

}  // namespace panal
