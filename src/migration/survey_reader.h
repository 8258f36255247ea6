// Takes the survey of this host. It changes nothing.
#pragma once
#include "migration/layout.h"
#include "migration/survey.h"

namespace panal::migration {

// `engine` is the inventory of whichever engine serves.
Result<HostSurvey> read_survey(const Host& host, const Journal& journal, const Inventory& engine);
// Also reads the members that exist only while Docker serves. `skips` are the values of --skip.
Result<HostSurvey> read_docker_survey(const Host& host, const Layout& layout, const Inventory& docker,
                                      const std::vector<std::string>& skips);
Result<std::vector<HostUnit>> read_units(const Host& host);
// Returns the existing bridges that have a name of Docker's choice and no other program's interface.
Result<std::vector<std::string>> list_generated_bridges();

}  // namespace panal::migration
