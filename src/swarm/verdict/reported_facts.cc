#include "swarm/verdict/reported_facts.h"

#include <algorithm>

#include "swarm/verdict/fact_limits.h"

namespace panal {

void ReportedFacts::record(const std::string& node_id, NodeFacts facts) {
  facts = limit_facts(std::move(facts));
  if (const NodeFacts* known = of(node_id);
      !known || known->volumes != facts.volumes || known->omitted_volumes != facts.omitted_volumes)
    ++volumes_version_;
  Report& report = reports_[node_id];
  if (facts.volumes != report.facts.volumes) {
    remove_from_index(node_id, report.facts);
    for (const std::string& name : facts.volumes) nodes_by_volume_[name].insert(node_id);
  }
  report.facts = std::move(facts);
  report.is_current = true;
}

void ReportedFacts::mark_stale(const std::string& node_id) {
  if (const auto it = reports_.find(node_id); it != reports_.end()) it->second.is_current = false;
}

void ReportedFacts::forget(const std::string& node_id) {
  if (const NodeFacts* facts = of(node_id)) remove_from_index(node_id, *facts);
  volumes_version_ += reports_.erase(node_id);
}

void ReportedFacts::clear() {
  ++volumes_version_;
  reports_.clear();
  nodes_by_volume_.clear();
}

void ReportedFacts::remove_from_index(const std::string& node_id, const NodeFacts& facts) {
  for (const std::string& name : facts.volumes) {
    const auto it = nodes_by_volume_.find(name);
    it->second.erase(node_id);
    if (it->second.empty()) nodes_by_volume_.erase(it);
  }
}

const NodeFacts* ReportedFacts::of(const std::string& node_id) const {
  const auto it = reports_.find(node_id);
  return it == reports_.end() ? nullptr : &it->second.facts;
}

bool ReportedFacts::is_current(const std::string& node_id) const {
  const auto it = reports_.find(node_id);
  return it != reports_.end() && it->second.is_current;
}

const PortFacts* ReportedFacts::of_task(const ClusterTask& task) const {
  const NodeFacts* facts = of(task.node_id);
  if (!facts) return nullptr;
  const auto it = facts->tasks.find(task.meta.id);
  return it == facts->tasks.end() ? nullptr : &it->second;
}

bool ReportedFacts::is_paused(const ClusterTask& task) const {
  const NodeFacts* facts = of(task.node_id);
  return facts && std::ranges::binary_search(facts->paused_tasks, task.meta.id);
}

const std::set<std::string>& ReportedFacts::nodes_with_volume(const std::string& name) const {
  static const std::set<std::string> kNoNodes;
  const auto it = nodes_by_volume_.find(name);
  return it == nodes_by_volume_.end() ? kNoNodes : it->second;
}

}  // namespace panal
