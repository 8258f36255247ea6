// The record of what a local copy holds, with which the next run skips files and blocks without reading the
// copy. It is only a cache: the copier starts over if it is missing or damaged.
#pragma once
#include <optional>
#include <vector>

#include "filetree/file_entry.h"

namespace panal {

inline constexpr int64_t kCopyBlockBytes = 32 << 10;

// The views point into the record's text.
struct CopiedFile {
  std::string_view path;
  uint64_t inode = 0;  // of the source
  uint32_t type = 0;
  std::optional<FileTime> ctime = {};  // unset if the source may have changed without getting another one
  std::string_view first_link = {};    // the earlier path to which this one is a hard link
  std::string_view digests = {};       // BlockDigests in ascending order; any may be missing
};

struct BlockDigest {
  uint64_t offset = 0, low = 0, high = 0;
  bool operator==(const BlockDigest&) const = default;
};

struct CopyRecord {
  std::string_view epoch;         // The ctimes are valid only while this stays the same.
  std::string_view key;           // of the digests
  std::vector<CopiedFile> files;  // in the order of manifests

  // Returns nullopt if the text is incomplete or damaged.
  static std::optional<CopyRecord> parse(std::string_view text);
};

class CopyRecordWriter {
 public:
  CopyRecordWriter(std::string_view epoch, std::string_view key);
  void add(const CopiedFile& file);
  size_t size_bytes() const { return fields_.payload().size(); }
  std::string finish() const;

 private:
  FieldWriter fields_;
};

// The NH function of UMAC with 64-bit words, which is faster than the page cache. With a random key of
// kCopyBlockBytes that no container can read, two blocks have the same digest with a probability of 2^-64.
// Trailing zeros may be ignored.
BlockDigest digest_block(std::string_view key, int64_t offset, std::string_view bytes);

}  // namespace panal
