// Extracts one layer into a directory. The blob is hashed, decompressed, hashed again for the diff ID, and
// extracted. Entries are created inside the sandbox's root, so no name or link can escape. A blob from
// standard input is stored at the same time.
//
// Whiteouts are converted from the format in layer.md of the OCI image specification to that of overlayfs.
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "base/json.h"
#include "base/path.h"
#include "base/text.h"
#include "image/overlay.h"
#include "unpack/archive_input.h"
#include "unpack/archive_reader.h"
#include "unpack/commands.h"
#include "unpack/entry_content.h"
#include "unpack/paths.h"
#include "unpack/sandbox.h"
#include "unpack/size_limits.h"
#include "unpack/threaded_digest.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

// The state of two chained readers. The first only decompresses (libarchive's "raw" format), and the second
// parses the resulting tar through read_plain().
struct BlobReader {
  explicit BlobReader(int blob) : input(blob, std::bind_front(&BlobReader::on_blob_data, this)) {}

  ArchiveInput input;
  Fd root;
  Fd blob_copy;  // if open, receives a copy of the blob
  bool hashes_blob = true;
  ThreadedDigest compressed, plain;
  ArchiveHandle decompress = make_decompressing_reader();
  int64_t plain_bytes = 0;
  bool raw_end = false, is_plain = false;
  std::optional<Error> copy_error;
  std::chrono::steady_clock::time_point last_report = std::chrono::steady_clock::now();

  Result<> on_blob_data(std::string_view data) {
    if (hashes_blob) compressed.add(data);
    if (blob_copy)
      if (auto written = write_all(blob_copy.get(), data); !written) {
        copy_error = written.error();
        return written;
      }
    report_progress();
    return {};
  }

  // Prints at most one progress line in 100 ms for the daemon, with the number of blob bytes read.
  void report_progress() {
    const auto now = std::chrono::steady_clock::now();
    if (now - last_report < std::chrono::milliseconds(100)) return;
    last_report = now;
    std::printf("{\"at\":%lld}\n", static_cast<long long>(input.bytes_read()));
    (void)std::fflush(stdout);  // a lost progress line is harmless
  }
};

// The read callback of the tar reader. Returns the size of the next chunk, 0 at the end or -1 on an error.
la_ssize_t read_plain(archive* a, void* data, const void** buffer) {
  auto* source = static_cast<BlobReader*>(data);
  if (source->raw_end) return 0;
  size_t n = 0;
  la_int64_t offset;
  const int code = archive_read_data_block(source->decompress.get(), buffer, &n, &offset);
  if (code == ARCHIVE_EOF) {
    source->raw_end = true;
    return 0;
  }
  if (code != ARCHIVE_OK && code != ARCHIVE_WARN) {
    archive_set_error(a, EINVAL, "%s", archive_error_text(source->decompress.get()));
    return -1;
  }
  // The diff ID of an uncompressed layer is the blob's digest, so the data is not hashed twice.
  if (!source->is_plain) source->plain.add({static_cast<const char*>(*buffer), n});
  source->plain_bytes += static_cast<int64_t>(n);
  if (const auto checked = check_expansion(source->input.compression_count(), source->root.get(),
                                           source->plain_bytes, source->input.bytes_read());
      !checked) {
    archive_set_error(a, EINVAL, "%s", checked.error().message.c_str());
    return -1;
  }
  return static_cast<la_ssize_t>(n);
}

struct DirTime {
  std::string path;
  timespec times[2];
};

class LayerExtractor {
 public:
  Result<> extract_entry(archive* reader, archive_entry* entry);
  Result<> finish();
  int64_t bytes = 0;

 private:
  Result<std::string> ensure_directory(const std::string& directory);
  Result<> remove_existing(const std::string& path, bool is_dir);
  Result<> extract_file(archive* reader, archive_entry* entry, const std::string& path);
  Result<> create_non_regular(archive_entry* entry, const std::string& path);
  Result<> extract_whiteout(const std::string& dir, const std::string& name);
  Result<> extract_hard_link(const std::string& target, const std::string& path);
  std::vector<DirTime> dirs_;
  std::set<std::string> skipped_devices_;
  // The parent of the previous entry, which is nearly always the parent of the next one.
  struct Parent {
    std::string name, resolved;
  } parent_;
};

