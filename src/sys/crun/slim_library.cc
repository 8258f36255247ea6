#include "sys/crun/slim_library.h"

#include <algorithm>
#include <cstdlib>

#include "base/log.h"
#include "sys/crun/runtime_binary.h"

namespace panal {

// The loader splits LD_PRELOAD at spaces and colons. An LD_PRELOAD that the operator has set for the daemon
// is not replaced.
static bool can_preload(const std::string& path) {
  return path.find_first_of(" :") == std::string::npos && !std::getenv("LD_PRELOAD");
}

SlimLibrary::SlimLibrary(AsioLoop& loop, Scope& scope, std::string path, std::vector<std::string> programs)
    : loop_(loop), scope_(scope), path_(std::move(path)), programs_(std::move(programs)) {
  if (!can_preload(path_)) path_.clear();
}

// Returns the status of the library and of each program, or nothing if one of them is missing.
SlimLibrary::FileStats SlimLibrary::stat_files() const {
  FileStats out(programs_.size() + 1);
  if (::stat(path_.c_str(), &out[0]) != 0) return {};
  for (size_t i = 0; i < programs_.size(); ++i)
    if (::stat(programs_[i].c_str(), &out[i + 1]) != 0) return {};
  return out;
}

void SlimLibrary::start_probe() {
  if (!path_.empty() && !probing_) scope_.spawn(probe_all());
}

void SlimLibrary::add_to(SpawnOptions& command) {
  if (path_.empty() || probing_) return;
  if (!std::ranges::equal(stat_files(), probed_, is_same_file)) return start_probe();
  if (usable_) command.env.push_back("LD_PRELOAD=" + path_);
}

// Decides whether the library is usable, which requires that every program can load it.
Task<void> SlimLibrary::probe_all() {
  probing_ = true;
  usable_ = false;
  FileStats files = stat_files();
  bool all_load = !files.empty();
  for (size_t i = 0; all_load && i < programs_.size(); ++i) {
    all_load = co_await can_load(programs_[i]);
    if (!all_load)
      log::info(fmt::format("cannot preload {}; starting the program without it", path_),
                {{"program", programs_[i]}});
  }
  probed_ = std::move(files);
  usable_ = all_load;
  probing_ = false;
}

// Runs `program --version` with the library. LD_BIND_NOW makes a missing symbol fail at startup.
Task<bool> SlimLibrary::can_load(std::string program) {
  SpawnOptions command;
  command.argv = {std::move(program), "--version"};
  command.env = {"LD_PRELOAD=" + path_, "LD_BIND_NOW=1"};
  const auto child = spawn(command);
  if (!child) co_return false;
  const auto status = co_await wait_status(loop_, *child, 10s);
  co_return status && *status == 0;
}

}  // namespace panal
