#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "cli/build/request/build_request.h"

namespace panal::cli {

namespace fs = std::filesystem;

static constexpr size_t kLargestDockerfile = 64 << 20;

bool is_address(const std::string& place) {
  constexpr std::string_view kBegins[] = {"http://", "https://", "git://", "ssh://", "git@", "github.com/"};
  return std::ranges::any_of(kBegins, [&](std::string_view begin) { return place.starts_with(begin); });
}

std::string read_begin(size_t bytes) {
  std::string out(bytes, '\0');
  size_t have = 0;
  while (have < bytes) {
    const ssize_t n = ::read(0, out.data() + have, bytes - have);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) break;
    have += static_cast<size_t>(n);
  }
  out.resize(have);
  return out;
}

BuildWish::~BuildWish() {
  for (const auto& folder : scratch) (void)remove_tree(folder);
}

Result<std::string> scratch_folder(BuildWish& wish) {
  std::string folder = (fs::temp_directory_path() / "panal-build-XXXXXX").string();
  if (!::mkdtemp(folder.data())) return fail(sys_error(errno, "mkdtemp", folder));
  wish.scratch.push_back(folder);
  return folder;
}

/// A Dockerfile that is no file of its own becomes one.
static Result<> keep_dockerfile(const std::string& begin, BuildWish& wish) {
  TRY(const std::string rest, read_all(0, kLargestDockerfile));
  TRY(const std::string folder, scratch_folder(wish));
  TRYV(write_file(folder + "/Dockerfile", begin + rest));
  wish.offer.folders["dockerfile"] = folder;
  wish.set("filename", "Dockerfile");
  wish.set("dockerfilekey", "dockerfile");
  return {};
}

static Result<> add_input(const std::string& file, BuildWish& wish) {
  if (file == "-")
    return fail(Code::kInvalid, "invalid argument: can't use stdin for both build context and dockerfile");
  std::string begin = read_begin(512);
  if (is_archive(begin)) {
    wish.offer.upload = "stdin";
    wish.offer.upload_begin = std::move(begin);
    wish.set("context", "http://buildkit-session/stdin");
    wish.set("filename", file.empty() ? "Dockerfile" : file);
    return {};
  }
  if (!file.empty())
    return fail(Code::kInvalid, "ambiguous Dockerfile source: both stdin and flag correspond to Dockerfiles");
  TRY(wish.offer.folders["context"], scratch_folder(wish));
  return keep_dockerfile(begin, wish);
}

// The builder keeps a copy of each directory under this key. The full paths of the context and of the named
// contexts keep different directories from sharing a copy.
static std::string shared_key(const fs::path& context, const Offer& offer) {
  char host[256] = "";
  (void)::gethostname(host, sizeof host - 1);
  std::string paths = host;
  std::error_code none;
  for (const auto& [name, directory] : offer.folders)
    paths += "\n" + name + "=" + fs::canonical(directory, none).string();
  return url_encode(context.filename().string()) + ":" + std::to_string(std::hash<std::string>{}(paths));
}

static Result<> add_folder(const std::string& place, const std::string& file, BuildWish& wish) {
  std::error_code none;
  const fs::path root = fs::canonical(place, none);
  if (none || !fs::is_directory(root))
    return fail(Code::kInvalid, "unable to prepare context: path \"" + place + "\" not found");
  wish.offer.folders["context"] = root.string();
  wish.offer.shared_key = shared_key(root, wish.offer);
  if (file == "-") return keep_dockerfile("", wish);
  wish.offer.folders["dockerfile"] = root.string();
  wish.set("filename", "Dockerfile");
  wish.dockerfile = (fs::path(place) / "Dockerfile").lexically_normal().string();
  if (file.empty()) return {};
  const fs::path path(file);
  wish.dockerfile = file;
  wish.offer.folders["dockerfile"] = path.has_parent_path() ? path.parent_path().string() : ".";
  wish.set("filename", path.filename().string());
  return {};
}

// The Dockerfile is looked for there, unless its path begins at this machine's root.
static Result<> add_address(const std::string& place, const std::string& file, BuildWish& wish) {
  wish.set("context", place);
  if (file == "-") return keep_dockerfile("", wish);
  wish.set("filename", file.empty() ? "Dockerfile" : file);
  if (!file.starts_with('/')) return {};
  wish.offer.folders["dockerfile"] = fs::path(file).parent_path().string();
  wish.set("filename", fs::path(file).filename().string());
  wish.set("dockerfilekey", "dockerfile");
  return {};
}

Result<> add_context(const Session& s, BuildWish& wish) {
  const std::string place = s.args.words[0], file = s.args.get("file");
  wish.dockerfile = file.empty() ? "Dockerfile" : file;
  if (place == "-") return add_input(file, wish);
  return is_address(place) ? add_address(place, file, wish) : add_folder(place, file, wish);
}

}  // namespace panal::cli
