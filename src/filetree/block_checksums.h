// The CRC-32 of each 4 KiB block of a snapshot's clone, which reveals data that the disk has changed. Blocks
// match those of the file system, so a write never makes a neighbor's damage part of a new checksum.
//
// A clone of up to 32 blocks has its checksums in an extended attribute, and a larger one in the file
// CLONE.crc. Both hold one 32-bit integer for each block. All calls block.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"

namespace panal {

inline constexpr int64_t kChecksumBlockBytes = 4096;
inline constexpr std::string_view kChecksumFileSuffix = ".crc";

// A file's last block may be shorter. The checksum of zeros is 0, so a hole needs no stored value.
uint32_t block_checksum(std::string_view block);
// `bytes` start at a block.
std::vector<uint32_t> block_checksums(std::string_view bytes);

class BlockChecksums {
 public:
  // Returns nullopt if the clone has none, or if they cannot be opened.
  static std::optional<BlockChecksums> open(const std::string& clone_path);

  int64_t file_size() const { return file_size_; }
  // Returns the checksums of `count` blocks from the block `first`. Those past the end are 0.
  Result<std::vector<uint32_t>> read(int64_t first, int64_t count) const;
  // Returns the offsets of the blocks that fail their checksums. `bytes` is the file's data from `offset`. A
  // block that it covers only in part is not checked.
  Result<std::vector<int64_t>> find_damage(int64_t offset, std::string_view bytes) const;
  // Durably replaces the checksum of the block at `offset`.
  Result<> replace(int64_t offset, uint32_t checksum);

  // Computes the checksums of a clone. Blocks that it shares with the clone `base_path`, which may be empty,
  // are not read and keep their checksums. Without kSync, the caller must sync the file system.
  enum class Durability { kNoSync, kSync };
  static Result<> record(const std::string& clone_path, const std::string& base_path, Durability durability);

 private:
  BlockChecksums(std::string clone_path, int64_t file_size)
      : clone_path_(std::move(clone_path)), file_size_(file_size) {}
  Result<> write(int64_t first, const std::vector<uint32_t>& checksums);
  Result<> inherit(const BlockChecksums& base);
  Result<> compute(int clone, int64_t offset, int64_t length);
  Result<> compute_changes(int clone, const std::string& base_path);
  Result<> write_attribute() const;

  std::string clone_path_;
  int64_t file_size_;
  Fd file_;                          // Of a large clone.
  std::vector<uint32_t> attribute_;  // Of a small one.
};

// Makes the next reads of a file come from the disk, as far as the kernel takes the hint.
void drop_cached_data(int fd);

}  // namespace panal