// Returns the directory's path without symlinks and creates what is missing. As in Docker, the symlinks of
// this layer are followed, with the layer as the root.
Result<std::string> LayerExtractor::ensure_directory(const std::string& directory) {
  if (directory == parent_.name) return parent_.resolved;
  const auto resolved =
      follow_links(directory, [](const std::string& pos) { return read_link_target(AT_FDCWD, pos); });
  if (!resolved) return fail(Code::kInvalid, "layer: " + resolved.error().message);
  const std::string path = resolved->empty() ? "" : *resolved + "/";
  for (size_t pos = path.find('/'); pos != std::string::npos; pos = path.find('/', pos + 1)) {
    const std::string parent = path.substr(0, pos);
    struct stat info;
    if (::lstat(parent.c_str(), &info) == 0) {
      // Any other entry of this layer that is in the way is replaced by a directory.
      if (S_ISDIR(info.st_mode)) continue;
      if (::unlink(parent.c_str()) != 0) return fail(sys_error(errno, "unlink", parent));
    }
    if (::mkdir(parent.c_str(), 0755) != 0) return fail(sys_error(errno, "mkdir", parent));
  }
  parent_ = {directory, *resolved};
  return *resolved;
}

// Makes room for a new entry. An existing directory is kept if the new entry is a directory too.
Result<> LayerExtractor::remove_existing(const std::string& path, bool is_dir) {
  struct stat info;
  if (::lstat(path.c_str(), &info) != 0 || (is_dir && S_ISDIR(info.st_mode))) return {};
  if (path == ".") return fail(Code::kInvalid, "layer: the root must be a directory");
  // The cached parent may have been resolved through the entry that is removed.
  parent_ = {};
  if (S_ISDIR(info.st_mode)) return remove_tree(path);
  if (::unlink(path.c_str()) != 0) return fail(sys_error(errno, "unlink", path));
  return {};
}

// Converts an OCI whiteout to the format of overlayfs. ".wh..wh..opq" makes its directory opaque, and
// ".wh.NAME" becomes the character device 0:0 named NAME.
Result<> LayerExtractor::extract_whiteout(const std::string& dir, const std::string& name) {
  const std::string dir_path = dir.empty() ? "." : dir;
  if (name == ".wh..wh..opq") {
    if (::lsetxattr(dir_path.c_str(), overlay_attribute("opaque").c_str(), "y", 1, 0) != 0)
      return fail(sys_error(errno, "setxattr", dir_path));
    return {};
  }
  if (name.starts_with(".wh..wh.")) return {};  // AUFS metadata
  const std::string hidden = name.substr(4);
  if (hidden.empty() || hidden == "." || hidden == "..")
    return fail(Code::kInvalid, "layer: invalid whiteout " + name);
  const std::string path = dir.empty() ? hidden : dir + "/" + hidden;
  TRYV(remove_existing(path, /*is_dir=*/false));
  if (::mknod(path.c_str(), S_IFCHR, makedev(0, 0)) != 0) return fail(sys_error(errno, "mknod", path));
  return {};
}

timespec modification_time(archive_entry* entry) {
  return {archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)};
}

// Copies the entry's extended attributes by calling `set` for each.
Result<> set_attributes(archive_entry* entry, const std::string& path,
                        const std::function<int(const char* key, const void* value, size_t size)>& set) {
  for (const auto& [name, value] : entry_xattrs(entry)) {
    // An archive must not set the attributes with which overlayfs controls how layers are merged.
    if (is_overlay_attribute(name) || set(name.c_str(), value.data(), value.size()) == 0) continue;
    // Docker also ignores EPERM, which results from user.* on a symlink and trusted.* in a user namespace.
    if (errno != ENOTSUP && errno != EPERM) return fail(sys_error(errno, "setxattr " + name, path));
  }
  return {};
}

Error chown_error(int error, archive_entry* entry, const std::string& path) {
  Error result = sys_error(error, "chown", path);
  if (error == EINVAL && in_user_namespace())
    result.message += ": the owner " + std::to_string(archive_entry_uid(entry)) + ":" +
                      std::to_string(archive_entry_gid(entry)) +
                      " is not mapped in the daemon's user namespace; extend the namespace's ID range";
  return result;
}

// Creates a regular file with its content and metadata. Most entries are regular files, so this function
// minimizes system calls: it looks for an existing entry only after the creation has failed.
Result<> LayerExtractor::extract_file(archive* reader, archive_entry* entry, const std::string& path) {
  const mode_t mode = archive_entry_perm(entry);
  const auto create = [&path, mode] {
    return Fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode & 0777));
  };
  Fd fd = create();
  if (!fd && errno == EEXIST) {
    TRYV(remove_existing(path, /*is_dir=*/false));
    fd = create();
  }
  if (!fd) return fail(sys_error(errno, "open", path));
  if (auto written = write_content(reader, entry, fd.get(), path, bytes); !written)
    return fail(wrap("layer", written.error()));
  // Most files already have their owner and mode, unless the directory is set-group-ID or has a default ACL.
  struct stat info;
  if (::fstat(fd.get(), &info) != 0) return fail(sys_error(errno, "stat", path));
  const auto uid = static_cast<uid_t>(archive_entry_uid(entry));
  const auto gid = static_cast<gid_t>(archive_entry_gid(entry));
  // chown() clears set-ID bits and capabilities, so it precedes the mode and the attributes.
  if ((info.st_uid != uid || info.st_gid != gid) && ::fchown(fd.get(), uid, gid) != 0)
    return fail(chown_error(errno, entry, path));
  if ((info.st_mode & 07777) != mode && ::fchmod(fd.get(), mode) != 0)
    return fail(sys_error(errno, "chmod", path));
  TRYV(set_attributes(entry, path, [&fd](const char* key, const void* value, size_t size) {
    return ::fsetxattr(fd.get(), key, value, size, 0);
  }));
  const timespec times[] = {modification_time(entry), modification_time(entry)};
  if (::futimens(fd.get(), times) != 0) return fail(sys_error(errno, "utimes", path));
  return {};
}

