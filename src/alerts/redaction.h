// Removes secrets from the problems that leave the swarm, and from the responses of the channels' servers. A
// problem can quote a task's error or a hook's output, and those can have anything. It does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Returns the swarm's secrets and the values of its services' environments.
std::vector<std::string> find_confidential_values(const Store& store);
// Hides the values, except for short ones and the problem's own names, and the arguments in a mistyped
// command. It also shortens long texts.
Problem redact_problem(Problem problem, const std::vector<std::string>& values);
// Returns the beginning of a server's response as one printable line, without the secrets of the valid `url`.
std::string quote_response(std::string text, const std::string& url);

}  // namespace panal
