#include "unpack/volume/backup_reader.h"

#include <cerrno>

#include "unpack/archive_reader.h"
#include "unpack/tar_headers.h"
#include "unpack/volume/backup_format.h"
#include "unpack/volume/backup_label.h"
#include "unpack/volume/pax_header.h"
#include "unpack/volume/tar_entry.h"

namespace panal {
namespace {

constexpr size_t kMaxChecksumLineBytes = 256 << 10;

std::unexpected<Error> damaged_archive(const std::string& reason) {
  return fail(Code::kInvalid, "the archive is damaged or incomplete: " + reason);
}

Sha256Value hash_of_line(std::string_view line) {
  Sha256Digest digest;
  digest.add(line);
  return digest.finish_bytes();
}

bool has_backup_marker(archive_entry* member) {
  const char* group = archive_entry_gname(member);
  return group && group == kBackupMarker;
}

// Recognizes the output of `docker save` by its top-level names. The archive of a directory that holds an
// image has the directory as a member, and does not count.
class ImageArchiveDetector {
 public:
  void add(const std::string& path) {
    const std::string name = path.substr(0, path.find('/'));
    const bool is_digest =
        name.find_first_not_of("0123456789abcdef") >= kDigestLength && name.size() >= kDigestLength;
    if (name == "manifest.json" || name == "oci-layout")
      has_manifest_ = true;
    else if (name == "blobs" || is_digest)
      has_blobs_ = true;
    else if (name != "index.json" && name != "repositories")
      has_other_names_ = true;
  }
  bool is_image() const { return has_manifest_ && has_blobs_ && !has_other_names_; }

 private:
  static constexpr size_t kDigestLength = 64;
  bool has_manifest_ = false, has_blobs_ = false, has_other_names_ = false;
};

class BackupReader {
 public:
  explicit BackupReader(TreeBuilder* builder) : builder_(builder) {}
  Result<BackupResult> run(ArchiveInput& input);
  std::string read_label(ArchiveInput& input);

 private:
  using BlockVisitor = std::function<Result<>(int64_t offset, std::string_view bytes)>;
  // Visits the runs of data of a reader's current entry.
  static Result<> for_each_block(archive* reader, const BlockVisitor& visit);
  Result<> open(ArchiveInput& input);
  Result<> read_member(archive_entry* member);
  // `fd` is -1 if the data is only verified.
  Result<> read_file(const FileEntry& entry, int fd);
  Result<> verify_checksums();

