#include "unit/volume_trees.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <fmt/core.h>
#include <linux/fs.h>
#include <linux/posix_acl.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <map>

#include "base/fd.h"
#include "base/text.h"
#include "filetree/manifest.h"
#include "filetree/tree_scanner.h"
#include "unpack/volume/posix_acl.h"

namespace panal::test {
namespace {

namespace fs = std::filesystem;

struct stat stat_of(const std::string& path) {
  struct stat info{};
  REQUIRE(::lstat(path.c_str(), &info) == 0);
  return info;
}

std::vector<std::string> all_paths(const std::string& root) {
  std::vector<std::string> paths{root};
  for (const auto& entry : fs::recursive_directory_iterator(root)) paths.push_back(entry.path());
  std::ranges::sort(paths);
  return paths;
}

std::string describe_xattrs(const std::string& path) {
  std::array<char, 4096> buffer{};
  const ssize_t size = ::llistxattr(path.c_str(), buffer.data(), buffer.size());
  auto names = split({buffer.data(), static_cast<size_t>(std::max<ssize_t>(size, 0))}, '\0');
  std::ranges::sort(names);
  std::string text;
  for (const auto& name : names)
    if (const ssize_t length = ::lgetxattr(path.c_str(), name.c_str(), buffer.data(), buffer.size());
        length >= 0)
      text += " " + name + "=" + hex({buffer.data(), static_cast<size_t>(length)});
  return text;
}

size_t content_hash(const std::string& path) {
  return std::hash<std::string>()(read_file(path, 64 << 20).value());
}

}  // namespace

ScratchDirectory::ScratchDirectory() : path_(fs::temp_directory_path() / "panal-volume-XXXXXX") {
  REQUIRE(::mkdtemp(path_.data()) != nullptr);
}

ScratchDirectory::~ScratchDirectory() { (void)remove_tree(path_); }

std::string ScratchDirectory::make(const std::string& name) const {
  REQUIRE(make_dirs(path_ + "/" + name));
  return path_ + "/" + name;
}

std::string describe_tree(const std::string& root) {
  std::string text;
  std::map<ino_t, std::string> first_names;
  for (const auto& path : all_paths(root)) {
    const struct stat info = stat_of(path);
    if (S_ISSOCK(info.st_mode)) continue;
    const std::string name = url_encode(path.substr(root.size()));
    text += fmt::format("{} mode={:o} owner={}:{} mtime={}.{} device={} same-as={}{}", name, info.st_mode,
                        info.st_uid, info.st_gid, info.st_mtim.tv_sec, info.st_mtim.tv_nsec, info.st_rdev,
                        first_names.emplace(info.st_ino, name).first->second, describe_xattrs(path));
    if (S_ISREG(info.st_mode))
      text += fmt::format(" links={} size={} hash={}", info.st_nlink, info.st_size, content_hash(path));
    if (S_ISLNK(info.st_mode)) text += " target=" + url_encode(fs::read_symlink(path).string());
    text += "\n";
  }
  return text;
}

std::string first_difference(const std::string& expected, const std::string& actual) {
  const auto wanted = split(expected, '\n'), found = split(actual, '\n');
  const auto [left, right] = std::ranges::mismatch(wanted, found);
  if (left == wanted.end() && right == found.end()) return "";
  return "expected " + (left == wanted.end() ? "nothing" : *left) + "\nbut found " +
         (right == found.end() ? "nothing" : *right);
}

std::string random_bytes(uint64_t seed, size_t size) {
  std::string bytes(size + sizeof seed, '\0');
  for (size_t i = 0; i < size; i += sizeof seed) {
    seed = seed * 6364136223846793005 + 1442695040888963407;  // Knuth's linear congruential generator
    std::memcpy(bytes.data() + i, &seed, sizeof seed);
  }
  bytes.resize(size);
  return bytes;
}

std::string TreeMutator::pick(uint32_t type) {
  auto paths = all_paths(root_);
  std::erase_if(paths,
                [&](const auto& path) { return type != 0 && (stat_of(path).st_mode & S_IFMT) != type; });
  return paths.empty() ? root_ : paths[below(paths.size())];
}

std::string TreeMutator::pick_name() {
  // The names sort around the separator, are not UTF-8, or are not in its composed form.
  static const std::vector<std::string> kNames{"a", "a-b",      "a.c",       "b",
                                               "c", "\xff\n\\", "e\xcc\x81", std::string(120, 'n')};
  const std::string dir = pick(S_IFDIR);
  return dir + "/" + kNames[below(kNames.size())];
}

// Many of the calls below fail, for example because a name exists. That only makes the change smaller.
void TreeMutator::mutate(int change_count) {
  for (int i = 0; i < change_count; ++i) {
    const uint64_t kind = below(10);
    if (kind < 5)
      change_names();
    else if (kind < 8)
      change_data();
    else
      change_metadata();
  }
}

void TreeMutator::change_names() {
  const std::string name = pick_name(), existing = pick(0);
  const uint64_t kind = below(16);
  if (kind < 4) {
    const Fd file(::open(name.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0640));
    const size_t size = below(3) == 0 ? below(400'000) : below(3) * 700;
    if (file) REQUIRE(write_all(file.get(), random_bytes(random_(), size)));
  } else if (kind < 7) {
    ::mkdir(name.c_str(), 0750);
  } else if (kind < 9) {
    std::ignore = ::link(existing.c_str(), name.c_str());
  } else if (kind < 11) {
    std::ignore = ::rename(existing.c_str(), name.c_str());
  } else if (kind < 13) {
    ::renameat2(AT_FDCWD, existing.c_str(), AT_FDCWD, pick(0).c_str(), RENAME_EXCHANGE);
  } else if (kind == 13) {
    std::ignore = ::symlink(below(2) == 0 ? "../a" : "/no/such/file", name.c_str());
  } else if (kind == 14) {
    ::mknod(name.c_str(), std::array<mode_t, 3>{S_IFIFO, S_IFCHR, S_IFBLK}[below(3)] | 0600, makedev(240, 1));
  } else if (existing != root_) {
    REQUIRE(remove_tree(existing));
  }
}

void TreeMutator::change_data() {
  const std::string path = pick(S_IFREG);
  const Fd file(::open(path.c_str(), O_RDWR | O_NOFOLLOW));
  if (!file) return;
  const struct stat before = stat_of(path);
  const auto offset = static_cast<off_t>(below(600'000)), length = static_cast<off_t>(1 + below(200'000));
  const uint64_t kind = below(7);
  if (kind < 3) {
    const std::string bytes = kind == 0 ? std::string(length, '\0') : random_bytes(random_(), length / 8 + 1);
    REQUIRE(::pwrite(file.get(), bytes.data(), bytes.size(), offset) > 0);
  } else if (kind == 3) {
    REQUIRE(::ftruncate(file.get(), below(4) == 0 ? 0 : offset) == 0);
  } else if (kind == 4) {
    ::fallocate(file.get(), below(3) == 0 ? 0 : FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset / 2,
                length);
  } else if (before.st_size > 0) {
    auto* bytes = static_cast<char*>(
        ::mmap(nullptr, before.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0));
    bytes[offset % before.st_size] ^= 1;
    ::munmap(bytes, before.st_size);
  }
  // An application can hide a write from a comparison of mtimes.
  const std::array<timespec, 2> times{before.st_atim, before.st_mtim};
  if (below(2) == 0) ::futimens(file.get(), times.data());
}

void TreeMutator::change_metadata() {
  const std::string existing = pick(0);
  const char* path = existing.c_str();
  const auto id = static_cast<uint32_t>(below(3) * 1000);
  const auto set = [&](std::string_view name, const std::string& value) {
    ::lsetxattr(path, std::string(name).c_str(), value.data(), value.size(), 0);
  };
  const uint64_t kind = below(8);
  if (kind == 0) {
    std::ignore = ::lchown(path, id, id + 7);
  } else if (kind == 1) {
    if (!S_ISLNK(stat_of(existing).st_mode)) ::chmod(path, static_cast<mode_t>(below(010000)));
  } else if (kind == 2) {
    const timespec time{static_cast<time_t>(below(4'000'000'000)), static_cast<long>(below(1'000'000'000))};
    ::utimensat(AT_FDCWD, path, std::array{time, time}.data(), AT_SYMLINK_NOFOLLOW);
  } else if (kind == 3) {
    set(below(2) == 0 ? "user.a" : "trusted.b =%41", random_bytes(random_(), below(3) * 20));
  } else if (kind == 4) {
    ::lremovexattr(path, below(2) == 0 ? "user.a" : "system.posix_acl_access");
  } else if (kind == 5) {
    set("security.capability", std::string("\1\0\0\2\0\x20\0\0", 8) + std::string(12, '\0'));  // cap_net_raw
  } else {
    set(kind == 6 ? kAccessAclXattr : kDefaultAclXattr, encode_acl({{ACL_USER_OBJ, 7},
                                                                    {ACL_USER, 6, id},
                                                                    {ACL_GROUP_OBJ, 4},
                                                                    {ACL_GROUP, 1, 50},
                                                                    {ACL_MASK, 7},
                                                                    {ACL_OTHER, 0}}));
  }
}

VolumeTree take_test_snapshot(const std::string& live_dir, const std::string& store,
                              const std::string& name) {
  const VolumeTree tree{.manifest_path = store + "/" + name, .content_dir = store};
  const Fd root(::open(live_dir.c_str(), O_RDONLY | O_DIRECTORY));
  const Fd file(::open(tree.manifest_path.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600));
  ManifestWriter manifest = ManifestWriter::create(file.get()).value();
  REQUIRE(scan_tree(root.get(), [&](FileEntry& entry, int dir, const std::string& entry_name) -> Result<> {
    TRYV(read_entry_details(entry, dir, entry_name));
    if (!entry.is_regular()) return manifest.add(entry);
    const std::string path = live_dir + "/" + entry.path;
    entry.content = fmt::format("{}-{}", entry.inode, content_hash(path));
    const Fd from(::open(path.c_str(), O_RDONLY));
    const Fd to(::open((store + "/" + entry.content).c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600));
    if (to && ::ioctl(to.get(), FICLONE, from.get()) != 0)
      TRYV(write_all(to.get(), read_all(from.get()).value()));
    return manifest.add(entry);
  }));
  REQUIRE(manifest.finish());
  return tree;
}

TEST_CASE("test trees: the description shows each kind of change") {
  const ScratchDirectory scratch;
  const std::string file = scratch.path() + "/file";
  REQUIRE(write_file(file, "one"));
  const std::array<timespec, 2> times{};
  const std::vector<std::function<bool()>> changes{
      [&] { return write_file(file, "two").has_value(); }, [&] { return ::chmod(file.c_str(), 0400) == 0; },
      [&] { return ::link(file.c_str(), (file + "2").c_str()) == 0; }};
  for (const auto& change : changes) {
    ::utimensat(AT_FDCWD, file.c_str(), times.data(), 0);
    const std::string before = describe_tree(scratch.path());
    REQUIRE(change());
    ::utimensat(AT_FDCWD, file.c_str(), times.data(), 0);
    CHECK(first_difference(before, before) == "");
    CHECK(first_difference(before, describe_tree(scratch.path())) != "");
  }
}

}  // namespace panal::test
