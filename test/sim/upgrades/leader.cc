#include "sim/upgrades/leader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace panal::upgrade_sim {

std::vector<std::string> PatientLeader::list_down(const HomeRelease& release) const {
  std::vector<std::string> down;
  for (const HomeService& service : release.services)
    if (service.replicas > 0 && !service.must_complete && !programs_.works(service.name))
      down.insert(programs_.has_crashed(service.name) ? down.begin() : down.end(), service.name);
  return down;
}

// The first failure may end a deployment, while other services have only begun to serve.
void PatientLeader::await_verdicts(const project::Order& order) {
  const bool deploys = order.action == HomeAction::kDeploy;
  const auto has_crashed = [this](const std::string& service) { return programs_.has_crashed(service); };
  const bool ends_early = deploys && world_.random.chance(0.6);
  programs_.run_for(15s, [&] { return ends_early && std::ranges::any_of(order.services, has_crashed); });
  if (deploys) faults_.maybe_cut_power();
}

// A killed order is repeated, unless the deployment has run out of time. Of those that fail, only an undo is.
Result<> PatientLeader::carry_out(const project::Order& order) {
  const bool deploys = order.action == HomeAction::kDeploy;
  if (deploys) last_deployment_ = order.deployment;
  const bool is_undo = order.action >= HomeAction::kRestore && order.deployment == last_deployment_;
  for (int repetitions = is_undo ? world_.random.between(0, 4) : 0;;) {
    world_.note(fmt::format("  order {} {}", name_of(order.action), order.services));
    const std::optional<Result<>> result = faults_.run([&] { return attempt(order); });
    if (!result && deploys && world_.random.chance(0.15)) {
      world_.count("an undo replaces an interrupted order");
      return fail(Code::kTimeout, "the server does not respond");
    }
    if (!result) continue;
    if (!*result) world_.note("    failed: " + result->error().message);
    if (*result || repetitions-- == 0) {
      if (*result || world_.random.chance(0.5) || !deploys) await_verdicts(order);
      return *result;
    }
    world_.count("a failed undo is repeated");
    if (world_.random.chance(0.7)) faults_.make_room();
    programs_.run_for(2s);
  }
}

void PatientLeader::roll_back(Outcome& outcome) {
  const HomeRelease newer = current(), target = outcome.plan.release;
  const std::vector<std::string> were_down = list_down(newer);
  Leader::roll_back(outcome);
  for (const std::string& name : list_down(target)) {
    const HomeService* replaced = newer.find(name);
    if (replaced && has_data(*replaced) && std::ranges::count(were_down, name) == 0)
      outcome.returned.push_back(name);
  }
  if (outcome.returned.empty() || (newer.services == target.services && data_.with_data.empty())) return;
  for (const HomeService& service : newer.services)
    if (target.find(service.name) && !service.must_complete &&
        std::ranges::count(outcome.returned, service.name) == 0)
      outcome.returned.push_back(service.name);
  const Result<> result =
      order(HomeAction::kReturn, newer, outcome.returned, {}, lifetime_sim::list_services(target));
  outcome.ending = result ? Ending::kReturned : Ending::kFailed;
}

}  // namespace panal::upgrade_sim
