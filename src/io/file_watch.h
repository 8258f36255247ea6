// Notifications about writes to files. sys/ implements them with inotify.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "io/event.h"

namespace panal {

// Wakes an API request that follows a container's log.
class FileWatch {
 public:
  virtual ~FileWatch() = default;
  // Returns when the file has changed since the last call, or when `interrupt` is notified. It also returns
  // after a few seconds without either, so the caller must check the file itself.
  virtual Task<void> wait_for_change(Event& interrupt) = 0;
};
// Calls `callback` once, at the next write to the file. One descriptor serves all files, which suits many
// files that rarely change. A second call for the same file replaces the first.
using NotifyOnWrite = std::function<void(const std::string& path, std::function<void()> callback)>;
using WatchFile = std::function<std::unique_ptr<FileWatch>(const std::string& path)>;

}  // namespace panal
