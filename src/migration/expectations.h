// Records which containers and services work under one engine, and waits until they do so under the other.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"
#include "migration/survey.h"

namespace panal::migration {

// A container or a task counts as working once it has run for this long.
inline constexpr Duration kSettleTime = 3s;
inline constexpr Duration kDefaultVerifyTimeout = 5min;

// It opens connections to the published ports.
std::vector<Expectation> find_working_containers(const JsonArray& containers);
// Returns their names.
std::set<std::string> find_working_services(const SwarmInventory& swarm);
// These describe what still does not work after the timeout, or once a container fails permanently.
// A job that completes gets only a warning.
std::vector<std::string> await_containers(const Host& host, const client::Client& engine,
                                          std::vector<Expectation> expectations, Duration timeout);
std::vector<std::string> await_services(const client::Client& engine, const std::set<std::string>& names,
                                        Duration timeout);

}  // namespace panal::migration
