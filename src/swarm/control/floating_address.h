// Validates and sets the swarm's floating address. The candidates survey their LAN between the two steps of
// the validation.
#pragma once
#include "model/floating_address_report.h"
#include "swarm/control/context.h"

namespace panal::control {

// `text` is an address with an optional prefix length. Without one, the result has no subnet yet.
Result<FloatingAddress> parse_floating_address(const Store& store, const std::string& text);
// Adds the subnet and a free router ID. `surveys` is by node ID.
Result<FloatingAddress> complete_floating_address(const Store& store, FloatingAddress floating,
                                                  const std::map<std::string, AddressSurvey>& surveys);
Result<Command> set_floating_address(const Context& context, const std::optional<FloatingAddress>& floating);

}  // namespace panal::control