// Creates a directory, a symlink, a device or a FIFO. The caller sets its metadata.
Result<> LayerExtractor::create_non_regular(archive_entry* entry, const std::string& path) {
  const mode_t mode = archive_entry_perm(entry);
  switch (archive_entry_filetype(entry)) {
    case AE_IFDIR:
      TRYV(remove_existing(path, /*is_dir=*/true));
      if (::mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) return fail(sys_error(errno, "mkdir", path));
      return {};
    case AE_IFLNK:
      TRYV(remove_existing(path, /*is_dir=*/false));
      if (::symlink(archive_entry_symlink(entry), path.c_str()) != 0)
        return fail(sys_error(errno, "symlink", path));
      return {};
    case AE_IFCHR:
    case AE_IFBLK:
    case AE_IFIFO:
      TRYV(remove_existing(path, /*is_dir=*/false));
      if (::mknod(path.c_str(), archive_entry_filetype(entry) | mode, archive_entry_rdev(entry)) != 0)
        return fail(sys_error(errno, "mknod", path));
      return {};
    default:
      return {};  // sockets and unknown types are skipped
  }
}

Result<> LayerExtractor::extract_hard_link(const std::string& target, const std::string& path) {
  // A link to a device that a user namespace could not create is skipped too.
  if (skipped_devices_.contains(target)) return {};
  TRYV(remove_existing(path, /*is_dir=*/false));
  if (::linkat(AT_FDCWD, target.c_str(), AT_FDCWD, path.c_str(), 0) != 0)
    return fail(Code::kInvalid, sys_error(errno, "link", path).message);
  return {};
}

// Creates the file, link or whiteout for one tar entry, and replaces what is at its path. As in Docker, a
// name is cleaned as text, and ".." at the root stays at the root.
Result<> LayerExtractor::extract_entry(archive* reader, archive_entry* entry) {
  const char* name = archive_entry_pathname(entry);
  if (!name) return fail(Code::kInvalid, "layer: an entry has no name");
  const std::string path = clean_path(name);
  std::string target_path = ".";
  if (!path.empty()) {
    const std::string base = base_name(path);
    TRY(const std::string parent, ensure_directory(parent_dir(path)));
    if (base.starts_with(".wh.")) return extract_whiteout(parent, base);
    target_path = join_relative(parent, base);
  }
  if (const char* target = archive_entry_hardlink(entry))
    return extract_hard_link(clean_path(target), target_path);

  const auto type = archive_entry_filetype(entry);
  if (type == AE_IFREG) return extract_file(reader, entry, target_path);
  // A user namespace cannot create devices. The device 0:0 is a whiteout, which it can create.
  const bool is_device = type == AE_IFBLK || (type == AE_IFCHR && archive_entry_rdev(entry) != 0);
  if (is_device && in_user_namespace()) {
    skipped_devices_.insert(path);
    return {};
  }
  TRYV(create_non_regular(entry, target_path));
  if (::lchown(target_path.c_str(), static_cast<uid_t>(archive_entry_uid(entry)),
               static_cast<gid_t>(archive_entry_gid(entry))) != 0)
    return fail(chown_error(errno, entry, target_path));
  // A symlink has no mode of its own, and chmod() would follow it.
  if (archive_entry_filetype(entry) != AE_IFLNK &&
      ::chmod(target_path.c_str(), archive_entry_perm(entry)) != 0)
    return fail(sys_error(errno, "chmod", target_path));
  TRYV(set_attributes(entry, target_path, [&target_path](const char* key, const void* value, size_t size) {
    return ::lsetxattr(target_path.c_str(), key, value, size, 0);
  }));
  // The times of a directory are set in finish(), because creating its entries would change them.
  DirTime time{target_path, {modification_time(entry), modification_time(entry)}};
  if (archive_entry_filetype(entry) == AE_IFDIR)
    dirs_.push_back(time);
  else
    ::utimensat(AT_FDCWD, target_path.c_str(), time.times, AT_SYMLINK_NOFOLLOW);
  return {};
}

