#include "doctor/causes.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/pending_diagnosis.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/volumes/mounts.h"

namespace panal {

bool is_node_down(const Store& store, const std::string& node_id) {
  const Node* node = store.node(node_id);
  return node && node->state == NodeState::kDown;
}

std::set<std::string> find_full_disks(const DoctorReport& report) {
  std::set<std::string> node_ids;
  for (const Problem& problem : report.problems)
    if (problem.subject.type == ProblemSubject::Type::kDisk) node_ids.insert(problem.subject.id);
  return node_ids;
}

ProblemCauses causes_on_node(const std::string& node_id) {
  return {ProblemSubject::node(node_id), ProblemSubject::disk(node_id)};
}

ProblemCauses find_volume_causes(const Store& store, const TaskSpec& spec) {
  ProblemCauses causes;
  for (const std::string& name : cluster_volume_names(store, spec))
    causes.insert(ProblemSubject::volume(name));
  return causes;
}

ProblemCauses find_absent_nodes(const Store& store, const TaskSpec& spec) {
  ProblemCauses causes;
  for (const auto& [id, node] : store.nodes) {
    if (node.state != NodeState::kDown || node.spec.availability != Availability::kActive) continue;
    if (!exceeds_node(spec, node) && satisfies_placement(spec, node)) causes.insert(ProblemSubject::node(id));
  }
  return causes;
}

ProblemCauses find_absent_data(const Store& store, const ClusterTask& task) {
  ProblemCauses causes;
  for (const std::string& name : cluster_volume_names(store, task.spec))
    if (const ClusterVolume* volume = store.volume_by_name(name);
        volume && is_node_down(store, volume->primary))
      causes.insert(ProblemSubject::node(volume->primary));
  for (const std::string& name : local_data_names(store, task)) {
    const auto location = find_local_volume(store, name, task.service_name);
    const Node* node = location ? location->node : nullptr;
    if (node && node->state == NodeState::kDown && satisfies_placement(task.spec, *node))
      causes.insert(ProblemSubject::node(node->meta.id));
  }
  return causes;
}

}  // namespace panal
