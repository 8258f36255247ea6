// What distinguishes a backup from other tar archives. Its last member lists the SHA-256 of each regular
// file, in the order of the archive and in the format of sha256sum.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"
#include "filetree/manifest.h"
#include "sys/tls/sha256_digest.h"

namespace panal {

// The group name that marks a backup's first and last member. All other members have only a numeric group,
// and tar ignores an unknown group name.
inline constexpr std::string_view kBackupMarker = "panal-backup-1";
inline constexpr std::string_view kChecksumsName = ".panal-backup.sha256";

// A backup's label is the first record of its first pax header. It is a comment, which every tar ignores.
// The label is within this many bytes from the start of the decompressed archive.
inline constexpr size_t kBackupLabelSearchBytes = 8 << 10;

// Returns the value of the comment record. It is empty if the label is.
std::string format_label_comment(std::string_view label);
// Returns the label of an archive that starts with these bytes, or an empty string. It accepts any input.
std::string parse_backup_label(std::string_view start);

// Names start with "./", as in an archive from `tar -C DIR .`.
inline std::string tar_member_name(const std::string& path) { return "./" + path; }

// Returns a file's line in the list of checksums. Like sha256sum, it starts the line with a backslash if it
// has escaped the name.
inline std::string checksum_line(const Sha256Value& hash, const std::string& path) {
  std::string name;
  for (const char c : tar_member_name(path))
    name += c == '\\' ? "\\\\" : c == '\n' ? "\\n" : std::string(1, c);
  return (name.contains('\\') ? "\\" : "") + hex({hash.data(), hash.size()}) + "  " + name + "\n";
}

// Hashes a file from its runs of data, in ascending order.
class SparseFileHash {
 public:
  void add(int64_t offset, std::string_view bytes) {
    add_zeros_until(offset);
    hash_.add(bytes);
    position_ += std::ssize(bytes);
  }
  Sha256Value finish(int64_t size) {
    add_zeros_until(size);
    return hash_.finish_bytes();
  }

 private:
  void add_zeros_until(int64_t offset) {
    static constexpr std::array<char, 4096> kZeros{};
    while (position_ < offset) {
      const int64_t count = std::min(offset - position_, std::ssize(kZeros));
      hash_.add({kZeros.data(), static_cast<size_t>(count)});
      position_ += count;
    }
  }

  Sha256Digest hash_;
  int64_t position_ = 0;
};

}  // namespace panal
