// The file operations for data that must survive a crash. Each call may fail, and the host may crash after
// any of them. The daemon implements them with system calls (sys/disk), and the simulator with a page cache
// that is lost on power failure.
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
  // A file that is open for appending. write() and sync() may run on the thread pool, one call at a time.
  class File {
   public:
    virtual ~File() = default;
    // Returns the number of bytes written, which is at least one.
    virtual Result<size_t> write(std::string_view data) = 0;
    // Makes the file's content durable.
    virtual Result<> sync() = 0;
  };

  // A file that is open for reading. It remains readable if the file is replaced, and may be used on the
  // thread pool.
  class Reader {
   public:
    virtual ~Reader() = default;
    // Returns fewer bytes only at the end of the file.
    virtual Result<std::string> read(uint64_t offset, size_t size) const = 0;
  };

  virtual ~DurableFiles() = default;
  virtual Result<> make_dirs(const std::string& path) = 0;
  // Returns the names in a directory, in no particular order.
  virtual Result<std::vector<std::string>> list(const std::string& dir) = 0;
  virtual Result<std::string> read(const std::string& path, size_t limit_bytes) = 0;
  virtual Result<std::shared_ptr<const Reader>> open_to_read(const std::string& path) = 0;
  // Opens an existing file for appending.
  virtual Result<std::shared_ptr<File>> open(const std::string& path) = 0;
  // Creates or truncates a file that only its owner can access.
  virtual Result<std::shared_ptr<File>> create(const std::string& path) = 0;
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<> remove(const std::string& path) = 0;
  // Makes all earlier creates, renames and removals in the directory durable.
  virtual Result<> sync_dir(const std::string& dir) = 0;
  // Removes a directory recursively.
  virtual Result<> remove_tree(const std::string& dir) = 0;
};

Result<> write_all(DurableFiles::File& file, std::string_view data);
Result<> write_durably(DurableFiles::File& file, std::string_view data);
// Replaces a file atomically by writing, syncing and renaming a temporary file. After a crash it has either
// the old or the new content. The new content is durable only once the directory is synced.
Result<> replace_file(DurableFiles& files, const std::string& path, std::string_view text);

}  // namespace panal
