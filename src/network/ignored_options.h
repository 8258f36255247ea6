// Decides which driver options have no effect. Docker ignores every option that a driver does not know, so
// working files contain misspelled ones and those of other drivers. Panal ignores such an option only if it
// restricts no traffic, or if it is an endpoint's option on a network. The parsers reject the others. This
// code does no I/O.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace panal {

using DriverOptions = std::map<std::string, std::string>;

// These return `options` without the ignored ones.
DriverOptions effective_network_options(const std::string& driver, DriverOptions options);
DriverOptions effective_endpoint_options(DriverOptions options);

// Returns a warning for each of `options` that `effective` lacks. `object` is, for example, "network web".
std::vector<std::string> ignored_option_warnings(const DriverOptions& options, const DriverOptions& effective,
                                                 const std::string& object);

}  // namespace panal
