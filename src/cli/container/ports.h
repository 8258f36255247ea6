// Published ports as lists show them.
#pragma once
#include "base/json.h"

namespace panal::cli {

/// "0.0.0.0:8080->80/tcp, 443/tcp": neighbours with the same number outside as inside are joined.
std::string format_container_ports(const JsonArray& ports);

}  // namespace panal::cli
