#include "sim/alerts/alert_trial.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "doctor/node_checks.h"
#include "sim/alerts/alert_daemon.h"
#include "sim/alerts/lasting_faults.h"
#include "sim/alerts/routine_work.h"
#include "swarm/control/swarm_settings.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/spec/label_scope.h"

namespace panal::sim {

static constexpr Duration kUnjudgedAlertDelay = 10s;
// Raft's heartbeats are most of the cost of an idle minute. These also suit a manager that returns to the
// default election timeout.
static constexpr RaftTimeouts kTrialRaftTimeouts{.election_ms = 1500, .heartbeat_ms = 500};
static constexpr const char* kUnjudgedContainer = "standalone";

AlertTrial::AlertTrial(SimWorld& world, const Store& store, Operator::Condition has_converged)
    : world_(world), user_(world, store, std::move(has_converged)), random_(world.random.fork(13)) {}

void AlertTrial::set_up() {
  user_.call_leader([](SimNode& leader) { return leader.process->alerts->add_channel(); });
  set_delay(kUnjudgedAlertDelay);
  for (const auto& node : world_.nodes) {
    const ContainerStatus status = random_.chance(0.8)   ? ContainerStatus::kRunning
                                   : random_.chance(0.5) ? ContainerStatus::kRestarting
                                                         : ContainerStatus::kUnhealthy;
    node->machine->set_standalone(kUnjudgedContainer, status);
  }
}

void AlertTrial::set_delay(Duration delay) {
  user_.call_leader([delay](SimNode& leader) { return leader.process->alerts->set_delay(delay); });
}

void AlertTrial::put_in_order() {
  world_.note("---- alerts: the swarm is put in order");
  world_.set_raft_timeouts(kTrialRaftTimeouts);
  remove_leftovers();
  use_lasting_settings();
  adjust_members();
}

void AlertTrial::run() {
  put_in_order();
  if (!world_.violation().empty()) return;
  const std::vector<SimNode*> workers = members(NodeRole::kWorker);
  SimNode& roaming = *random_.pick(workers);
  user_.update_node(roaming, [](NodeSpec& spec) { spec.labels[kRoamingLabel] = "yes"; });
  user_.wait_for_silence();
  world_.receiver.forget_firing();
  set_delay(kJudgedAlertDelay);

  judge_routine_work(roaming);
  if (!world_.violation().empty()) return;
  LastingFaults faults(user_, roaming, random_.fork(2));
  for (const std::string& name : faults.run()) steps_.push_back("fault " + name);
  faults_ = faults.describe();
}

void AlertTrial::judge_routine_work(SimNode& roaming) {
  const auto stored_state = [this] {
    const ObjectTable& objects = user_.store.object_table();
    const auto found = objects.find(AlertState::kObjectId);
    return std::pair(read_stored<AlertState>(objects).value_or(AlertState{}).author,
                     found == objects.end() ? uint64_t{0} : found->second.meta.version);
  };
  const auto [author, version] = stored_state();
  world_.receiver.on_firing = [this](const AlertMessage& message) {
    world_.violate("alerts: routine work has raised an alert: " + message.title);
  };
  RoutineWork routine(user_, roaming, random_.fork(1));
  for (const std::string& name : routine.run()) steps_.push_back("routine " + name);
  world_.receiver.on_firing = nullptr;
  // Only a new leader has a reason to write.
  if (const auto [last_author, last_version] = stored_state();
      last_author == author && last_version != version)
    world_.violate("alerts: their state is written although nothing has happened");
}

// ---- Putting the swarm in order, so that every problem has a cause that the trial knows

void AlertTrial::remove_leftovers() {
  for (const auto& node : world_.nodes) {
    node->wall_offset = {};
    node->machine->set_standalone(kUnjudgedContainer, ContainerStatus::kRunning);
    world_.restart(node->index);
  }
  user_.submit([](const control::Context& context) -> Result<Command> {
    Command command;
    command.time = context.now;
    for (const auto& [id, service] : context.store.services) command.remove(Kind::kService, id);
    return command;
  });
  // The report of left data outlasts its service.
  for (const LeftData& left : find_left_data(user_.store))
    user_.submit([&left](const control::Context& context) -> Result<Command> {
      return forget_left_data(context.store, left.volume, /*node_id=*/"", context.now);
    });
}

// Ends the automatic replacement of managers, and replaces short-lived certificates, which would expire
// during a change of the leader.
void AlertTrial::use_lasting_settings() {
  user_.submit([](const control::Context& context) {
    control::SwarmUpdate update = control::unchanged_swarm(context.store);
    update.settings.labels.erase(kManagersLabel);
    update.settings.cert_expiry_ns = Duration(3650 * 24h).count();
    return control::update_swarm(context, std::move(update));
  });
  user_.wait_for_convergence();
  const auto are_certificates_lasting = [this]() -> std::string {
    for (const auto& node : world_.nodes) {
      if (!node->is_member() || !node->process) continue;
      const auto& identity = node->process->transport.identity();
      if (!identity || identity->own.expires < world_.true_time() + 1h)
        return "node " + node->node_id() + " does not renew its certificate";
    }
    return "";
  };
  user_.wait_for(are_certificates_lasting, 3min);
}

std::vector<SimNode*> AlertTrial::members(NodeRole role) const {
  std::vector<SimNode*> nodes;
  for (const auto& node : world_.nodes)
    if (node->is_member() && node->role() == role) nodes.push_back(node.get());
  return nodes;
}

// Ends with one or three managers, because an even number is a problem, and with at least two workers.
void AlertTrial::adjust_members() {
  const size_t manager_count = world_.shape.managers == 1 ? 1 : 3;
  const auto is_adjusted = [&]() -> std::string {
    SimNode* leader = world_.leader();
    if (!leader) return "no leader";
    std::vector<SimNode*> managers = members(NodeRole::kManager);
    const std::vector<SimNode*> workers = members(NodeRole::kWorker);
    if (managers.size() + workers.size() < manager_count + 2) {
      const auto spare = std::ranges::find_if(world_.nodes, [](const auto& n) { return !n->is_member(); });
      SimNode& joiner = **spare;
      world_.join(*leader, joiner, NodeRole::kWorker, true);
      (void)world_.run_until([&] { return joiner.is_member(); }, 1min);  // A failed join is a violation.
    } else if (managers.size() < manager_count) {
      user_.update_node(*workers.front(), [](NodeSpec& spec) { spec.role = NodeRole::kManager; });
    } else if (managers.size() > manager_count) {
      std::erase(managers, leader);
      user_.update_node(*managers.front(), [](NodeSpec& spec) { spec.role = NodeRole::kWorker; });
    } else {
      return "";
    }
    user_.wait_for_convergence();
    return "the swarm does not reach its number of managers and workers";
  };
  user_.wait_for(is_adjusted, 5min);
}

std::string AlertTrial::describe() const {
  std::string out = fmt::format("judged steps: {}\n{}", fmt::join(steps_, ", "), faults_);
  if (const SimNode* leader = world_.leader())
    out += "the leader's problems:\n" + describe_problem_list(leader->process->alerts->problems());
  return out + "the last delivered alerts:\n" + world_.receiver.describe();
}

}  // namespace panal::sim
