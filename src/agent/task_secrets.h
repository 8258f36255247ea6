// Keeps the secrets and configs of tasks in memory-backed files, which are bind-mounted into the containers.
// The files of a task are in DIR/TASK_ID/secret/ and DIR/TASK_ID/config/.
#pragma once
#include "agent/task_container.h"
#include "model/id_map.h"
#include "swarm/assignments.h"
#include "swarm/spec/task_template.h"

namespace panal {

// The ingress proxy keeps its keys in this directory, next to those of the tasks.
constexpr const char* kProxyDirectory = "ingress";

class TaskSecrets {
 public:
  // `ids` is the mapping of userns-remap.
  TaskSecrets(std::string dir, IdMap ids) : dir_(std::move(dir)), ids_(std::move(ids)) {}

  // Writes the task's files, and adds their mounts to the container. `scope` has the values for templates.
  Result<> write(const ClusterTask& task, const TemplateScope& scope, const Assignments& assignments,
                 TaskContainer& container) const;
  // A task's container runs only once, so its files are emptied when it exits. They are deleted only with the
  // container, because `docker cp` mounts them.
  void on_container_changed(const Container& container) const;
  void remove(const std::string& task_id) const;
  // Removes the files that a daemon crash left behind. `containers` is keyed by task ID. Call it only at
  // startup, because a task's files are written before its container exists.
  void remove_orphans(const std::map<std::string, std::string>& containers) const;

 private:
  Result<> write_file_as(const std::string& path, const std::string& content, const NamedReference& reference,
                         const std::string& kind) const;

  const std::string dir_;
  const IdMap ids_;
};

}  // namespace panal
