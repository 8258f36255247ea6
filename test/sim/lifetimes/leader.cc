#include "sim/lifetimes/leader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace panal::lifetime_sim {

std::string_view name_of(Ending ending) {
  constexpr std::array kNames = {"refused", "unchanged", "succeeded", "undone", "returned", "failed"};
  return kNames.at(static_cast<size_t>(ending));
}

std::vector<std::string> list_services(const HomeRelease& release, const HomeRelease& except) {
  std::vector<std::string> names;
  for (const HomeService& service : release.services)
    if (!except.find(service.name)) names.push_back(service.name);
  return names;
}

void Leader::describe(project::PrepareRequest& request) const {
  if (request.project != kProjectName) return;
  request.current = current();
  request.current_containers = containers_;
  for (const HomeRelease& release : revisions_) request.kept_origins.push_back(release.origin);
}

void Leader::begin(const std::string& project) {
  project_ = project;
  failed_service_.clear();
  has_killed_ = false;
  ++deployment_;
  if (project != kProjectName) revisions_.clear();
}

void Leader::end(Outcome& outcome) {
  outcome.was_killed = has_killed_;
  containers_.clear();
  if (outcome.ending != Ending::kSucceeded) return;
  for (const SimContainer& container : world_.engine.containers)
    if (container.project == project_) containers_.push_back(container.id);
  std::ranges::sort(containers_);
}

void Leader::record(const HomeRelease& release) {
  revisions_.push_back(release);
  if (revisions_.size() > kept_count_) revisions_.pop_front();
  world_.deployed_services.clear();
  for (const HomeService& service : release.services) world_.deployed_services.insert(service.name);
  world_.engine.revision_images.clear();
  for (const HomeRelease& kept : revisions_)
    for (const HomeService& service : kept.services) world_.engine.revision_images.insert(service.image_id);
}

Result<> Leader::order(HomeAction action, const HomeRelease& release, std::vector<std::string> services,
                       std::vector<std::string> obsolete, std::vector<std::string> resumed) {
  project::Order order{{.project = project_,
                        .deployment = std::to_string(deployment_),
                        .action = action,
                        .release = release,
                        .services = std::move(services),
                        .obsolete = std::move(obsolete),
                        .resumed = std::move(resumed),
                        .failed_service = failed_service_}};
  for (const HomeService& service : release.services)
    if (service.must_complete && action >= HomeAction::kRestore) order.withheld.push_back(service.name);
  return carry_out(order);
}

Result<> Leader::attempt(project::Order order) {
  for (const SimContainer& container : world_.engine.containers)
    if (container.is_stopped || container.started == WallTime()) order.stopped.push_back(container.id);
  data_ = {};
  return project::carry_out_order(world_.machine(), order, data_);
}

Result<> Leader::carry_out(const project::Order& order) {
  for (Host& host = world_.host;;) {
    const int calls = world_.random.between(0, 24);
    if (world_.random.chance(0.25)) host.calls_left = calls;
    const Result<> result = attempt(order);
    host.calls_left.reset();
    const bool was_killed = std::exchange(host.is_killed, false);
    world_.note(fmt::format("  order {} {}, obsolete {}: {}", name_of(order.action), order.services,
                            order.obsolete,
                            was_killed ? fmt::format("killed after {} calls", calls)
                            : result   ? "done"
                                       : result.error().message));
    if (!was_killed) return result;
    has_killed_ = true;
    world_.count("an order is killed and repeated");
  }
}

std::vector<std::string> Leader::list_down(const HomeRelease& release) const {
  std::vector<std::string> down;
  for (const HomeService& service : release.services)
    if (const SimContainer* found = world_.engine.find_service(project_, service.name);
        service.replicas > 0 && !(found && found->runs()))
      down.push_back(service.name);
  return down;
}

void Leader::deploy(const std::string& project, Outcome& outcome) {
  begin(project);
  std::set<std::string> were_running;
  for (const SimContainer& container : world_.engine.containers)
    if (container.runs()) were_running.insert(container.service);
  if (outcome.plan.present) record(*outcome.plan.present);
  const HomeRelease base = current(), &release = outcome.plan.release;
  const std::vector<std::string> obsolete = list_services(base, release);
  record(release);
  Result<> result = order(HomeAction::kDeploy, release, list_services(release), obsolete);
  if (result && list_down(release).empty()) {
    if (!obsolete.empty()) result = order(HomeAction::kPrune, release, {}, obsolete);
    outcome.ending = result ? Ending::kSucceeded : Ending::kFailed;
  } else {
    if (!result) outcome.error = result.error();
    undo(base, were_running, outcome);
  }
  if (!result) outcome.error = result.error();
  end(outcome);
}

void Leader::undo(const HomeRelease& base, const std::set<std::string>& were_running, Outcome& outcome) {
  const HomeRelease newer = current();
  const std::vector<std::string> failed = list_down(newer);
  if (!outcome.error && !failed.empty()) failed_service_ = failed.front();
  record(base);
  Result<> result = order(HomeAction::kRestore, base, list_services(base), list_services(newer, base));
  outcome.ending = Ending::kUndone;
  outcome.data = data_;
  // The home has decided about the services of a checkpoint.
  std::set<std::string> settled(failed.begin(), failed.end());
  for (const auto* names : {&data_.with_data, &data_.without_data, &data_.staying})
    settled.insert(names->begin(), names->end());
  std::vector<std::string> resumed;
  for (const std::string& name : list_services(base)) {
    if (!were_running.contains(name)) continue;
    resumed.push_back(name);
    const SimContainer* found = world_.engine.find_service(project_, name);
    if (found && found->has_crashed && newer.find(name) && !settled.contains(name))
      outcome.returned.push_back(name);
  }
  if (!outcome.returned.empty()) {
    // As with the real leader, the undo's own error remains its result.
    const Result<> returned = order(HomeAction::kReturn, newer, outcome.returned, {}, resumed);
    if (result) result = returned;
    outcome.ending = Ending::kReturned;
  }
  if (result) return;
  outcome.ending = Ending::kFailed;
  outcome.undo_error = result.error();
}

void Leader::roll_back(Outcome& outcome) {
  begin(kProjectName);
  const HomeRelease& target = outcome.plan.release;
  const std::vector<std::string> obsolete = list_services(current(), target);
  record(target);
  const Result<> result = order(HomeAction::kRestore, target, list_services(target), obsolete);
  if (!result) outcome.error = result.error();
  outcome.ending = result && list_down(target).empty() ? Ending::kSucceeded : Ending::kFailed;
  end(outcome);
}

Result<> Leader::restore(const HomeRelease& release) {
  Outcome outcome{.plan = {.release = release}};
  roll_back(outcome);
  return outcome.error ? fail(*outcome.error) : Result<>{};
}

Result<> Leader::remove() {
  begin(kProjectName);
  std::set<std::string> services;
  for (const HomeRelease& release : revisions_)
    for (const HomeService& service : release.services) services.insert(service.name);
  TRYV(order(HomeAction::kPrune, {}, {}, {services.begin(), services.end()}));
  revisions_.clear();
  containers_.clear();
  world_.deployed_services.clear();
  world_.engine.revision_images.clear();
  return {};
}

}  // namespace panal::lifetime_sim
