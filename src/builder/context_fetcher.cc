#include "builder/context_fetcher.h"

#include <fcntl.h>

#include "base/archive_magic.h"
#include "base/fd.h"
#include "base/text.h"
#include "engine/images/registry/redirects.h"
#include "io/file_source.h"
#include "model/git_reference.h"

namespace panal {

static constexpr int64_t kMaxRemoteContextBytes = 64LL << 30;
static constexpr size_t kMaxDockerfileBytes = 16 << 20;

// Returns the Authorization header from the client's secret GIT_AUTH_HEADER or GIT_AUTH_TOKEN. A secret named
// NAME.HOST takes precedence.
static Task<std::string> git_authorization(BuildClient& client, std::string url) {
  const size_t host_start = url.find("//") + 2;
  const std::string authority = url.substr(host_start, url.find('/', host_start) - host_start);
  const std::vector<std::string> suffixes = {"." + authority.substr(authority.rfind('@') + 1), ""};
  for (const auto& suffix : suffixes) {
    // A client that was given no secrets does not offer the service, so an error means that there is none.
    if (const auto header = co_await client.get_secret("GIT_AUTH_HEADER" + suffix); header && *header)
      co_return std::string(trim(**header));
    if (const auto token = co_await client.get_secret("GIT_AUTH_TOKEN" + suffix); token && *token)
      co_return "basic " + base64_encode("x-access-token:" + std::string(trim(**token)));
  }
  co_return "";
}

// Checks out with the credentials of a BuildKit client: its secrets for HTTP, its default agent for SSH.
static Task<Result<>> check_out_with_client_credentials(BuildDeps& deps, BuildClient& client,
                                                        GitCheckoutOptions options) {
  // The private directory is a tmpfs of 1 MiB, so that credentials never reach the disk.
  const std::string directory = options.private_dir;
  CO_TRYV(deps.layers.mount_shm(directory, 1 << 20, LayerStore::IdMapping::kAsStored));
  std::unique_ptr<LocalListener> agent;
  // The lambda lets the cleanup below run after an early return, too.
  const auto work = [&]() -> Task<Result<>> {
    // The git:// protocol has no authentication, and every remaining URL is for SSH.
    if (options.url.starts_with("http")) {
      options.authorization = co_await git_authorization(client, options.url);
    } else if (!options.url.starts_with("git://")) {
      CO_TRY(agent, co_await client.forward_ssh_agent("default", directory + "/agent"));
      if (agent) options.ssh_agent = directory + "/agent";
    }
    co_return co_await deps.repositories.checkout(options);
  };
  auto result = co_await work();
  if (agent) co_await agent->shutdown();
  deps.layers.detach_mounts(directory);
  co_return result;
}

Task<Result<std::string>> ContextFetcher::check_out(std::string remote, bool keep_git_dir,
                                                    std::string commit) {
  if (policy_) CO_TRYV(policy_->check_download());
  CO_TRY(const GitReference reference, parse_git_reference(remote));
  if (!commit.empty() && !reference.commit.empty() && commit != reference.commit)
    co_return fail(Code::kInvalid,
                   "checksum mismatch \"" + commit + "\" != \"" + reference.commit.substr(0, 128) + "\"");
  GitCheckoutOptions options;
  options.url = reference.url;
  options.ref = reference.ref;
  options.commit = commit.empty() ? reference.commit : commit;
  CO_TRY(options.dir, workspace_.new_dir("repository", 0755));
  options.keep_git_dir = reference.keep_git_dir.value_or(keep_git_dir);
  options.submodules = reference.submodules;
  const std::string dir = options.dir;
  if (client_) {
    options.private_dir = workspace_.new_path("git");
    CO_TRYV(co_await check_out_with_client_credentials(deps_, *client_, std::move(options)));
  } else {
    CO_TRYV(co_await deps_.repositories.checkout(std::move(options)));
  }
  if (reference.subdir.empty()) co_return dir;
  // The subdirectory is resolved inside the checkout and bind-mounted, so that a symlink cannot lead outside.
  const std::string subdir_mount = workspace_.new_path("bind");
  CO_TRYV(deps_.layers.bind_in_root(dir, reference.subdir, subdir_mount));
  co_return subdir_mount;
}

// Returns a source that pads `body` to whole tar blocks and feeds it to `hasher`. When the Dockerfile comes
// from standard input, the CLI's archive ends without padding after the last file.
static Source pad_to_tar_blocks(Source body, Hasher& hasher) {
  const auto bytes = std::make_shared<size_t>(0);
  return [body = std::move(body), bytes, &hasher]() -> Task<Result<std::string>> {
    CO_TRY(std::string chunk, co_await body());
    if (chunk.empty() && *bytes % 512) chunk.assign(512 - *bytes % 512, '\0');
    *bytes += chunk.size();
    hasher.update(chunk);
    co_return chunk;
  };
}

// Extracts the archive into the directory `root`, and makes the root user the owner of all files.
Task<Result<>> ContextFetcher::extract(Source tar, std::string root) {
  RootfsView tree;
  tree.root = std::move(root);
  ExtractOptions extract_options;
  extract_options.owner = {0, 0};
  co_return co_await deps_.files.extract_archive(std::move(tree), "/", extract_options, std::move(tar));
}

// Appends to `data` until it has `min_bytes` or the source ends.
static Task<Result<>> read_at_least(const Source& source, size_t min_bytes, std::string& data) {
  while (data.size() < min_bytes) {
    CO_TRY(const std::string chunk, co_await source());
    if (chunk.empty()) break;
    data += chunk;
  }
  co_return Result<>{};
}

static Source with_prefix(std::string prefix, Source rest) {
  const auto first = std::make_shared<std::string>(std::move(prefix));
  return [first, rest = std::move(rest)]() -> Task<Result<std::string>> {
    if (!first->empty()) co_return std::exchange(*first, "");
    co_return co_await rest();
  };
}

Task<Result<BuildContext>> ContextFetcher::read_body(Source body) {
  BuildContext context;
  CO_TRY(context.root, workspace_.new_dir("context", 0755));
  // Only BuildKit accepts a bare Dockerfile as the body, so only then are the first bytes examined.
  if (client_) {
    std::string head;
    CO_TRYV(co_await read_at_least(body, kArchiveMagicBytes, head));
    if (!is_archive(head)) {
      // A shorter head means that the body has already ended.
      if (head.size() >= kArchiveMagicBytes) CO_TRYV(co_await read_at_least(body, kMaxDockerfileBytes, head));
      if (head.size() >= kMaxDockerfileBytes)
        co_return fail(Code::kTooLarge, "the build context is neither a tar archive nor a Dockerfile");
      CO_TRYV(write_file(context.root + "/Dockerfile", head, 0644));
      context.only_dockerfile = true;
      co_return context;
    }
    body = with_prefix(std::move(head), std::move(body));
  }

  // The archive's digest becomes the context's identity, which is equal for equal content.
  const auto hasher = deps_.layers.hasher();
  CO_TRYV(co_await extract(pad_to_tar_blocks(std::move(body), *hasher), context.root));
  context.identity = hasher->finish();
  co_return context;
}

Task<Result<BuildContext>> ContextFetcher::fetch(std::string url, bool keep_git_dir) {
  if (policy_) CO_TRYV(policy_->check_download());
  BuildContext out;
  if (is_git_repository(url)) {
    CO_TRY(out.root, co_await check_out(url, keep_git_dir));
    co_return out;
  }
  if (!url.starts_with("http://") && !url.starts_with("https://"))
    co_return fail(Code::kInvalid,
                   "remote context is neither a URL nor a git repository: " + url.substr(0, 256));
  const std::string file = workspace_.new_path("remote");
  HttpClientRequest download{
      .url = url, .save_file = file, .limit_bytes = kMaxRemoteContextBytes, .cancel = cancel_};
  CO_TRY(HttpResponse response, co_await follow_redirects(deps_.http, std::move(download)));
  if (response.status != 200)
    co_return fail(Code::kInvalid,
                   "error downloading remote context " + url + ": status " + std::to_string(response.status));
  CO_TRY(out.root, workspace_.new_dir("context", 0755));
  const auto fd = std::make_shared<Fd>(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  std::string head(kArchiveMagicBytes, '\0');
  if (!*fd || ::pread(fd->get(), head.data(), head.size(), 0) < 0)
    co_return fail(sys_error(errno, "read", file));
  // Servers label a Dockerfile in many ways, so the content decides. Very old tar formats have no magic.
  if (!is_archive(head) && !response.headers["content-type"].contains("tar")) {
    out.only_dockerfile = true;
    CO_TRY(const std::string text, read_file(file, kMaxDockerfileBytes));
    CO_TRYV(write_file(out.root + "/Dockerfile", text, 0644));
    co_return out;
  }
  CO_TRYV(co_await extract(file_source(deps_.loop, fd), out.root));
  co_return out;
}

}  // namespace panal
