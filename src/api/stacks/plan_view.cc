#include "api/stacks/plan_view.h"

#include "api/api.h"
#include "api/cluster/spec_view.h"
#include "store/rules.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/volumes/mounts.h"

namespace panal::stacks {

Json stack_spec_view(const Store& store, ServiceSpec spec) {
  for (NetworkAttachment& attachment : spec.task.networks)
    if (const ClusterNetwork* network = find_network(store, attachment.target))
      attachment.target = network->network.name;
  if (const auto history = store.stacks.find(stack_of(spec.labels)); history != store.stacks.end())
    for (NetworkAttachment& attachment : spec.task.networks)
      for (const ClusterNetwork& removed : history->second.removed_networks)
        if (removed.meta.id == attachment.target) attachment.target = removed.network.name;
  return spec_view(std::move(spec), Defaults::kOmit);
}

static std::set<std::string> replaced_tasks(const Store& store, const Service& after) {
  std::set<std::string> names;
  for (const std::string& id : store.indexes.tasks_by_service(after.meta.id)) {
    const ClusterTask& task = *store.task(id);
    if (!should_run(task) || !is_placed(task) ||
        task_matches_spec(task, after.spec, store.node(task.node_id)))
      continue;
    names.insert(after.spec.name + "." +
                 (task.slot ? std::to_string(task.slot) : node_name(store, task.node_id)));
  }
  return names;
}

JsonObject service_change_json(const Store& store, const std::string& id, const Service* after) {
  const Service* before = store.service(id);
  JsonObject out{{"Name", (after ? after : before)->spec.name}};
  if (before) out["Before"] = stack_spec_view(store, before->spec);
  if (after) out["After"] = stack_spec_view(store, after->spec);
  if (after && is_job(after->spec.mode))
    out["RunsJob"] = after->last_run != WallTime{} && (!before || after->last_run != before->last_run);
  else if (after)
    out["Restarts"] = json_array(replaced_tasks(store, *after));
  return out;
}

}  // namespace panal::stacks
