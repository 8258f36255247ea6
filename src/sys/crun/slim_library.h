// Internal to sys/crun: what conmon and the runtime are loaded with, to take less time and memory.
#pragma once
#include <sys/stat.h>

#include <vector>

#include "sys/process/spawn.h"

namespace panal {

/// panal-slim.so (src/slim/slim.c says what it does) is preloaded into conmon, whose runtime inherits it.
/// Both programs are tried with it first, every name looked up, and anew when one of the files has changed:
/// where something is missing, and until the trial is over, they are started without it. Loop thread only.
class SlimLibrary {
 public:
  /// path: "" for none. The trials are tasks of `scope`, and end within seconds.
  SlimLibrary(AsioLoop& loop, Scope& scope, std::string path, std::vector<std::string> programs);
  /// Begins a trial, unless there is nothing to try.
  void start_probe();
  /// Adds to the environment of a program that is about to be spawned.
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
  FileStats probed_;  // the files at the last trial's beginning; empty: none yet
  bool probing_ = false, usable_ = false;
};

}  // namespace panal