// Sets the times of the directories. This comes last, because creating entries changes them.
Result<> LayerExtractor::finish() {
  for (auto it = dirs_.rbegin(); it != dirs_.rend(); ++it)
    ::utimensat(AT_FDCWD, it->path.c_str(), it->times, AT_SYMLINK_NOFOLLOW);
  return {};
}

// Enters the sandbox, and extracts all entries of the blob into `dir`. It reads the blob to its end, so that
// the digests in `source` are complete afterwards.
Result<> extract_blob(BlobReader& source, LayerExtractor& extractor, const std::string& dir) {
  TRYV(enter_sandbox({.root = dir}, XattrAccess::kTrusted, [&source] {
    source.compressed.start_thread();
    source.plain.start_thread();
  }));
  source.root = Fd(::open(".", O_PATH | O_DIRECTORY | O_CLOEXEC));
  archive_read_support_format_raw(source.decompress.get());
  archive_read_support_format_empty(source.decompress.get());
  archive_entry* entry = nullptr;
  if (source.input.open(source.decompress.get()) != ARCHIVE_OK)
    return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(source.decompress.get()));
  const int opened = archive_read_next_header(source.decompress.get(), &entry);
  source.is_plain = source.input.compression_count() == 0;
  // A blob without content is a valid layer that has no entries.
  if (opened != ARCHIVE_EOF) {
    if (opened != ARCHIVE_OK && opened != ARCHIVE_WARN)
      return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(source.decompress.get()));
    ArchiveHandle reader(archive_read_new(), archive_read_free);
    archive_read_support_format_tar(reader.get());
    archive_read_support_format_empty(reader.get());
    if (archive_read_open(reader.get(), &source, nullptr, read_plain, nullptr) != ARCHIVE_OK)
      return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(reader.get()));
    TarHeaders headers;
    for (int64_t n = 0;; ++n) {
      const int code = headers.next(reader.get(), &entry);
      if (code == ARCHIVE_EOF) break;
      if (code != ARCHIVE_OK && code != ARCHIVE_WARN)
        return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(reader.get()));
      if (n >= kMaxEntries) return fail(Code::kInvalid, "layer: too many entries");
      TRYV(extractor.extract_entry(reader.get(), entry));
    }
    const void* ignored;
    while (!source.raw_end)  // the diff ID includes the padding after the archive
      if (read_plain(reader.get(), &source, &ignored) < 0)
        return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(reader.get()));
  }
  // The blob's digest and its copy must include any bytes after the compressed stream.
  if (const auto drained = source.input.drain(); !drained)
    return fail(Code::kInternal, "layer: " + drained.error().message);
  return extractor.finish();
}

// Prints the final JSON line for the daemon. "digest" is the diff ID, which equals the blob's digest
// `compressed` if the layer is not compressed.
Result<> print_layer_result(BlobReader& source, const std::string& compressed, int64_t bytes) {
  JsonObject line;
  line["digest"] = source.is_plain ? compressed : source.plain.finish();
  line["size"] = bytes;
  line["blob"] = compressed;
  line["blob_size"] = source.input.bytes_read();
  std::puts(dump(line).c_str());
  return {};
}

}  // namespace

// Extracts the file `blob` into `dir` and prints its digests. It fails if `digest` is set and does not match.
Result<> unpack_layer(const std::string& blob, const std::string& digest, const std::string& dir,
                      BlobDigest blob_digest) {
  const Fd file(::open(blob.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "open", blob));
  BlobReader source(file.get());
  // With kVerified, `digest` is known to match the blob, which saves hashing it again.
  source.hashes_blob = blob_digest == BlobDigest::kCompute;
  LayerExtractor extractor;
  TRYV(extract_blob(source, extractor, dir));
  const std::string compressed = source.hashes_blob ? source.compressed.finish() : digest;
  if (!digest.empty() && compressed != digest)
    return fail(Code::kInvalid, "layer: digest mismatch: want " + digest + ", got " + compressed);
  return print_layer_result(source, compressed, extractor.bytes);
}

// Extracts the layer on standard input into `dir`, copies it to the file `blob`, and prints its digests.
Result<> store_layer(const std::string& blob, const std::string& dir) {
  BlobReader source(STDIN_FILENO);
  source.blob_copy = Fd(::open(blob.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!source.blob_copy) return fail(sys_error(errno, "open", blob));
  LayerExtractor extractor;
  auto result = extract_blob(source, extractor, dir);
  // A failure to store the blob also fails the extraction, where it would look like a damaged layer.
  if (source.copy_error) return fail(*source.copy_error);
  TRYV(result);
  return print_layer_result(source, source.compressed.finish(), extractor.bytes);
}

}  // namespace panal
