// Formats problems for a terminal. Their text comes from other nodes and from tasks, and must not be able to
// fake a line, such as a command.
#pragma once
#include <string>

#include "model/doctor_report.h"

namespace panal::cli {

// Replaces newlines and tabs, and escapes the other control characters.
std::string problem_line(std::string text);
// Returns the indented lines that follow a problem's message: its fix and its commands, their condition, and
// where to run them unless that is the affected node.
std::string format_fix(const Problem& problem);

}  // namespace panal::cli
