// Parses what systemd prints, and the commands in units, crontabs and scripts. It does no I/O.
#pragma once
#include <string_view>

#include "migration/survey.h"

namespace panal::migration {

// Parses the output of `systemctl show`, and omits the engines' own units.
std::vector<HostUnit> parse_units(std::string_view text);
// Parses the output of `systemctl cat`, and omits the directives that a later one resets.
std::vector<UnitDirective> parse_directives(std::string_view text);
// It expands no variables. A unit in a variable counts as Docker's if the file gives any variable that value.
HostJob parse_job(const std::string& file, std::string_view text);
// Whether a process of the unit with these arguments is a client that ends with its containers.
bool is_attached_client(const HostUnit& unit, const std::vector<std::string>& arguments);

}  // namespace panal::migration
