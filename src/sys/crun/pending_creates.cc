// conmon and crun keep creating a container after the daemon is killed. The next daemon waits for them, so
// that it can find and remove what they created.
#include <algorithm>
#include <set>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "sys/crun/crun_runtime.h"

namespace panal {

// Returns the containers that conmon or the runtime is working on and that have no runtime state yet.
static std::set<std::string> containers_being_created(const std::string& state,
                                                      const CustomRuntimes& custom_runtimes) {
  std::set<std::string> out;
  const std::string root_flag = std::string("--root=") + state;
  for (const auto& pid : list_dir("/proc")) {
    if (!parse_int(pid)) continue;
    const auto text = read_file("/proc/" + pid + "/cmdline", 65536);
    if (!text || text->find("--root=") == std::string::npos) continue;
    auto args = split(*text, '\0');
    while (!args.empty() && args.back().empty()) args.pop_back();
    if (const std::string id = custom_runtimes.container_being_created(args); !id.empty()) out.insert(id);
    if (std::ranges::find(args, root_flag) == args.end()) continue;
    const auto id_flag = std::ranges::find(args, "-c");  // conmon's flag; the runtime has the ID last
    const std::string id = id_flag != args.end() && id_flag + 1 != args.end() ? id_flag[1] : args.back();
    // A container ID has 64 hex digits. crun writes the status file once it has created the container.
    if (id.size() == 64 && id.find_first_not_of("0123456789abcdef") == std::string::npos &&
        !exists(state + "/" + id + "/status"))
      out.insert(id);
  }
  return out;
}

Task<void> CrunRuntime::wait_for_orphaned_creates() {
  const MonoTime deadline = loop_.now() + 5s;
  const auto find_pending = [this] { return containers_being_created(paths_.state, custom_runtimes_); };
  for (auto pending = find_pending(); !pending.empty(); pending = find_pending()) {
    if (loop_.now() > deadline) {
      log::warn("timed out waiting for a container that the previous daemon was creating",
                {{"container", *pending.begin()}});
      co_return;
    }
    co_await loop_.sleep(5ms);
  }
}

}  // namespace panal
