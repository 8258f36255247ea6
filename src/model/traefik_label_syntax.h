// Finds the labels for which Traefik drops a whole container or service, even if no router uses them. Such a
// label may be a misspelled protection. This code does no I/O.
#pragma once
#include "model/traefik_options.h"

namespace panal {

Result<> check_traefik_label_syntax(const std::map<std::string, std::string>& labels);

}  // namespace panal
