#include "model/home.h"

#include <algorithm>
#include <array>

#include "model/enum_names.h"

namespace panal {

static constexpr auto kHomeStates = std::to_array<std::string_view>(
    {"monitor", "job", "starting", "waiting", "serving", "finished", "failed"});
std::string_view name_of(HomeState state) { return kHomeStates[static_cast<size_t>(state)]; }
bool from_name(std::string_view name, HomeState& out) { return find_enum(kHomeStates, name, out); }

static constexpr auto kPriorConditions =
    std::to_array<std::string_view>({"stopped", "running", "finished", "down"});
std::string_view name_of(PriorService::Condition condition) {
  return kPriorConditions[static_cast<size_t>(condition)];
}
bool from_name(std::string_view name, PriorService::Condition& out) {
  return find_enum(kPriorConditions, name, out);
}

static constexpr auto kHomeActions =
    std::to_array<std::string_view>({"deploy", "prune", "restore", "return"});
std::string_view name_of(HomeAction action) { return kHomeActions[static_cast<size_t>(action)]; }
bool from_name(std::string_view name, HomeAction& out) { return find_enum(kHomeActions, name, out); }

static constexpr auto kHomeChanges = std::to_array<std::string_view>({"interrupt", "forget", "move"});
std::string_view name_of(HomeChange::Action action) { return kHomeChanges[static_cast<size_t>(action)]; }
bool from_name(std::string_view name, HomeChange::Action& out) { return find_enum(kHomeChanges, name, out); }

const HomeService* HomeRelease::find(const std::string& service) const {
  const auto found = std::ranges::lower_bound(services, service, {}, &HomeService::name);
  return found == services.end() || found->name != service ? nullptr : &*found;
}

const HomeRun* HomeProgress::find_run(HomeAction action) const {
  const auto found = std::ranges::find(runs.rbegin(), runs.rend(), action, &HomeRun::action);
  return found == runs.rend() ? nullptr : &*found;
}

}  // namespace panal
