#include "sim/projects/project_faults.h"

#include "swarm/stacks/deployment.h"

namespace panal::project_sim {

static constexpr Duration kPhaseLimit = 2min, kFaultRecoveryLimit = 30min;

static std::string name_phase(const StackDeployment* deployment) {
  if (!deployment) return "the queue";
  if (deployment->state == DeploymentState::kSending) return "the request";
  if (deployment->state == DeploymentState::kFailed && !deployment->undo) return "the wait for the undo";
  if (!deployment->home.prior) return "the first poll";
  if (const HomeRun* run = deployment->home.open_run())
    return "a " + std::string(name_of(run->action)) + " order";
  if (!deployment->pending_steps().empty()) return "the swarm's steps";
  return deployment->undo ? "the verification of the undo" : "the verification";
}

std::string ProjectFaults::run_to_phase() {
  const auto current = [this] {
    return name_phase(stacks::find_active_deployment(user_.store, kProjectName));
  };
  const MonoTime deadline = world_.timeline.now + kPhaseLimit;
  const auto is_over = [&] { return checker_.have_all_ended() || !world_.violation().empty(); };
  for (int changes = random_.between(1, 6); changes > 0; --changes) {
    const std::string phase = current();
    while (current() == phase) {
      const uint64_t index = user_.store.index;
      const MonoTime until = std::min(deadline, world_.timeline.now + 500ms);
      while (user_.store.index == index && world_.timeline.step(until)) {
      }
      if (is_over() || world_.timeline.now >= deadline) return "";
    }
  }
  // An order is under way only for milliseconds.
  world_.run_for(random_.between(Duration(0s), Duration(random_.chance(0.6) ? 6ms : 500ms)));
  return is_over() ? "" : current();
}

bool ProjectFaults::inject() {
  is_severe_ = false;
  for (int i = 0; i < 2 && random_.chance(0.55); ++i) {
    const std::string phase = run_to_phase();
    if (phase.empty() || !world_.leader() || !home_.node.process) break;
    checker_.allow_outage();
    note_(inject_one() + " during " + phase);
  }
  return is_severe_;
}

void ProjectFaults::restart_home_after_order() {
  if (!world_.run_until([this] { return checker_.have_all_ended(); }, 3s) || !home_.node.process) return;
  note_("the home's daemon restarts after the round");
  crash_daemon(home_.node, 50ms);
}

void ProjectFaults::allow_losses() {
  is_severe_ = true;
  checker_.allow_any_result();
  checker_.note_lost_containers();
}

std::string ProjectFaults::inject_one() {
  // A longer outage makes the node go down, and outlasts every timeout of a call.
  const bool is_long = random_.chance(0.12);
  const Duration duration = is_long ? random_.between(Duration(20s), Duration(100s))
                                    : random_.between(Duration(100ms), Duration(7s));
  if (is_long) allow_losses();
  switch (random_.below(7)) {
    case 0:
    case 1:
      crash_daemon(*world_.leader(), duration);
      return "the leader crashes";
    case 2:
      hang(*world_.leader(), duration);
      return "the leader hangs";
    case 3:
      crash_daemon(home_.node, duration);
      return "the home's daemon restarts";
    case 4:
      hang(home_.node, duration);
      return "the home hangs";
    case 5:
      cut_off(home_.node, duration);
      return "the home is cut off";
    default:
      power_off_home(duration);
      return "the home loses power";
  }
}

void ProjectFaults::end_after(Duration duration, std::function<void()> end) {
  ++lasting_faults_;
  world_.loop.call_after(duration, [this, end = std::move(end)] {
    --lasting_faults_;
    end();
  });
}

void ProjectFaults::crash_daemon(sim::SimNode& node, Duration downtime) {
  world_.crash(node.index, sim::SimWorld::Crash::kProcess);
  end_after(downtime, [this, &node] { world_.restart(node.index); });
}

void ProjectFaults::power_off_home(Duration downtime) {
  allow_losses();
  world_.crash(home_.node.index, sim::SimWorld::Crash::kMachine);
  home_.machine.lose_power();
  end_after(downtime, [this] {
    home_.machine.boot();
    world_.restart(home_.node.index);
  });
}

void ProjectFaults::hang(sim::SimNode& node, Duration duration) {
  sim::SimLoop& loop = node.process->loop;
  loop.stall(std::max(loop.stalled_until(), world_.timeline.now + duration));
  end_after(duration, [] {});
}

void ProjectFaults::cut_off(const sim::SimNode& node, Duration duration) {
  const auto set_cut = [this, index = node.index](bool is_cut) {
    for (const auto& other : world_.nodes) {
      if (other->index == index) continue;
      world_.network.cut(index, other->index, is_cut);
      world_.network.cut(other->index, index, is_cut);
    }
  };
  set_cut(true);
  end_after(duration, [set_cut] { set_cut(false); });
}

void ProjectFaults::recover() {
  if (!world_.run_until([this] { return lasting_faults_ == 0; }, kFaultRecoveryLimit)) return;
  const auto are_ready = [this]() -> std::string {
    for (const auto& node : world_.nodes)
      if (const Node* stored = user_.store.node(node->node_id());
          !world_.leader() || stored->state != NodeState::kReady || !node->process->swarm.is_connected())
        return "projects: a node does not return";
    return "";
  };
  user_.wait_for(are_ready, kFaultRecoveryLimit);
}

}  // namespace panal::project_sim
