// Decides whether the present files of an item still have the data of a copy. It does no I/O.
//
// A copied file is lost if less than half of its content is in the present files, unless it was compacted:
// its name is gone, and new files in its directory take its place. The data is gone in these cases:
//
// | Present files                       | The data is gone if                                    |
// |-------------------------------------|--------------------------------------------------------|
// | One is older than in the copy       | Always, because they are an earlier state              |
// | None has kept its modification time | A lost file has 4 KiB, or the lost files are 5% of all |
// | Some have kept their times          | The lost files are 5% of all                           |
//
// The second row is strict because a database that initializes itself again writes mostly the same files.
// There, a file that has kept its name must also have kept three quarters of its content.
#pragma once
#include <array>
#include <optional>
#include <unordered_map>
#include <vector>

#include "io/tree_reader.h"

namespace panal {

// Give it the copy's entries, then the copy's content, and then let it visit the present tree. It may move to
// another thread between those phases.
class ContentComparison : public TreeVisitor {
 public:
  static constexpr size_t kMaxEntries = 1'000'000;
  // The files beyond these limits count as lost if they are missing or have shrunk by half.
  static constexpr int64_t kSampledBytes = 64 << 20, kSearchedBytes = 256 << 20;

  Result<> add_copied(const TreeEntry& entry);
  // Moves on to the content of the copy's next regular file. Returns false if no more is needed, or if that
  // file has another size.
  bool begin_sample(int64_t size_bytes);
  bool sample(std::string_view data);

  bool visit(const TreeEntry& entry) override;
  bool read(std::string_view data) override;

  // In the directory that was copied, its application may have rewritten a small file entirely.
  enum class Origin { kSame, kOther };
  bool is_data_gone(Origin origin) const;

 private:
  static constexpr size_t kFragmentsPerFile = 64;
  enum class Fate : uint8_t { kMissing, kUnchanged, kSearched, kPresent };
  struct CopiedEntry {
    uint64_t directory = 0;  // the hash of its parent's path
    int64_t size_bytes = 0, modified_seconds = 0;
    uint32_t first_fragment = 0;
    uint8_t fragment_count = 0;
    bool is_directory = false;
    Fate fate = Fate::kMissing;
  };

  void prepare_search();
  double share_found(const CopiedEntry& file) const;

  std::vector<CopiedEntry> copied_;
  std::unordered_map<uint64_t, uint32_t> indices_;  // by the hash of the path
  // Of each sampled file, the lowest hashes of its 16-byte fragments, in order.
  std::vector<uint64_t> fragments_;
  std::vector<uint64_t> wanted_;                     // all of those, sorted
  std::vector<bool> is_found_;                       // by the index in `wanted_`
  std::vector<uint8_t> is_wanted_;                   // by the low bits of a fragment; it saves most lookups
  std::unordered_map<uint64_t, int64_t> new_bytes_;  // of the files with new names, by directory
  std::optional<size_t> current_;                    // the copied file whose content is passing
  uint64_t window_ = 0;
  int64_t sampled_bytes_ = 0, searched_bytes_ = 0;
  bool has_kept_time_ = false, has_older_entry_ = false;
};

}  // namespace panal
