// Tells when a file grows. Implemented on inotify.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "io/event.h"

namespace panal {

class FileWatch {
 public:
  virtual ~FileWatch() = default;
  /// Returns when the file has changed since the last call, or `other` is notified.
  virtual Task<void> wait_for_change(Event& interrupt) = 0;
};
/// Calls `ring` once, when the file is written to after this call. For many files that are seldom written:
/// one descriptor serves them all. A second call for the same file replaces the first.
using NotifyOnWrite = std::function<void(const std::string& path, std::function<void()> callback)>;
using WatchFile = std::function<std::unique_ptr<FileWatch>(const std::string& path)>;

}  // namespace panal
