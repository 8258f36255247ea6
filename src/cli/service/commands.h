// What the commands on services and stacks do, by file.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// change.cc
Result<int> create_service(Session& s);
Result<int> update_service(Session& s);
Result<int> roll_back_service(Session& s);
Result<int> scale_services(Session& s);
Result<int> remove_services(Session& s);
// list.cc
Result<int> list_services(Session& s);
/// Of the services that /services answers, with their status.
Result<int> print_services(Session& s, const Json& services);
// tasks.cc
Result<int> list_service_tasks(Session& s);
// logs.cc
Result<int> show_service_logs(Session& s);
// pretty.cc
Result<int> inspect_services(Session& s);

// flags.cc
Flags service_flags();
Flags service_create_flags();
Flags service_update_flags();

std::string service_path(const std::string& name, std::string_view rest = {});

}  // namespace panal::cli
