#include "cli/swarm/upgrade/release_file.h"

#include <zlib.h>

#include <array>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "client/process.h"
#include "sys/tls/sha256_digest.h"

namespace panal::cli {

static constexpr size_t kMaxReleaseFileBytes = 512 << 20;

// Returns the path of the first entry of a tar file, which a browser may have decompressed.
static std::string first_tar_path(const std::string& path) {
  constexpr unsigned kTarPathBytes = 100;
  std::array<char, kTarPathBytes + 1> name{};
  if (gzFile file = ::gzopen(path.c_str(), "rbe")) {
    (void)::gzread(file, name.data(), kTarPathBytes);  // The caller rejects an incomplete path.
    ::gzclose_r(file);
  }
  return name.data();
}

// Returns "panal-VERSION-linux-ARCH" for a package of Panal, which is also the directory of an archive.
static Result<std::string> describe_package(const std::string& path) {
  const std::string format = "${Package}-${Version}-linux-${Architecture}";
  auto shown = client::capture_output(
      {.argv = {"dpkg-deb", "--show", "--showformat", format, "--", path}, .stderr_fd = client::kNullStream});
  if (!shown) return fail(wrap("reading the package " + path + " requires dpkg-deb", shown.error()));
  return shown->output;
}

static Result<ReleaseFile> read_release_file(const std::string& path) {
  std::error_code error;  // read_file() reports it.
  if (const auto size = std::filesystem::file_size(path, error); !error && size > kMaxReleaseFileBytes)
    return fail(Code::kTooLarge, path + " exceeds the size limit of " +
                                     std::to_string(kMaxReleaseFileBytes >> 20) +
                                     " MiB for an archive or a Debian package of Panal");
  TRY(const std::string content, read_file(path, kMaxReleaseFileBytes));
  const bool is_package = content.starts_with("!<arch>\n");
  TRY(const std::string name, is_package ? describe_package(path) : first_tar_path(path));
  const auto parts = split(name.substr(0, name.find('/')), '-');
  if (parts.size() != 4 || parts[0] != "panal" || parts[2] != "linux")
    return fail(Code::kInvalid, path + " is not an archive or a Debian package of Panal");
  return ReleaseFile{path, is_package ? "package" : "archive", parts[1], parts[3], sha256_hex(content)};
}

Result<std::vector<ReleaseFile>> read_release_files(std::span<const std::string> paths) {
  std::vector<ReleaseFile> releases;
  for (const std::string& path : paths) {
    if (path.ends_with(".sha256")) continue;
    TRY(ReleaseFile release, read_release_file(path));
    if (!releases.empty() && release.version != releases[0].version)
      return fail(Code::kInvalid, "the files must have one version, but " + releases[0].path + " has " +
                                      releases[0].version + " and " + path + " has " + release.version);
    releases.push_back(std::move(release));
  }
  if (releases.empty()) return fail(Code::kInvalid, "name an archive or a Debian package, not its checksum");
  return releases;
}

std::string release_file_name(const ReleaseFile& release) {
  if (release.installation == "package")
    return "panal_" + release.version + "_" + release.architecture + ".deb";
  return "panal-" + release.version + "-linux-" + release.architecture + ".tar.gz";
}

}  // namespace panal::cli
