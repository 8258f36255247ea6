// The seam to files that must outlive a crash, call by call: each may fail, and each may be the last. The
// daemon implements it on system calls (sys/disk), the simulator on a page cache that a machine without power
// forgets.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

class DurableFiles {
 public:
  /// Open for writing at its end. write() and sync() may run on the pool, one call at a time.
  class File {
   public:
    virtual ~File() = default;
    /// How much of it was taken: at least one byte.
    virtual Result<size_t> write(std::string_view data) = 0;
    /// After this a crash loses nothing of what the file holds.
    virtual Result<> sync() = 0;
  };

  /// Open for reading; what it reads stays, whatever takes the file's name. May run on the pool.
  class Reader {
   public:
    virtual ~Reader() = default;
    /// Less only at the file's end.
    virtual Result<std::string> read(uint64_t offset, size_t size) const = 0;
  };

  virtual ~DurableFiles() = default;
  virtual Result<> make_dirs(const std::string& path) = 0;
  /// Names of the files in a folder, in no order.
  virtual Result<std::vector<std::string>> list(const std::string& dir) = 0;
  virtual Result<std::string> read(const std::string& path, size_t limit_bytes) = 0;
  virtual Result<std::shared_ptr<const Reader>> open_to_read(const std::string& path) = 0;
  virtual Result<std::shared_ptr<File>> open(const std::string& path) = 0;
  /// Empty, whatever was there; for the owner only.
  virtual Result<std::shared_ptr<File>> create(const std::string& path) = 0;
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<> remove(const std::string& path) = 0;
  /// After this a crash undoes no create, rename or remove in this folder.
  virtual Result<> sync_dir(const std::string& dir) = 0;
  /// A folder with all that is in it.
  virtual Result<> remove_tree(const std::string& dir) = 0;
};

Result<> write_all(DurableFiles::File& file, std::string_view data);
Result<> write_durably(DurableFiles::File& file, std::string_view data);
/// Writes beside the file, syncs, renames: after a crash it has its old or its new content, never half. Which
/// of them is only sure once the folder is synced.
Result<> replace_file(DurableFiles& files, const std::string& path, std::string_view text);

}  // namespace panal
