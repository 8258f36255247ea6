#include "project/plan/data_return.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "project/model/requests.h"
#include "project/state/storage.h"

namespace panal::project {

using State = DataSet::State;

static bool has_images(const Release& release, const Images& images) {
  size_t count = 0;
  for (const auto& [name, id] : images)
    if (const ResolvedService* service = release.find(name)) {
      if (service->image_id != id) return false;
      ++count;
    }
  return count > 0;
}

// The last data that has worked comes first. Of the other checkpoints, the first is from before the failure.
static std::pair<int, int64_t> rank(const DataSet* set) {
  if (set->was_working) return {2, set->time};
  return set->state == State::kSetAside ? std::pair(0, set->time) : std::pair(1, -set->time);
}

// A set is needed if its clients change their images, or do not work. If none is, the person wants other data
// for the release that runs, and only the sets of one deployment return. It avoids data that has never
// worked.
static DataSets choose(const DataSets& sets, const HomeState& home, const Release& release, WallTime now) {
  const Images images = find_data_images(home, list_recorded_images(home));
  const auto changes_image = [&](const auto& entry) {
    const ResolvedService* service = release.find(entry.first);
    return service && images.contains(entry.first) && images.at(entry.first) != service->image_id;
  };
  std::vector<const DataSet*> needed, optional;
  for (const DataSet& set : sets) {
    const bool is_aside = set.state == State::kSetAside;
    const bool matches =
        has_images(release, set.images) || (is_aside && has_images(release, set.newer_images));
    if (!matches || set.state == State::kIncomplete) continue;
    const bool may_help = set.was_working || !is_aside;
    if (std::ranges::any_of(set.images, changes_image) || (may_help && !has_working_clients(set, home, now)))
      needed.push_back(&set);
    else if (set.was_working || (may_help && set.deployment == home.ledger.deployment))
      optional.push_back(&set);
  }
  if (std::ranges::any_of(images, changes_image)) optional.clear();
  std::vector<const DataSet*>& candidates = needed.empty() ? optional : needed;
  // The project has gone on with other data since it set this aside.
  std::erase_if(candidates, [all = candidates](const DataSet* set) {
    return set->state == State::kSetAside && std::ranges::any_of(all, [set](const DataSet* other) {
             return other->state != State::kSetAside && other->time > set->time && other->covers(*set);
           });
  });
  // The checkpoint of another service's upgrade may lack a part of the data of one that needs its own.
  std::erase_if(candidates, [&, all = candidates](const DataSet* set) {
    const auto is_left_out = [&](const std::string& name) {
      return !has_name(set->upgraded, name) &&
             (may_be_failing(name, home, now) || changes_image(std::pair(name, "")));
    };
    return std::ranges::any_of(all, [&](const DataSet* other) {
      return other->covers(*set) && !set->covers(*other) && std::ranges::any_of(other->upgraded, is_left_out);
    });
  });
  std::ranges::stable_sort(candidates, std::greater(), rank);
  DataSets chosen;
  for (const DataSet* set : candidates) {
    const auto overlaps = [set](const DataSet& other) { return set->overlaps(other); };
    const bool belongs = !needed.empty() || set->deployment == candidates.front()->deployment;
    if (belongs && std::ranges::none_of(chosen, overlaps)) chosen.push_back(*set);
  }
  return chosen;
}

Result<ChosenSets> choose_data_sets(const Machine& machine, const Store& store, const HomeState& home,
                                    const Release& release) {
  TRY(DataSets sets, read_data_sets(machine.disk, store));
  TRY(const std::vector<Exchange> exchanges, read_exchanges(machine.disk, store));
  std::set<std::string> arriving;
  for (const Exchange& exchange : exchanges) {
    arriving.insert(exchange.incoming.id);
    sets.push_back(exchange.incoming);
  }
  const DataSets chosen = choose(sets, home, release, machine.now());
  if (chosen.empty()) return std::nullopt;
  std::vector<std::string> ids;
  for (const DataSet& set : chosen)
    if (!arriving.contains(set.id)) ids.push_back(set.id);
  return ids;
}

Result<std::string> find_exchange_obstacle(const Machine& machine, const std::string& project,
                                           const DataSet& set) {
  for (const DataCopy& copy : set.copies) {
    TRY(const Place live, locate_data(machine, copy.source));
    TRY(const Place stored, locate_data(machine, copy.directory + "/data"));
    if (stored.path.empty()) return "the copy of " + copy.source + " is gone, or its disk is not mounted";
    if (live.path != copy.path || live.top != stored.top)
      return copy.source + " is gone or has moved, and its copy is in " + stored.path;
  }
  TRY(const std::vector<Container> users, list_data_users(machine, project, set, Use::kWrites));
  for (const Container& user : users)
    if (user.project != project || user.is_one_off)
      return "the container " + user.name + " writes to it: stop that first";
  return "";
}

// After a move of the project, the copy belongs to a directory that nothing mounts.
static Result<bool> is_mounted(const PlanInput& input, const DataCopy& copy) {
  for (const ResolvedService& service : input.goal.release.services) {
    Json request = parse_request(service.request);
    if (const Container* run = input.home.find_last_run(service.name)) inherit_volumes(request, run->sources);
    for (const auto& [target, mount] : list_mounts(request)) {
      TRY(const Place place, mount.is_writable ? locate_data(input.machine, mount.source) : Place());
      if (place.path == copy.path) return true;
    }
  }
  return false;
}

static std::string describe_return(const PlanInput& input, const DataSet& set) {
  const WallTime time{Duration(set.time)};
  std::vector<std::string> sources, writers;
  sources.reserve(set.copies.size());
  for (const DataCopy& copy : set.copies) sources.push_back(copy.source);
  std::set<std::string> clients(set.upgraded.begin(), set.upgraded.end());
  clients.insert(set.others.begin(), set.others.end());
  for (const std::string& name : clients)
    if (const Container* run = input.home.find_last_run(name);
        run && (run->is_active() || run->started > time))
      writers.push_back(name);
  // A person's answer refers to this text, so it has the time and not the age.
  return fmt::format("The data in {} returns to its state of {:.19}Z. {}The present data is set aside.",
                     join(sources, ", "), rfc3339(time),
                     writers.empty() ? "" : "It lacks what " + join(writers, ", ") + " wrote after that. ");
}

Result<> plan_data_return(const PlanInput& input, Plan& plan) {
  if (input.goal.intent.data_sets.empty()) return {};
  TRY(const DataSets sets, read_data_sets(input.machine.disk, input.store));
  for (const std::string& id : input.goal.intent.data_sets) {
    const auto set = std::ranges::find(sets, id, &DataSet::id);
    if (set == sets.end() || set->state == State::kIncomplete) {
      plan.obstacles.push_back({Code::kNotFound, "the data " + id + " was removed"});
      continue;
    }
    TRY(std::string obstacle, find_exchange_obstacle(input.machine, input.store.project(), *set));
    const std::string age = lower(human_duration(input.machine.now() - WallTime(Duration(set->time))));
    bool is_used = false;
    for (const DataCopy& copy : set->copies) {
      TRY(const bool is_own, is_mounted(input, copy));
      is_used |= is_own;
      plan.data_changes.push_back({DataChange::Action::kReturn, copy.source, copy.size_bytes, age + " old"});
    }
    if (obstacle.empty() && !is_used) obstacle = "that revision mounts none of its directories";
    if (!obstacle.empty()) plan.obstacles.push_back({Code::kConflict, "cannot return the data: " + obstacle});
    plan.consequences.push_back({ConsequenceKind::kChangesData, id, describe_return(input, *set)});
    plan.returning.push_back(*set);
  }
  for (const ResolvedService& service : input.goal.release.services) {
    const Container* run = input.home.find_last_run(service.name);
    const auto has_it = [&service](const DataSet& set) { return set.images.contains(service.name); };
    const auto is_writable = [](const auto& entry) { return entry.second.is_writable; };
    if (!run || run->image_id == service.image_id || std::ranges::any_of(plan.returning, has_it)) continue;
    if (std::ranges::any_of(run->sources, is_writable))
      plan.consequences.push_back(
          {ConsequenceKind::kOther, service.name,
           "The service " + service.name + " returns without its data, because no checkpoint has that."});
  }
  return {};
}

}  // namespace panal::project
