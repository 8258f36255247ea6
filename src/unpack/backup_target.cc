#include "unpack/backup_target.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstring>
#include <random>

#include "base/fd.h"
#include "base/text.h"
#include "io/backup_host.h"
#include "unpack/resolve.h"

namespace panal {
namespace {

// The size of the indexes is known only in a directory.
constexpr uint64_t kBaseReserveBytes = 8 << 20, kMinDirectoryReserveBytes = 512 << 10;
// The reserve takes at most this fraction of a file system.
constexpr uint64_t kReserveDivisor = 32;
constexpr const char* kReserveFile = "reserve";

struct RepositoryAddress {
  std::string user;
  HostPort server;  // The default port is SSH's.
  std::string path;
};

// The daemon has validated the address.
RepositoryAddress split_repository_url(const std::string& url) {
  std::string_view rest = std::string_view(url).substr(url.find(':') + 1);
  const bool is_url = rest.starts_with("//") || rest.starts_with("http://") || rest.starts_with("https://");
  if (is_url) rest.remove_prefix(rest.find("//") + 2);
  const size_t end = rest.find(!is_url && url.starts_with("sftp:") ? ':' : '/');
  const std::string_view login = rest.substr(0, end);
  const size_t at = login.rfind('@');
  const auto decode = [is_url](std::string_view text) {
    return is_url ? url_decode(text) : std::string(text);
  };
  return {decode(login.substr(0, at == login.npos ? 0 : at)),
          parse_host_port(login.substr(at + 1), 22).value_or(HostPort{}), decode(rest.substr(end + 1))};
}

uint64_t size_or_zero(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0 ? static_cast<uint64_t>(info.st_size) : 0;
}

uint64_t largest_restic_index_bytes(const std::string& target_dir) {
  uint64_t largest = 0;
  for (const std::string& repository : list_dir_or_empty(target_dir)) {
    const std::string dir = fmt::format("{}/{}/index/", target_dir, repository);
    uint64_t size = 0;
    for (const std::string& name : list_dir_or_empty(dir)) size += size_or_zero(dir + name);
    largest = std::max(largest, size);
  }
  return largest;
}

// Another user of the share may have put links there.
Result<Fd> open_index_repository(const std::string& target_dir) {
  const std::string path = target_dir + "/" + kIndexRepository;
  Fd dir(::open(path.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!dir) return fail(sys_error(errno, "open", path));
  return dir;
}

}  // namespace

std::string resolve_lan_server(const std::string& repository_url) {
  const std::string host = lower(split_repository_url(repository_url).server.host);
  if (host.empty() || is_ip(host) ||
      (host.contains('.') && !host.ends_with(".local") && !host.ends_with(".local.")))
    return "";
  std::string lines;
  // restic reports an unknown name, unless its proxy knows it.
  for (const std::string& address : resolve_host_addresses(host).value_or(std::vector<std::string>()))
    lines += fmt::format("{} {}\n", address, host);
  return lines;
}

std::string make_reserve_content() {
  std::mt19937_64 generator(std::random_device{}());
  std::string content(kBaseReserveBytes, '\0');
  for (size_t at = 0; at < content.size(); at += sizeof(uint64_t)) {
    const uint64_t word = generator();
    std::memcpy(&content[at], &word, sizeof word);
  }
  return content;
}

Result<> create_directory_reserve(const std::string& target_dir) {
  TRY(const Fd dir, open_index_repository(target_dir));
  struct statvfs space{};
  if (::fstatvfs(dir.get(), &space) != 0) return fail(sys_error(errno, "statvfs", target_dir));
  const uint64_t current = size_or_zero(fmt::format("{}/{}/{}", target_dir, kIndexRepository, kReserveFile));
  const uint64_t wanted = std::min<uint64_t>(
      {kMinDirectoryReserveBytes + 2 * largest_restic_index_bytes(target_dir),
       space.f_blocks * space.f_frsize / kReserveDivisor, (current + space.f_bavail * space.f_frsize) / 2});
  // An index grows with each backup, which must not cause a new reserve each time.
  if (current >= wanted / 4 * 3) return {};

  (void)::unlinkat(dir.get(), kReserveFile, 0);  // If it stays, the next call fails.
  const Fd file(::openat(dir.get(), kReserveFile, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", kReserveFile));
  for (uint64_t size = 0; size < wanted; size += kBaseReserveBytes) {
    const Result<> written = write_all(file.get(), make_reserve_content().substr(0, wanted - size));
    // A quota may allow less than the file system has free.
    if (!written) return remove_directory_reserve(target_dir);
  }
  return {};
}

Result<> remove_directory_reserve(const std::string& target_dir) {
  TRY(const Fd dir, open_index_repository(target_dir));
  if (::unlinkat(dir.get(), kReserveFile, 0) != 0) return fail(sys_error(errno, "unlink", kReserveFile));
  return {};
}

SftpReserve locate_sftp_reserve(const std::string& index_url) {
  const RepositoryAddress address = split_repository_url(index_url);
  std::string quoted = address.path.starts_with('/') ? "'" : "'./";
  for (const char c : address.path) quoted += c == '\'' ? "\\'" : std::string(1, c);
  return {{"-P", std::to_string(address.server.port), "--",
           fmt::format("{}@[{}]", address.user, address.server.host)},
          fmt::format("{}/{}'", quoted, kReserveFile)};
}

}  // namespace panal
