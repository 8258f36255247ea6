// Turns the survey of a host into steps and blockers. It does no I/O.
#pragma once
#include "migration/report.h"
#include "migration/survey.h"

namespace panal::migration {

struct HostPlan {
  std::vector<Blocker> blockers;
  std::vector<std::string> notes;
  std::set<std::string> matched_skips;
  std::vector<std::string> bridges_to_delete;
  std::vector<std::string> units_to_start;  // if the change of the engine ends them
};

// `skips` are the values of --skip, of which a path accepts the blockers about that job or unit file.
HostPlan plan_migration(const HostSurvey& survey, const std::vector<std::string>& skips);
HostPlan plan_rollback(const HostSurvey& survey);
// Describes what the removal of Docker's packages would stop.
std::vector<std::string> find_removal_effects(const HostSurvey& survey);
// Describes what the host has lost between two surveys.
std::vector<std::string> find_losses(const HostSurvey& before, const HostSurvey& after);

}  // namespace panal::migration