  TreeBuilder* builder_;
  // The decompressor is a reader of its own, so that it can reach its checksum after the archive has ended.
  ArchiveHandle decompressor_ = make_decompressing_reader();
  ArchiveHandle tar_{archive_read_new(), archive_read_free};
  std::string start_;  // The first decompressed bytes. libarchive does not report the comment in them.
  ImageArchiveDetector image_detector_;
  bool awaits_checksums_ = false;
  // The hash of the expected checksum line of each regular file. It takes less memory than the line.
  std::vector<Sha256Value> hashes_;
  BackupResult result_;
};

Result<> BackupReader::for_each_block(archive* reader, const BlockVisitor& visit) {
  for (;;) {
    const void* data = nullptr;
    size_t size = 0;
    la_int64_t offset = 0;
    const int code = archive_read_data_block(reader, &data, &size, &offset);
    if (code == ARCHIVE_EOF) return {};
    if (code != ARCHIVE_OK) return damaged_archive(archive_error_text(reader));
    if (size > 0) TRYV(visit(offset, {static_cast<const char*>(data), size}));
  }
}

// Chains the two readers: `decompressor_` reads `input`, and `tar_` parses its output.
Result<> BackupReader::open(ArchiveInput& input) {
  // The "raw" format presents all decompressed bytes as one entry. The "empty" format lets an empty input end
  // with ARCHIVE_EOF instead of an error.
  archive_read_support_format_raw(decompressor_.get());
  archive_read_support_format_empty(decompressor_.get());
  archive_entry* whole = nullptr;
  int code = input.open(decompressor_.get());
  if (code == ARCHIVE_OK) code = archive_read_next_header(decompressor_.get(), &whole);
  if (code == ARCHIVE_EOF) return fail(Code::kInvalid, "the archive is empty");
  if (code != ARCHIVE_OK) return damaged_archive(archive_error_text(decompressor_.get()));

  const auto read_plain = [](archive* tar, void* context, const void** buffer) -> la_ssize_t {
    auto& reader = *static_cast<BackupReader*>(context);
    archive* decompressor = reader.decompressor_.get();
    size_t size = 0;
    la_int64_t offset = 0;
    const int status = archive_read_data_block(decompressor, buffer, &size, &offset);
    if (status == ARCHIVE_OK)
      reader.start_.append(static_cast<const char*>(*buffer),
                           std::min(size, kBackupLabelSearchBytes - reader.start_.size()));
    if (status == ARCHIVE_OK || status == ARCHIVE_EOF) return static_cast<la_ssize_t>(size);
    archive_set_error(tar, EIO, "%s", archive_error_text(decompressor));
    return -1;
  };
  archive_read_support_format_tar(tar_.get());
  if (archive_read_open(tar_.get(), this, nullptr, read_plain, nullptr) != ARCHIVE_OK)
    return fail(Code::kInvalid,
                "the input is not a tar archive, either plain or compressed with gzip, bzip2, xz or zstd");
  return {};
}

std::string BackupReader::read_label(ArchiveInput& input) {
  archive_entry* member = nullptr;
  if (!open(input)) return "";
  const int code = TarHeaders().next(tar_.get(), &member);
  if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return "";
  return has_backup_marker(member) ? parse_backup_label(start_) : "";
}

Result<BackupResult> BackupReader::run(ArchiveInput& input) {
  TRYV(open(input));
  TarHeaders headers;
  for (bool is_first = true;; is_first = false) {
    archive_entry* member = nullptr;
    const int code = headers.next(tar_.get(), &member);
    // A file of zeros reads as an archive without members, and restoring it must not wipe a volume.
    if (code == ARCHIVE_EOF && is_first) return fail(Code::kInvalid, "the archive is empty");
    if (code == ARCHIVE_EOF) break;
    // A warning only means that a name is not in the locale's encoding.
    if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return damaged_archive(archive_error_text(tar_.get()));
    // Panal marks its backups in the group name of the first member. Other archives have no checksums to
    // verify.
    if (is_first && has_backup_marker(member)) {
      awaits_checksums_ = true;
      result_.is_panal_backup = true;
      result_.label = parse_backup_label(start_);
    }
    TRYV(read_member(member));
  }
  // libarchive also reports the end if the input stops between two members. A complete archive has at least
  // one block of zeros after its last member, and a complete backup has also delivered its checksums.
  const int64_t end_marker_bytes =
      archive_filter_bytes(tar_.get(), 0) - archive_read_header_position(tar_.get());
  if (end_marker_bytes < kTarBlockBytes || archive_errno(tar_.get()) != 0 || awaits_checksums_)
    return damaged_archive("it ends early");
  // Reading to the end makes the decompressor verify its checksum.
  TRYV(for_each_block(decompressor_.get(), [](int64_t, std::string_view) { return Result<>{}; }));
  if (image_detector_.is_image())
    return fail(Code::kInvalid,
                "the archive is an image from `panal save` or `docker save`, not a backup of a volume; load "
                "it with `panal load`");
  return result_;
}

// Passes one member to the builder, or only reads it if there is none. The checksum list of a backup is
// verified instead, because it is not a file of the volume.
Result<> BackupReader::read_member(archive_entry* member) {
  if (const char* link = archive_entry_hardlink(member)) {
    TRY(const std::string path, path_of_tar_member(archive_entry_pathname(member)));
    TRY(const std::string target, path_of_tar_member(link));
    return builder_ ? builder_->add_hard_link(path, target) : Result<>{};
  }
  TRY(const FileEntry entry, from_tar_entry(member));
  image_detector_.add(entry.path);
  if (awaits_checksums_ && entry.path == kChecksumsName && has_backup_marker(member))
    return verify_checksums();
  if (builder_) return builder_->add(entry, [&](int fd) { return read_file(entry, fd); });
  return entry.is_regular() ? read_file(entry, /*fd=*/-1) : Result<>{};
}

// Writes the current member's data to `fd`, and remembers its checksum for verify_checksums().
Result<> BackupReader::read_file(const FileEntry& entry, int fd) {
  SparseFileHash hash;
  TRYV(for_each_block(tar_.get(), [&](int64_t offset, std::string_view bytes) -> Result<> {
    if (offset < 0 || std::ssize(bytes) > entry.size - offset)
      return damaged_archive(entry.path + " exceeds its size");
    if (awaits_checksums_) hash.add(offset, bytes);
    if (fd < 0) return {};
    TRYV(builder_->space().claim(std::ssize(bytes)));
    return write_at(fd, offset, bytes);
  }));
  if (awaits_checksums_) hashes_.push_back(hash_of_line(checksum_line(hash.finish(entry.size), entry.path)));
  ++result_.file_count;
  // The sum saturates, because an archive can declare sparse files of any size.
  result_.size_bytes += std::min(entry.size, INT64_MAX - result_.size_bytes);
  return {};
}

// Reads the last member of a backup, which has one sha256sum line for each regular file in the order of the
// archive, and compares each line with the one that read_file() has computed.
Result<> BackupReader::verify_checksums() {
  awaits_checksums_ = false;
  size_t index = 0;
  std::string line;
  TRYV(for_each_block(tar_.get(), [&](int64_t, std::string_view bytes) -> Result<> {
    for (const char c : bytes) {
      if (line.size() < kMaxChecksumLineBytes) line += c;
      if (c != '\n') continue;
      if (index == hashes_.size()) return damaged_archive("a file is missing");
      if (hash_of_line(line) != hashes_[index])
        return damaged_archive("the SHA-256 of " + std::string(trim(line.substr(line.find(' ') + 1))) +
                               " is wrong");
      ++index;
      line.clear();
    }
    return {};
  }));
  return index == hashes_.size() ? Result<>{} : damaged_archive("a file has no checksum");
}

}  // namespace

Result<BackupResult> read_backup(ArchiveInput& input, TreeBuilder* builder) {
  return BackupReader(builder).run(input);
}

std::string read_backup_label(ArchiveInput& input) { return BackupReader(nullptr).read_label(input); }

}  // namespace panal
