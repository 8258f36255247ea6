// Preloads a library that reduces the load time and memory of conmon and crun. Internal to sys/crun.
#pragma once
#include <sys/stat.h>

#include <vector>

#include "sys/process/spawn.h"

namespace panal {

// Preloads panal-slim.so (src/slim/slim.c) into conmon, from which the runtime inherits it. Both programs are
// first probed with all symbols bound, and again when one of the files changes. They run without the library
// during a probe and after a failed one. The class runs on the event loop.
class SlimLibrary {
 public:
  // An empty `path` disables the library. Probes run in `scope` and end within seconds.
  SlimLibrary(AsioLoop& loop, Scope& scope, std::string path, std::vector<std::string> programs);
  // Does nothing if the library is disabled or a probe is running.
  void start_probe();
  // Adds LD_PRELOAD to `command` if the library is usable. If one of the files has changed, it starts a new
  // probe instead.
  void add_to(SpawnOptions& command);

 private:
  using FileStats = std::vector<struct stat>;
  FileStats stat_files() const;
  Task<void> probe_all();
  Task<bool> can_load(std::string program);

  AsioLoop& loop_;
  Scope& scope_;
  std::string path_;
  std::vector<std::string> programs_;
  FileStats probed_;  // the files at the start of the last probe
  bool probing_ = false, usable_ = false;
};

}  // namespace panal
