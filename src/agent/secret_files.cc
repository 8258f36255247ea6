#include "agent/secret_files.h"

#include <unistd.h>

#include "agent/task_container.h"
#include "base/fd.h"
#include "base/log.h"

namespace panal {

static Result<> empty_files(const std::string& task_dir) {
  for (const auto& kind : list_dir(task_dir))
    for (const auto& name : list_dir(task_dir + "/" + kind)) {
      const std::string path = task_dir + "/" + kind + "/" + name;
      if (::truncate(path.c_str(), 0) != 0) return fail(sys_error(errno, "truncate", path));
    }
  return {};
}

void release_secret_files(const std::string& secrets_dir, const Container& container) {
  const Phase phase = container.state.phase;
  const bool removed = phase == Phase::kRemoving || phase == Phase::kDead;
  if (!container.managed_by_swarm || (!removed && phase != Phase::kExited)) return;
  const auto task = container.config.labels.find(kTaskLabel);
  if (task == container.config.labels.end() || task->second.empty()) return;

  const std::string task_dir = secrets_dir + "/" + task->second;
  if (!exists(task_dir)) return;
  if (const auto released = removed ? remove_tree(task_dir) : empty_files(task_dir); !released)
    log::warn("msg=\"failed to delete the secrets of a task\" task={} error=\"{}\"", task->second,
              released.error().message);
}

}  // namespace panal
