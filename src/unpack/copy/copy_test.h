// Fixtures for the copy tests.
#pragma once
#include <archive.h>
#include <archive_entry.h>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <map>

#include "base/json.h"
#include "unpack/copy/copy.h"
#include "unpack/tar_writer.h"

namespace panal::copy_test {

struct LayerEntry {
  mode_t mode = 0;
  int64_t uid = 0, gid = 0, mtime = 0;
  std::string content, link, hard_link;
  std::map<std::string, std::string> attributes;
};
using LayerEntries = std::map<std::string, LayerEntry>;

// Creates a context ("src") and a root file system ("base") in a temporary directory, and runs copies between
// them.
struct CopyFixture {
  std::string dir;
  CopyJob job;
  std::string stream;  // the bytes of the last layer
  std::vector<std::string> order;

  CopyFixture() {
    char name[] = "/tmp/panal-copy-XXXXXX";
    dir = ::mkdtemp(name);
    make_dir("src");
    make_dir("base");
    job.trees.emplace_back();
    job.destination = "/";
    job.now = 1'700'000'000;
  }
  ~CopyFixture() { (void)remove_tree(dir); }
  std::string path_of(const std::string& path) const { return dir + "/" + path; }
  void make_dir(const std::string& path, mode_t mode = 0755, uid_t owner = 0) {
    REQUIRE(make_dirs(path_of(path), 0755));
    REQUIRE(::chown(path_of(path).c_str(), owner, owner) == 0);
    REQUIRE(::chmod(path_of(path).c_str(), mode) == 0);
  }
  void make_file(const std::string& path, const std::string& content = "", mode_t mode = 0644,
                 uid_t owner = 0) {
    REQUIRE(make_dirs(path_of(path).substr(0, path_of(path).rfind('/'))));
    REQUIRE(write_file(path_of(path), content, 0644));
    REQUIRE(::chown(path_of(path).c_str(), owner, owner) == 0);
    REQUIRE(::chmod(path_of(path).c_str(), mode) == 0);
    set_time(path, 1'600'000'000);
  }
  void set_time(const std::string& path, int64_t seconds) {
    const timespec times[2]{{seconds, 5}, {seconds, 5}};
    REQUIRE(::utimensat(AT_FDCWD, path_of(path).c_str(), times, AT_SYMLINK_NOFOLLOW) == 0);
  }
  void make_symlink(const std::string& target, const std::string& path) {
    REQUIRE(::symlink(target.c_str(), path_of(path).c_str()) == 0);
  }
  CopyFixture& set_sources(std::vector<std::string> patterns, const std::string& destination) {
    job.sources.clear();
    job.destination = destination;
    for (auto& p : patterns) job.sources.push_back({0, std::move(p)});
    return *this;
  }
  std::vector<Fd> trees() const {
    std::vector<Fd> out;
    out.reserve(job.trees.size());
    for (size_t i = 0; i < job.trees.size(); ++i)
      out.emplace_back(
          ::open(path_of(i ? "src" + std::to_string(i) : "src").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return out;
  }
  Result<> write(int to) const {
    const Fd base(::open(path_of("base").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return write_copy(job, trees(), base.get(), to);
  }
  std::string error() const {
    const Fd to(::memfd_create("layer", MFD_CLOEXEC));
    const auto written = write(to.get());
    if (!written) CHECK(written.error().code == Code::kInvalid);
    return written ? "" : written.error().message;
  }
  LayerEntries layer() {
    const Fd to(::memfd_create("layer", MFD_CLOEXEC));
    const auto written = write(to.get());
    INFO((written ? "" : written.error().message));
    REQUIRE(written);
    return read(to.get());
  }
  LayerEntries read(int fd) {
    ::lseek(fd, 0, SEEK_SET);
    stream = *read_all(fd, 1 << 30);
    order.clear();
    LayerEntries out;
    if (stream.empty()) return out;
    archive* reader = archive_read_new();
    archive_read_support_format_tar(reader);
    REQUIRE(archive_read_open_memory(reader, stream.data(), stream.size()) == ARCHIVE_OK);
    archive_entry* e = nullptr;
    for (int code = 0; (code = archive_read_next_header(reader, &e)) != ARCHIVE_EOF;) {
      REQUIRE(code >= ARCHIVE_WARN);
      std::string path = archive_entry_pathname(e);
      order.push_back(path);
      if (path.ends_with('/')) path.pop_back();
      CHECK_MESSAGE(!out.contains(path), path << " is there twice");
      LayerEntry& written = out[path];
      written = {archive_entry_mode(e), archive_entry_uid(e), archive_entry_gid(e), archive_entry_mtime(e)};
      if (const char* link = archive_entry_symlink(e)) written.link = link;
      if (const char* hard_link = archive_entry_hardlink(e)) written.hard_link = hard_link;
      written.content.resize(static_cast<size_t>(archive_entry_size(e)));
      if (written.hard_link.empty())
        CHECK(archive_read_data(reader, written.content.data(), written.content.size()) ==
              std::ssize(written.content));
      const char* key;
      const void* value;
      size_t size;
      archive_entry_xattr_reset(e);
      while (archive_entry_xattr_next(e, &key, &value, &size) == ARCHIVE_OK)
        written.attributes[key] = {static_cast<const char*>(value), size};
    }
    archive_read_free(reader);
    return out;
  }
  std::vector<std::string> paths() {
    std::vector<std::string> out;
    for (const auto& [path, w] : layer()) out.push_back(path);
    return out;
  }
  Result<CopyDigestLine> digest() const { return digest_copy(job, trees()); }
};

using Paths = std::vector<std::string>;

struct TarMember {
  std::string path, content, link, hard_link;
  mode_t mode = S_IFREG | 0640;
};
// Writes a tar file, compressed with one of libarchive's archive_write_add_filter_* functions.
inline void write_tar(const std::string& file, const std::vector<TarMember>& members,
                      int (*filter)(archive*) = archive_write_add_filter_none) {
  archive* writer = archive_write_new();
  archive_write_set_format_pax_restricted(writer);
  filter(writer);
  REQUIRE(archive_write_open_filename(writer, file.c_str()) == ARCHIVE_OK);
  for (const auto& m : members) {
    const EntryHandle entry = new_entry();
    struct stat info{};
    info.st_mode = m.mode;
    info.st_uid = 7;
    info.st_gid = 8;
    info.st_size = std::ssize(m.content);
    info.st_mtim.tv_sec = 1'500'000'000;
    if (!m.link.empty()) info.st_mode = S_IFLNK | 0777;
    set_entry(entry.get(), m.path, info);
    if (!m.link.empty()) archive_entry_set_symlink(entry.get(), m.link.c_str());
    if (!m.hard_link.empty()) {
      archive_entry_set_hardlink(entry.get(), m.hard_link.c_str());
      archive_entry_unset_size(entry.get());
    }
    REQUIRE(archive_write_header(writer, entry.get()) >= ARCHIVE_WARN);
    REQUIRE(archive_write_data(writer, m.content.data(), m.content.size()) >= 0);
  }
  REQUIRE(archive_write_close(writer) == ARCHIVE_OK);
  archive_write_free(writer);
}

}  // namespace panal::copy_test
