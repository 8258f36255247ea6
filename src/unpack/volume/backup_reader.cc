#include "unpack/volume/backup_reader.h"

#include <archive_entry.h>
#include <linux/posix_acl.h>

#include <cerrno>
#include <map>

#include "unpack/archive_reader.h"
#include "unpack/paths.h"
#include "unpack/volume/backup_format.h"
#include "unpack/volume/pax_header.h"
#include "unpack/volume/posix_acl.h"

namespace panal {
namespace {

constexpr size_t kMaxChecksumLineBytes = 256 << 10;

struct AclTag {
  uint16_t kernel;
  int archive;
};
constexpr std::array<AclTag, 6> kAclTags{{{ACL_USER_OBJ, ARCHIVE_ENTRY_ACL_USER_OBJ},
                                          {ACL_USER, ARCHIVE_ENTRY_ACL_USER},
                                          {ACL_GROUP_OBJ, ARCHIVE_ENTRY_ACL_GROUP_OBJ},
                                          {ACL_GROUP, ARCHIVE_ENTRY_ACL_GROUP},
                                          {ACL_MASK, ARCHIVE_ENTRY_ACL_MASK},
                                          {ACL_OTHER, ARCHIVE_ENTRY_ACL_OTHER}}};

// Returns the numeric ID of the user or group that an ACL entry names. The names of a container's users are
// unknown on the host, so only numbers and "root" have a meaning.
Result<uint32_t> acl_qualifier(int id, const char* name) {
  const std::string text = name ? name : "";
  if (const auto number = parse_int(text); number && *number >= 0 && *number < UINT32_MAX)
    return static_cast<uint32_t>(*number);
  if (id >= 0) return static_cast<uint32_t>(id);
  if (text == "root") return 0;
  return fail(Code::kInvalid,
              "its ACL names " + text + " without a numeric ID; create the archive without --acls");
}

// Returns the member's access or default ACL as the value of its extended attribute, or "" if it has none.
Result<std::string> read_acl(archive_entry* member, int wanted_type) {
  if (archive_entry_acl_reset(member, wanted_type) == 0) return "";
  std::vector<AclEntry> entries;
  int type = 0, permissions = 0, archive_tag = 0, id = 0;
  const char* name = nullptr;
  while (archive_entry_acl_next(member, wanted_type, &type, &permissions, &archive_tag, &id, &name) ==
         ARCHIVE_OK) {
    const auto tag = std::ranges::find(kAclTags, archive_tag, &AclTag::archive);
    if (tag == kAclTags.end()) continue;
    AclEntry entry{.tag = tag->kernel, .permissions = static_cast<uint16_t>(permissions)};
    if (entry.tag == ACL_USER || entry.tag == ACL_GROUP) {
      TRY(entry.id, acl_qualifier(id, name));
    }
    entries.push_back(entry);
  }
  return encode_acl(std::move(entries));
}

// Returns the member's extended attributes sorted by name, including its ACLs in the form of attributes.
Result<Xattrs> read_xattrs(archive_entry* member) {
  std::map<std::string, std::string> values;
  // Both GNU tar and libarchive percent-encode names in SCHILY.xattr records, but libarchive does not decode
  // them.
  for (const auto& [name, value] : entry_xattrs(member)) values[url_decode(name)] = value;
  for (const auto& [xattr, type] : {std::pair(kAccessAclXattr, ARCHIVE_ENTRY_ACL_TYPE_ACCESS),
                                    std::pair(kDefaultAclXattr, ARCHIVE_ENTRY_ACL_TYPE_DEFAULT)}) {
    if (values.contains(std::string(xattr))) continue;  // GNU tar's --xattrs has stored it with numeric IDs.
    TRY(std::string acl, read_acl(member, type));
    if (!acl.empty()) values.emplace(xattr, std::move(acl));
  }
  return Xattrs(values.begin(), values.end());
}

// Returns a path in the volume, or kInvalid if the name is missing or leads outside.
Result<std::string> path_of_tar_member(const char* name) {
  if (!name) return fail(Code::kInvalid, "the archive has an entry without a name");
  auto path = confined_path(name);
  if (!path) return fail(Code::kInvalid, "the archive entry " + std::string(name) + " is outside the volume");
  return std::move(*path);
}

// The member must not be a hard link. Whatever a volume cannot hold is kInvalid.
Result<FileEntry> from_tar_entry(archive_entry* member) {
  FileEntry entry;
  TRY(entry.path, path_of_tar_member(archive_entry_pathname(member)));
  const auto invalid = [&](const std::string& reason) {
    return fail(Code::kInvalid, "cannot restore ./" + entry.path + ": " + reason);
  };
  const int64_t uid = archive_entry_uid(member), gid = archive_entry_gid(member);
  if (uid < 0 || uid >= UINT32_MAX || gid < 0 || gid >= UINT32_MAX)
    return invalid("its owner is out of range");
  entry.uid = static_cast<uint32_t>(uid);
  entry.gid = static_cast<uint32_t>(gid);
  entry.mode = archive_entry_mode(member) & (S_IFMT | ALLPERMS);
  if (entry.type() == 0 || S_ISSOCK(entry.mode)) return invalid("its file type is not supported");
  entry.mtime = {archive_entry_mtime(member), static_cast<uint32_t>(archive_entry_mtime_nsec(member))};
  entry.atime = entry.mtime;
  if (archive_entry_atime_is_set(member))
    entry.atime = {archive_entry_atime(member), static_cast<uint32_t>(archive_entry_atime_nsec(member))};
  if (entry.is_regular()) entry.size = archive_entry_size(member);
  if (S_ISCHR(entry.mode) || S_ISBLK(entry.mode)) entry.device = archive_entry_rdev(member);
  if (const char* target = archive_entry_symlink(member)) entry.link_target = target;
  auto xattrs = read_xattrs(member);
  if (!xattrs) return invalid(xattrs.error().message);
  entry.xattrs = std::move(*xattrs);
  return entry;
}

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
