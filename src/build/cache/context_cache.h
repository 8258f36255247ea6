// Contexts as they were sent last, so that the next build of the same folder gets only what has changed:
// <dir>/<key> and <dir>/<key>.list. They go when others were used more lately.
#pragma once
#include <set>

#include "build/buildkit/session/receive_files.h"
#include "build/cache/mounts.h"

namespace panal {

class KitFolders {
 public:
  /// `boot`: names this boot of the machine: what was not written out when its power went is no copy.
  KitFolders(Loop& loop, std::string dir, std::string boot)
      : loop_(loop), dir_(std::move(dir)), boot_(std::move(boot)) {}

  /// A folder that nobody else uses until it is given back.
  struct Taken {
    std::string name, path;
    std::vector<kit::Stat> entries;  // what it holds
    bool kept = true;                // false: another build has the one of this key
  };
  Task<Result<Taken>> take(std::string key, bool keep);
  /// `entries` none: the copy broke off.
  Task<void> give(Taken folder, std::optional<std::vector<kit::Stat>> entries);
  /// Names the present content of this one copy. No other copy, and no earlier content, has the same name.
  std::string identity(const Taken& folder);
  void mark_changed(const Taken& folder) { generations_.erase(folder.name); }
  std::vector<CacheFolder> all() const;
  /// Refused while a build has it.
  Task<Result<>> remove(std::string name);

 private:
  Loop& loop_;
  std::string dir_, boot_;
  std::set<std::string> in_use_;
  int spare_ = 0;
  std::map<std::string, uint64_t> generations_;  // by the name of the copy
  uint64_t last_generation_ = 0;
};

}  // namespace panal
