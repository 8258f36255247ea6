// Adds the build context and the Dockerfile to a build request. The context is a local directory, a URL or
// stdin.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "cli/build/request/build_request.h"

namespace panal::cli {

namespace fs = std::filesystem;

static constexpr size_t kMaxDockerfileBytes = 64 << 20;

bool is_remote_context(const std::string& location) {
  constexpr std::string_view kPrefixes[] = {"http://", "https://", "git://", "ssh://", "git@", "github.com/"};
  return std::ranges::any_of(kPrefixes,
                             [&](std::string_view prefix) { return location.starts_with(prefix); });
}

std::string read_stdin_prefix(size_t bytes) {
  std::string out(bytes, '\0');
  size_t filled = 0;
  while (filled < bytes) {
    const ssize_t n = ::read(0, out.data() + filled, bytes - filled);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) break;
    filled += static_cast<size_t>(n);
  }
  out.resize(filled);
  return out;
}

BuildRequest::~BuildRequest() {
  for (const auto& dir : temp_dirs) (void)remove_tree(dir);
}

Result<std::string> make_temp_dir(BuildRequest& build) {
  std::string dir = (fs::temp_directory_path() / "panal-build-XXXXXX").string();
  if (!::mkdtemp(dir.data())) return fail(sys_error(errno, "mkdtemp", dir));
  build.temp_dirs.push_back(dir);
  return dir;
}

// Saves a Dockerfile from stdin to a temporary directory, which the builder then reads. `prefix` holds the
// bytes that the caller has already read.
static Result<> save_stdin_dockerfile(const std::string& prefix, BuildRequest& build) {
  TRY(const std::string rest, read_all(0, kMaxDockerfileBytes));
  TRY(const std::string dir, make_temp_dir(build));
  TRYV(write_file(dir + "/Dockerfile", prefix + rest));
  build.resources.local_dirs["dockerfile"] = dir;
  build.set_attribute("filename", "Dockerfile");
  // This attribute makes the builder read the Dockerfile from the client even if the context is remote.
  build.set_attribute("dockerfilekey", "dockerfile");
  return {};
}

// Stdin contains either an archive of the context, or a Dockerfile, which gets an empty context. `file` is
// the value of --file.
static Result<> add_stdin_context(const std::string& file, BuildRequest& build) {
  if (file == "-")
    return fail(Code::kInvalid, "invalid argument: can't use stdin for both build context and dockerfile");
  // One tar block of 512 bytes is enough to recognize an archive.
  std::string prefix = read_stdin_prefix(512);
  if (is_archive(prefix)) {
    build.resources.upload_path = "stdin";
    build.resources.upload_prefix = std::move(prefix);
    // For this host name, the builder downloads the archive from the client through the session.
    build.set_attribute("context", "http://buildkit-session/stdin");
    build.set_attribute("filename", file.empty() ? "Dockerfile" : file);
    return {};
  }
  if (!file.empty())
    return fail(Code::kInvalid, "ambiguous Dockerfile source: both stdin and flag correspond to Dockerfiles");
  TRY(build.resources.local_dirs["context"], make_temp_dir(build));
  return save_stdin_dockerfile(prefix, build);
}

// Returns the key under which the builder keeps its copy of the local directories between builds. The host
// name and the full paths of the context and of the named contexts keep different directories from sharing a
// copy.
static std::string make_shared_key(const fs::path& context, const SessionResources& resources) {
  char host[256] = "";
  (void)::gethostname(host, sizeof host - 1);
  std::string paths = host;
  std::error_code ignored_error;
  for (const auto& [name, directory] : resources.local_dirs)
    paths += "\n" + name + "=" + fs::canonical(directory, ignored_error).string();
  return url_encode(context.filename().string()) + ":" + std::to_string(std::hash<std::string>{}(paths));
}

// Offers a local context directory and the Dockerfile's directory to the builder. `file` is the value of
// --file: empty for the context's own Dockerfile, or "-" for stdin.
static Result<> add_directory_context(const std::string& location, const std::string& file,
                                      BuildRequest& build) {
  std::error_code error;
  const fs::path root = fs::canonical(location, error);
  if (error || !fs::is_directory(root))
    return fail(Code::kInvalid, "unable to prepare context: path \"" + location + "\" not found");
  build.resources.local_dirs["context"] = root.string();
  build.resources.shared_key = make_shared_key(root, build.resources);
  if (file == "-") return save_stdin_dockerfile("", build);
  build.resources.local_dirs["dockerfile"] = root.string();
  build.set_attribute("filename", "Dockerfile");
  build.dockerfile = (fs::path(location) / "Dockerfile").lexically_normal().string();
  if (file.empty()) return {};
  const fs::path path(file);
  build.dockerfile = file;
  build.resources.local_dirs["dockerfile"] = path.has_parent_path() ? path.parent_path().string() : ".";
  build.set_attribute("filename", path.filename().string());
  return {};
}

// The builder looks for the Dockerfile in the remote context, unless its path is absolute.
static Result<> add_remote_context(const std::string& location, const std::string& file,
                                   BuildRequest& build) {
  build.set_attribute("context", location);
  if (file == "-") return save_stdin_dockerfile("", build);
  build.set_attribute("filename", file.empty() ? "Dockerfile" : file);
  if (!file.starts_with('/')) return {};
  build.resources.local_dirs["dockerfile"] = fs::path(file).parent_path().string();
  build.set_attribute("filename", fs::path(file).filename().string());
  // This attribute makes the builder read the Dockerfile from the client although the context is remote.
  build.set_attribute("dockerfilekey", "dockerfile");
  return {};
}

Result<> add_context(const Session& session, BuildRequest& build) {
  const std::string location = session.args.positional[0], file = session.args.get("file");
  build.dockerfile = file.empty() ? "Dockerfile" : file;
  if (location == "-") return add_stdin_context(file, build);
  return is_remote_context(location) ? add_remote_context(location, file, build)
                                     : add_directory_context(location, file, build);
}

}  // namespace panal::cli
