// Owns the directories that RUN --mount=type=cache keeps between builds, and enforces their sharing mode.
// Each is named <dir>/<digest of the cache ID>-<n>, where n exceeds 0 only with sharing=private.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "dockerfile/mounts.h"
#include "io/http_client.h"
#include "io/loop.h"

namespace panal {

struct CacheDirectory {
  std::string name, path;
  bool in_use = false;
};

class CacheMounts {
 public:
  CacheMounts(Loop& loop, std::string dir) : loop_(loop), dir_(std::move(dir)) {}
  // Returns a directory for the hexadecimal `key`, which the caller holds until release(). If the directory
  // is in conflicting use, a private mount gets another one, and any other mount waits.
  Task<Result<CacheDirectory>> acquire(std::string key, RunMount::Sharing sharing,
                                       std::shared_ptr<CancelToken> cancel);
  void release(const std::string& name);
  std::vector<CacheDirectory> list() const;
  // Fails with kConflict while a build uses the directory.
  Task<Result<>> remove(std::string name);

 private:
  Loop& loop_;
  std::string dir_;
  std::map<std::string, int> user_counts_;  // by directory name
  std::map<std::string, bool> exclusive_;   // held by a locked or private mount
  Event released_;
};

}  // namespace panal
