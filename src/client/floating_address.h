// The requests for the swarm's floating address.
#pragma once
#include "client/client.h"
#include "model/floating_address_report.h"

namespace panal::client {

Result<AddressReport> fetch_floating_address(const Client& client);
Result<> set_floating_address(const Client& client, const std::string& address);
Result<> remove_floating_address(const Client& client);

}  // namespace panal::client
