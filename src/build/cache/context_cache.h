// Contexts as they were sent last, so that the next build of the same folder gets only what has changed:
// <dir>/<key> and <dir>/<key>.list. They go when others were used more lately.
#pragma once
#include <set>

#include "build/buildkit/session/receive_files.h"
#include "build/cache/mounts.h"

namespace panal {

class ContextCache {
 public:
  /// `boot`: names this boot of the machine: what was not written out when its power went is no copy.
  ContextCache(Loop& loop, std::string dir, std::string boot_id)
      : loop_(loop), dir_(std::move(dir)), boot_id_(std::move(boot_id)) {}

  /// A folder that nobody else uses until it is given back.
  struct Copy {
    std::string name, path;
    std::vector<kit::Stat> entries;  // what it holds
    bool reusable = true;            // false: another build has the one of this key
  };
  Task<Result<Copy>> acquire(std::string key, bool reusable);
  /// `entries` none: the copy broke off.
  Task<void> release(Copy copy, std::optional<std::vector<kit::Stat>> entries);
  /// Names the present content of this one copy. No other copy, and no earlier content, has the same name.
  std::string identity(const Copy& copy);
  void mark_changed(const Copy& copy) { generations_.erase(copy.name); }
  std::vector<CacheDirectory> list_copies() const;
  /// Refused while a build has it.
  Task<Result<>> remove(std::string name);

 private:
  Loop& loop_;
  std::string dir_, boot_id_;
  std::set<std::string> in_use_;
  int temporary_count_ = 0;
  std::map<std::string, uint64_t> generations_;  // by the name of the copy
  uint64_t last_generation_ = 0;
};

}  // namespace panal
