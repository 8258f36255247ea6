// Writes the titles of alerts. It does no I/O.
#pragma once
#include "model/alert_settings.h"

namespace panal {

// Returns the first sentence of a redacted problem's message, with its node.
std::string make_problem_title(const Problem& problem);
// Returns the title that an incident stores for this problem, or else its kind and object.
std::string stored_title(const Problem& problem);
// Returns the first problem's title, and the number of problems if there are several.
std::string summarize_incident(const Incident& incident);

}  // namespace panal
