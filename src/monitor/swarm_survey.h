// Takes all nodes of a swarm through the steps of `panal doctor`, and gathers their results.
#pragma once
#include "doctor/swarm_checks.h"
#include "monitor/node_inspector.h"

namespace panal {

// Returns the results by node ID. It contacts only the addresses of the store's nodes, and reads the store
// only before it first waits.
Task<std::map<std::string, NodeSurvey>> survey_nodes(const MonitorDeps& deps, NodeInspector& inspector,
                                                     const Store& store);

}  // namespace panal
