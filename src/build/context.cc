// Where a build's files come from: a tar in the request, or an address.
#include <fcntl.h>

#include "base/archive_magic.h"
#include "base/fd.h"
#include "base/text.h"
#include "build/builder.h"
#include "engine/images/registry/redirects.h"
#include "image/git_reference.h"
#include "io/file_source.h"

namespace panal {

static constexpr int64_t kMostRemote = 64LL << 30;
static constexpr size_t kMaxDockerfileBytes = 16 << 20;

// The header that the client's secrets GIT_AUTH_HEADER or GIT_AUTH_TOKEN give; one named NAME.HOST comes
// first.
static Task<std::string> git_authorization(BuildClient& client, std::string url) {
  const size_t begin = url.find("//") + 2;
  const std::string authority = url.substr(begin, url.find('/', begin) - begin);
  const std::vector<std::string> suffixes = {"." + authority.substr(authority.rfind('@') + 1), ""};
  for (const auto& suffix : suffixes) {
    // A client that was given no secrets does not offer the service, so an error means that there is none.
    if (const auto header = co_await client.secret("GIT_AUTH_HEADER" + suffix); header && *header)
      co_return std::string(trim(**header));
    if (const auto token = co_await client.secret("GIT_AUTH_TOKEN" + suffix); token && *token)
      co_return "basic " + base64("x-access-token:" + std::string(trim(**token)));
  }
  co_return "";
}

// Checks out with the credentials of a BuildKit client: its secrets for HTTP, its default agent for SSH.
static Task<Result<>> check_out_as_client(BuildParts& parts, BuildClient& client, RepositoryWish wish) {
  const std::string directory = wish.private_dir;
  CO_TRYV(parts.layers.mount_shm(directory, 1 << 20, Layers::Ids::kAsStored));
  std::unique_ptr<LocalListener> agent;
  const auto work = [&]() -> Task<Result<>> {
    if (wish.url.starts_with("http")) {
      wish.authorization = co_await git_authorization(client, wish.url);
    } else if (!wish.url.starts_with("git://")) {
      CO_TRY(agent, co_await client.agent("default", directory + "/agent"));
      if (agent) wish.ssh_agent = directory + "/agent";
    }
    co_return co_await parts.repositories.check_out(wish);
  };
  auto done = co_await work();
  if (agent) co_await agent->end();
  parts.layers.unmount_shm(directory);
  co_return done;
}

Task<Result<std::string>> Build::check_out(std::string remote, bool keep_git_dir, std::string commit) {
  CO_TRY(const GitReference from, parse_git_reference(remote));
  if (!commit.empty() && !from.commit.empty() && commit != from.commit)
    co_return fail(Code::kInvalid,
                   "checksum mismatch \"" + commit + "\" != \"" + from.commit.substr(0, 128) + "\"");
  RepositoryWish wish;
  wish.url = from.url;
  wish.ref = from.ref;
  wish.commit = commit.empty() ? from.commit : std::move(commit);
  wish.dir = new_path("repository");
  wish.keep_git_dir = from.keep_git_dir.value_or(keep_git_dir);
  wish.submodules = from.submodules;
  CO_TRYV(make_dirs(wish.dir, 0755));
  const std::string dir = wish.dir;
  if (client_) {
    wish.private_dir = new_path("git");
    CO_TRYV(co_await check_out_as_client(parts_, *client_, std::move(wish)));
  } else {
    CO_TRYV(co_await parts_.repositories.check_out(std::move(wish)));
  }
  if (from.folder.empty()) co_return dir;
  const std::string shown = new_path("bind");
  CO_TRYV(parts_.layers.bind_in_root(dir, from.folder, shown));
  co_return shown;
}

// The CLI's tar with a Dockerfile from standard input ends with its last file's last byte; the block is
// filled up here.
static Source whole_blocks(Source body, Hasher& hasher) {
  const auto bytes = std::make_shared<size_t>(0);
  return [body = std::move(body), bytes, &hasher]() -> Task<Result<std::string>> {
    CO_TRY(std::string piece, co_await body());
    if (piece.empty() && *bytes % 512) piece.assign(512 - *bytes % 512, '\0');
    *bytes += piece.size();
    hasher.add(piece);
    co_return piece;
  };
}

// Everything in a context is root's.
Task<Result<>> Build::unpack(Source tar, std::string root) {
  Tree tree;
  tree.root = std::move(root);
  Placing placing;
  placing.owner = {0, 0};
  co_return co_await parts_.files.write(std::move(tree), "/", placing, std::move(tar));
}

// Appends to `data` until it has `bytes` or the source ends.
static Task<Result<>> read_at_least(const Source& source, size_t bytes, std::string& data) {
  while (data.size() < bytes) {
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

Task<Result<>> Build::take_context(Source body) {
  if (!request_.remote.empty()) co_return co_await take_remote();
  if (client_) {  // BuildKit also accepts a Dockerfile in place of the archive
    std::string begin;
    CO_TRYV(co_await read_at_least(body, kArchiveMagicBytes, begin));
    if (!is_archive(begin)) {
      if (begin.size() >= kArchiveMagicBytes)
        CO_TRYV(co_await read_at_least(body, kMaxDockerfileBytes, begin));
      if (begin.size() >= kMaxDockerfileBytes)
        co_return fail(Code::kTooLarge, "the build context is neither a tar archive nor a Dockerfile");
      request_.dockerfile = "Dockerfile";
      co_return write_file(context_.root + "/Dockerfile", begin, 0644);
    }
    body = with_prefix(std::move(begin), std::move(body));
  }
  const auto hasher = parts_.layers.hasher();
  CO_TRYV(co_await unpack(whole_blocks(std::move(body), *hasher), context_.root));
  context_.identity = hasher->end();
  co_return Result<>{};
}

Task<Result<>> Build::take_remote() {
  const bool keep_git_dir = client_ && parse_bool(argument("BUILDKIT_CONTEXT_KEEP_GIT_DIR")) == true;
  CO_TRY(context_, co_await fetch_context(request_.remote, keep_git_dir));
  if (context_.only_dockerfile) request_.dockerfile = "Dockerfile";  // whatever was asked for
  co_return Result<>{};
}

Task<Result<std::string>> Build::fetch(std::string address, BuildClient& client) {
  client_ = &client;
  CO_TRYV(begin());
  CO_TRY(const BuildContext context, co_await fetch_context(std::move(address)));
  co_return context.root;
}

Task<Result<BuildContext>> Build::fetch_context(std::string url, bool keep_git_dir) {
  BuildContext out;
  if (is_repository(url)) {
    CO_TRY(out.root, co_await check_out(url, keep_git_dir));
    co_return out;
  }
  if (!url.starts_with("http://") && !url.starts_with("https://"))
    co_return fail(Code::kInvalid,
                   "remote context is neither a URL nor a git repository: " + url.substr(0, 256));
  const std::string file = new_path("remote");
  HttpCall get{.url = url, .save_file = file, .limit_bytes = kMostRemote, .halt = halt_};
  CO_TRY(HttpAnswer answer, co_await follow_redirects(parts_.http, std::move(get)));
  if (answer.status != 200)
    co_return fail(Code::kInvalid,
                   "error downloading remote context " + url + ": status " + std::to_string(answer.status));
  out.root = new_path("context");
  CO_TRYV(make_dirs(out.root, 0755));
  const auto opened = std::make_shared<Fd>(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  std::string begin(kArchiveMagicBytes, '\0');
  if (!*opened || ::pread(opened->get(), begin.data(), begin.size(), 0) < 0)
    co_return fail(sys_error(errno, "read", file));
  // Servers label a Dockerfile in many ways, so the content decides. Very old tar formats have no magic.
  if (!is_archive(begin) && !answer.headers["content-type"].contains("tar")) {
    out.only_dockerfile = true;
    CO_TRY(const std::string text, read_file(file, kMaxDockerfileBytes));
    CO_TRYV(write_file(out.root + "/Dockerfile", text, 0644));
    co_return out;
  }
  CO_TRYV(co_await unpack(file_source(parts_.loop, opened), out.root));
  co_return out;
}

}  // namespace panal
