#include "api/doctor/doctor.h"

#include "api/cluster/paths.h"
#include "api/doctor/swarm_survey.h"
#include "api/http_ingress/report.h"
#include "api/volumes/view.h"
#include "base/json.h"
#include "doctor/ingress_checks.h"
#include "doctor/path_checks.h"
#include "doctor/volume_checks.h"
#include "node/swarm_node.h"

namespace panal {

// Checks this host, its connections to the managers and the network paths of its overlay traffic to other
// nodes. This is all that a worker can check, because it may not send diagnostic requests to other nodes.
static Task<DoctorReport> diagnose_node(ApiDeps& deps, NodeInspector& inspector) {
  DoctorReport report{co_await inspector.check_this_host()};
  const SwarmNode& swarm = *deps.swarm;
  if (swarm.is_active() && !swarm.lock_error()) {
    std::vector<std::string> managers;
    for (const auto& [id, address] : swarm.remote_managers())
      if (id != swarm.node_id()) managers.push_back(address);
    // probe_tcp() returns the addresses that it could not connect to.
    for (const auto& address : co_await inspector.probe_tcp(std::move(managers)))
      report.problems.push_back(
          {"ports",
           "The manager at " + address + " is not reachable from this node.",
           "Start its daemon, or open the port. On that manager, this prints the command.",
           {"panal doctor"}});
    report.notes.emplace_back(
        "Only this node was checked. Run `panal doctor` on a manager to check the swarm.");
  }
  for (Problem& problem : report.problems) problem.node = deps.system_info.node_name;
  // Paths are checked only while the node is connected to a manager, because it otherwise does not know which
  // of its peers are merely down.
  if (swarm.is_connected()) {
    const SwarmPaths paths = co_await collect_paths(deps);
    check_paths(paths, {}, report);
  }
  co_return report;
}

// Checks all nodes, the paths between them and the cluster volumes. It also works without a leader.
static Task<DoctorReport> diagnose_swarm(ApiDeps& deps, NodeInspector& inspector, Crypto& crypto,
                                         ManagerPtr manager) {
  SwarmFacts facts{.self_id = deps.swarm->node_id(), .data_port = deps.swarm->data_port()};
  facts.has_leader = (co_await manager->catch_up()).has_value();
  const Store& store = manager->store();
  facts.nodes = co_await survey_nodes(deps, inspector, store);
  const SwarmPaths paths = co_await collect_paths(deps);
  const std::vector<VolumeSummary> volumes = co_await summarize_volumes(deps);
  facts.now = deps.loop.wall_now();
  if (const auto ca = crypto.subject(store.cluster.ca_certificate)) facts.ca_expiry = ca->expires;
  DoctorReport report = check_swarm(store, facts);
  check_paths(paths, facts.nodes, report);
  check_volumes(store, volumes, report);
  if (facts.nodes.contains(facts.self_id)) co_return report;

  // A manager that restarts without a quorum may have no nodes in its store yet.
  const DoctorReport local = co_await diagnose_node(deps, inspector);
  report.problems.insert(report.problems.begin(), local.problems.begin(), local.problems.end());
  co_return report;
}

static Task<Result<>> diagnose(ApiDeps& deps, NodeInspector& inspector, Crypto& crypto, Call& call) {
  const ManagerPtr manager = deps.swarm->manager();
  auto diagnosis =
      manager ? diagnose_swarm(deps, inspector, crypto, manager) : diagnose_node(deps, inspector);
  DoctorReport report = co_await std::move(diagnosis);
  const IngressReport ingress = co_await collect_ingress_report(deps);
  check_http_ingress(ingress, report);
  co_await call.http.reply(200, encode_json(report));
  co_return Result<>{};
}

void add_doctor_route(Api& api, NodeInspector& inspector, Crypto& crypto) {
  api.route("GET", "/panal/doctor", [&api, &inspector, &crypto](Call& call) {
    return diagnose(api.deps(), inspector, crypto, call);
  });
}

}  // namespace panal
