// Notifications about changes in directories. sys/disk implements them with inotify. Use a watch only on the
// loop's thread.
#pragma once
#include <functional>
#include <string>

namespace panal {

class DirectoryWatch {
 public:
  enum class Changes {
    kEntries,            // an entry is created, removed or renamed
    kEntriesAndContent,  // also, a file is written
  };

  virtual ~DirectoryWatch() = default;
  // Watches the directory until it is removed. Does nothing if `path` is not a directory.
  virtual void add(const std::string& path, Changes changes) = 0;

  std::function<void()> on_change;
};

}  // namespace panal
