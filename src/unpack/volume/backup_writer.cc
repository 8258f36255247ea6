#include "unpack/volume/backup_writer.h"

#include <ctime>

#include "unpack/volume/backup_format.h"
#include "unpack/volume/tar_entry.h"
#include "unpack/volume/zstd_writer.h"

namespace panal {
namespace {

constexpr int kBackupCompressionLevel = 3;

// sha256sum starts a line with a backslash if it has escaped the name.
std::string checksum_line(const Sha256Value& hash, const std::string& path) {
  std::string name;
  for (const char c : tar_member_name(path))
    name += c == '\\' ? "\\\\" : c == '\n' ? "\\n" : std::string(1, c);
  return (name.contains('\\') ? "\\" : "") + hex({hash.data(), hash.size()}) + "  " + name + "\n";
}

Result<> add_sparse_map(archive_entry* member, SparseFile& file, int64_t size) {
  for (int64_t position = 0; position < size;) {
    // The last run is empty if the file ends in a hole.
    TRY(const FileRange data, file.next_data({position, size}));
    if (data.length() < size) archive_entry_sparse_add_entry(member, data.begin, data.length());
    position = data.end;
  }
  return {};
}

class BackupWriter {
 public:
  BackupWriter(TreeVersion& version, int output)
      : version_(version), compressor_(kBackupCompressionLevel, [output](std::string_view bytes) {
          return write_all(output, bytes);
        }) {}

  Result<BackupResult> run() {
    TRYV(tar_.open_exact([this](std::string_view bytes) { return compressor_.write(bytes); }));
    TRYV(version_.for_each(
        [this](const FileEntry& entry, const std::string& link_to) { return add(entry, link_to); }));
    TRYV(add_checksums());
    TRYV(tar_.close());
    TRYV(compressor_.finish());
    return result_;
  }

 private:
  Result<> add(const FileEntry& entry, const std::string& link_to) {
    const EntryHandle member = to_tar_entry(entry);
    if (entry.path.empty()) archive_entry_set_gname(member.get(), std::string(kBackupMarker).c_str());
    if (!link_to.empty()) return tar_.write_hard_link(member.get(), tar_member_name(link_to));
    return entry.is_regular() ? add_regular(entry, member.get()) : tar_.write_header(member.get());
  }

  Result<> add_regular(const FileEntry& entry, archive_entry* member) {
    TRY(SparseFile file, version_.open_data(entry));
    TRYV(add_sparse_map(member, file, entry.size));
    TRYV(tar_.write_header(member));
    // libarchive expects the zeros of the holes too, and drops them.
    SparseFileHash hash;
    int64_t position = 0;
    TRYV(file.for_each_chunk({0, entry.size}, [&](const FileChunk& chunk) -> Result<> {
      if (chunk.offset > position) TRYV(tar_.write_zeros(chunk.offset - position));
      position = chunk.offset + std::ssize(chunk.bytes);
      hash.add(chunk.offset, chunk.bytes);
      return tar_.write_data(chunk.bytes);
    }));
    if (entry.size > position) TRYV(tar_.write_zeros(entry.size - position));
    hashes_.push_back(hash.finish(entry.size));
    checksums_bytes_ += std::ssize(checksum_line(hashes_.back(), entry.path));
    ++result_.file_count;
    result_.size_bytes += entry.size;
    return {};
  }

  Result<> add_checksums() {
    const FileTime now{::time(nullptr)};
    const EntryHandle member = to_tar_entry({.path = std::string(kChecksumsName),
                                             .mode = S_IFREG | 0600,
                                             .atime = now,
                                             .mtime = now,
                                             .size = checksums_bytes_});
    archive_entry_set_gname(member.get(), std::string(kBackupMarker).c_str());
    TRYV(tar_.write_header(member.get()));
    size_t index = 0;
    return version_.for_each([&](const FileEntry& entry, const std::string& link_to) -> Result<> {
      if (!entry.is_regular() || !link_to.empty()) return {};
      return tar_.write_data(checksum_line(hashes_[index++], entry.path));
    });
  }

  TreeVersion& version_;
  ZstdWriter compressor_;
  TarWriter tar_;  // It writes to the compressor until it is destroyed.
  std::vector<Sha256Value> hashes_;
  int64_t checksums_bytes_ = 0;
  BackupResult result_;
};

}  // namespace

Result<BackupResult> write_backup(TreeVersion& version, int output) {
  return BackupWriter(version, output).run();
}

}  // namespace panal
