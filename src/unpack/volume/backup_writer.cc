#include "unpack/volume/backup_writer.h"

#include <ctime>

#include "unpack/volume/backup_format.h"
#include "unpack/volume/path_list.h"
#include "unpack/volume/pax_header.h"
#include "unpack/volume/zstd_writer.h"

namespace panal {
namespace {

constexpr int kBackupCompressionLevel = 3;
constexpr int64_t kBackupReadBytes = 256 << 10;

// Returns the ranges of the file that are not holes.
Result<std::vector<FileRange>> list_data(SparseFile& file, int64_t size) {
  std::vector<FileRange> runs;
  for (int64_t position = 0; position < size;) {
    TRY(const FileRange run, file.next_data({position, size}));
    if (run.length() > 0) runs.push_back(run);
    position = run.end;
  }
  return runs;
}

class BackupWriter {
 public:
  BackupWriter(TreeVersion& version, int output)
      : version_(version), archive_(kBackupCompressionLevel, [output](std::string_view bytes) {
          return write_all(output, bytes);
        }) {}

  Result<BackupResult> run(const std::string& label) {
    result_.is_panal_backup = true;
    result_.label = label;
    TRYV(version_.for_each([&](const FileEntry& entry, const std::string& link_to) {
      if (entry.is_regular() && link_to.empty()) return add_regular(entry);
      PaxMember member{.entry = entry, .link_to = link_to};
      // The root is the first member. Its group name marks an archive that ends with checksums.
      if (entry.path.empty()) {
        member.group_name = kBackupMarker;
        member.comment = format_label_comment(label);
      }
      return archive_.write(format_pax_header(member));
    }));
    TRYV(add_checksums());
    TRYV(archive_.write(std::string(2 * kTarBlockBytes, '\0')));  // The end of the archive.
    TRYV(archive_.finish());
    return result_;
  }

 private:
  // Writes a regular file without its holes, and keeps its hash for add_checksums().
  Result<> add_regular(const FileEntry& entry) {
    TRY(SparseFile file, version_.open_data(entry));
    PaxMember member{.entry = entry};
    TRY(member.data, list_data(file, entry.size));
    TRYV(archive_.write(format_pax_header(member)));
    const auto checksums = version_.open_checksums(entry);
    bool is_damaged = false;
    SparseFileHash hash;
    int64_t stored_bytes = 0;
    std::string buffer;
    for (const FileRange run : member.data) {
      for (int64_t offset = run.begin; offset < run.end; offset += std::ssize(buffer)) {
        buffer.resize(std::min(run.end - offset, kBackupReadBytes));
        TRYV(read_exactly(file.fd(), offset, buffer));
        if (checksums && !is_damaged) {
          TRY(const auto damaged, checksums->find_damage(offset, buffer));
          is_damaged = !damaged.empty();
        }
        hash.add(offset, buffer);
        TRYV(archive_.write(buffer));
      }
      stored_bytes += run.length();
    }
    if (is_damaged) add_path(result_.damaged, entry.path);
    hashes_.push_back(hash.finish(entry.size));
    // The header of the checksums member needs the total size before the lines are written.
    checksums_bytes_ += std::ssize(checksum_line(hashes_.back(), entry.path));
    ++result_.file_count;
    result_.size_bytes += entry.size;
    return archive_.write(tar_padding(stored_bytes));
  }

  // Writes the last member, with one sha256sum line for each regular file. Only the hashes were kept in
  // memory, so it visits the version again for the paths.
  Result<> add_checksums() {
    const FileTime now{::time(nullptr)};
    const FileEntry checksums{.path = std::string(kChecksumsName),
                              .mode = S_IFREG | 0600,
                              .atime = now,
                              .mtime = now,
                              .size = checksums_bytes_};
    TRYV(archive_.write(format_pax_header(
        {.entry = checksums, .group_name = std::string(kBackupMarker), .data = {{0, checksums_bytes_}}})));
    size_t index = 0;
    TRYV(version_.for_each([&](const FileEntry& entry, const std::string& link_to) -> Result<> {
      if (!entry.is_regular() || !link_to.empty()) return {};
      return archive_.write(checksum_line(hashes_[index++], entry.path));
    }));
    return archive_.write(tar_padding(checksums_bytes_));
  }

  TreeVersion& version_;
  ZstdWriter archive_;
  std::vector<Sha256Value> hashes_;
  int64_t checksums_bytes_ = 0;
  BackupResult result_;
};

}  // namespace

Result<BackupResult> write_backup(TreeVersion& version, int output, const std::string& label) {
  if (label.size() > kMaxBackupLabelBytes) return fail(Code::kInvalid, "the label of a backup is too long");
  return BackupWriter(version, output).run(label);
}

}  // namespace panal
