// Extracts and writes image archives, and stores blobs. Extracted files are named by their position in the
// archive and reported with their digests. Layers stay compressed.
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <cstdio>
#include <iostream>
#include <memory>

#include "base/fd.h"
#include "base/json.h"
#include "base/path.h"
#include "base/text.h"
#include "unpack/archive_input.h"
#include "unpack/archive_reader.h"
#include "unpack/commands.h"
#include "unpack/entry_content.h"
#include "unpack/read_buffer.h"
#include "unpack/sandbox.h"
#include "unpack/size_limits.h"
#include "unpack/threaded_digest.h"

namespace panal {

// Prints one entry for the daemon. A link has only `path` and `link`, its target in the archive. A regular
// file has `file`, where it is stored on the host, with its digest and size.
static void print_file_record(const std::string& path, const std::string& link, const std::string& file,
                              const std::string& digest, int64_t size) {
  JsonObject line;
  line["path"] = to_utf8(path);  // a JSON manifest cannot refer to any other name
  line["link"] = to_utf8(link);
  line["file"] = file;
  line["digest"] = digest;
  line["size"] = size;
  std::puts(dump(line).c_str());
  // The daemon starts to write a large file to the disk while the rest of the archive arrives.
  (void)std::fflush(stdout);
}

// Writes one entry to `file` and returns its digest and size. `holes` accumulates the sparse bytes of the
// whole archive.
static Result<std::pair<std::string, int64_t>> save_entry(archive* reader, const ArchiveInput& input,
                                                          int64_t entry_size, const std::string& file,
                                                          ThreadedDigest& digest, int64_t& holes) {
  Fd out(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out) return fail(sys_error(errno, "open", file));
  int64_t size = 0;
  // A read past the last byte would make libarchive require the padding, which a stream may lack.
  while (size < entry_size) {
    const void* data = nullptr;
    size_t length;
    la_int64_t offset;
    const int code = archive_read_data_block(reader, &data, &length, &offset);
    if (code == ARCHIVE_EOF) {  // The file ends in a hole, which is handled as an empty block at its end.
      offset = entry_size;
      length = 0;
    } else if (code != ARCHIVE_OK) {
      return fail(Code::kInvalid, std::string("archive: ") + archive_error_text(reader));
    }
    // Limits are checked before writing, because a hole takes no space in the archive.
    if (offset > kMaxLayerBytes - static_cast<int64_t>(length))
      return fail(Code::kInvalid, "archive: a file is larger than the limit");
    holes += std::max<int64_t>(0, offset - size);
    if (holes > kUncheckedExpansionBytes && holes / kMaxExpansion > input.bytes_read())
      return fail(Code::kInvalid, "archive: a file expands to more than " + std::to_string(kMaxExpansion) +
                                      " times its compressed size");
    static constexpr std::array<char, 4096> kZeros{};
    while (size < offset) {  // holes are written and hashed as zeros
      const auto count =
          static_cast<size_t>(std::min<int64_t>(offset - size, static_cast<int64_t>(kZeros.size())));
      TRYV(write_all(out.get(), {kZeros.data(), count}));
      digest.add({kZeros.data(), count});
      size += static_cast<int64_t>(count);
    }
    const std::string_view chunk(static_cast<const char*>(data), length);
    TRYV(write_all(out.get(), chunk));
    digest.add(chunk);
    size += static_cast<int64_t>(length);
    if (const auto checked = check_expansion(input.compression_count(), out.get(),
                                             archive_filter_bytes(reader, 0) + holes, input.bytes_read());
        !checked)
      return fail(wrap("archive", checked.error()));
  }
  return std::pair{digest.finish(), size};
}

Result<> extract_image_archive(const std::string& dir) {
  ArchiveInput input(STDIN_FILENO);
  ThreadedDigest digest;
  TRYV(enter_sandbox({.root = dir}, XattrAccess::kUser, [&digest] { digest.start_thread(); }));
  ArchiveHandle reader = make_tar_reader();
  archive_read_support_format_empty(reader.get());
  if (input.open(reader.get()) != ARCHIVE_OK)
    return fail(Code::kInvalid,
                std::string("archive/tar: invalid tar header: ") + archive_error_text(reader.get()));
  int64_t holes = 0;
  TarHeaders headers;
  for (int64_t n = 0;; ++n) {
    archive_entry* entry = nullptr;
    const int code = headers.next(reader.get(), &entry);
    if (code == ARCHIVE_EOF) return {};
    if (code != ARCHIVE_OK && code != ARCHIVE_WARN)
      return fail(Code::kInvalid,
                  std::string("archive/tar: invalid tar header: ") + archive_error_text(reader.get()));
    if (n >= kMaxArchiveFiles) return fail(Code::kInvalid, "archive: too many files for an image");
    const char* name = archive_entry_pathname(entry);
    if (!name) return fail(Code::kInvalid, "archive: an entry has no name");
    const std::string path = clean_path(name);
    // Links are only reported, with their targets relative to the archive's root. Directories and special
    // files are skipped.
    if (const char* link = archive_entry_symlink(entry)) {
      const size_t slash = path.rfind('/');
      print_file_record(
          path,
          link[0] == '/' ? clean_path(link)
                         : clean_path((slash == std::string::npos ? "" : path.substr(0, slash) + "/") + link),
          /*file=*/"", /*digest=*/"", /*size=*/0);
    } else if (const char* hard_link_target = archive_entry_hardlink(entry)) {
      print_file_record(path, clean_path(hard_link_target), /*file=*/"", /*digest=*/"", /*size=*/0);
    } else if (archive_entry_filetype(entry) == AE_IFREG) {
      // The file is named after its position, so no name from the archive becomes a path on disk.
      const std::string file = std::to_string(n);
      TRY(const auto saved, save_entry(reader.get(), input, archive_entry_size(entry), file, digest, holes));
      print_file_record(path, /*link=*/"", dir + "/" + file, saved.first, saved.second);
    }
  }
}

// Stores standard input as `file`, and prints its digest and size.
Result<> save_blob(const std::string& file) {
  Fd out(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!out) return fail(sys_error(errno, "open", file));
  const size_t slash = file.rfind('/');
  if (slash == std::string::npos) return fail(Code::kInvalid, file + " is not an absolute path");
  ThreadedDigest digest;
  TRYV(enter_sandbox({.root = file.substr(0, slash)}, XattrAccess::kUser,
                     [&digest] { digest.start_thread(); }));
  int64_t size = 0;
  const auto chunk = std::make_unique_for_overwrite<ReadBuffer>();
  for (;;) {
    const ssize_t n = ::read(0, chunk->data(), chunk->size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return fail(sys_error(errno, "read"));
    if (n == 0) break;
    const std::string_view data(chunk->data(), static_cast<size_t>(n));
    digest.add(data);
    TRYV(write_all(out.get(), data));
    size += n;
  }
  print_file_record(/*path=*/"", /*link=*/"", file, digest.finish(), size);
  return {};
}

// Writes a tar to standard output. Each JSON line on standard input names a "file" below `dir` and its "path"
// in the archive.
Result<> write_image_archive(const std::string& dir) {
  TRYV(enter_sandbox({.root = dir, .read_only = true}));
  std::unique_ptr<archive, decltype(&archive_write_free)> writer(archive_write_new(), archive_write_free);
  archive_write_set_format_pax_restricted(writer.get());
  if (archive_write_open_fd(writer.get(), 1) != ARCHIVE_OK)
    return fail(Code::kInternal, archive_error_text(writer.get()));
  const auto chunk = std::make_unique_for_overwrite<ReadBuffer>();
  std::string line;
  while (std::getline(std::cin, line)) {
    TRY(const Json json, parse_json(line));
    const auto& object = json.as_object();
    const std::string file = str(object.at("file"));
    if (!file.starts_with(dir + "/")) return fail(Code::kInvalid, file + " is outside of " + dir);
    // The daemon sends host paths, but `dir` is the root of the sandbox.
    Fd in(::open(file.c_str() + dir.size(), O_RDONLY | O_CLOEXEC));
    struct stat info;
    if (!in || ::fstat(in.get(), &info) != 0) return fail(sys_error(errno, "open", file));
    std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(),
                                                                        archive_entry_free);
    archive_entry_set_pathname(entry.get(), str(object.at("path")).c_str());
    archive_entry_set_filetype(entry.get(), AE_IFREG);
    archive_entry_set_perm(entry.get(), 0644);
    archive_entry_set_size(entry.get(), info.st_size);
    if (archive_write_header(writer.get(), entry.get()) != ARCHIVE_OK)
      return fail(Code::kInternal, archive_error_text(writer.get()));
    for (;;) {
      const ssize_t n = ::read(in.get(), chunk->data(), chunk->size());
      if (n < 0) return fail(sys_error(errno, "read", file));
      if (n == 0) break;
      if (archive_write_data(writer.get(), chunk->data(), static_cast<size_t>(n)) < 0)
        return fail(Code::kInternal, archive_error_text(writer.get()));
    }
  }
  if (archive_write_close(writer.get()) != ARCHIVE_OK)
    return fail(Code::kInternal, archive_error_text(writer.get()));
  return {};
}

}  // namespace panal
