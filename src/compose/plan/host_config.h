// The parts of a container's HostConfig.
#pragma once
#include "compose/plan/requests.h"

namespace panal::compose {

/// Limits, devices, namespaces, log driver: all that follows from single fields.
Result<> add_host_fields(JsonObject& host, const YamlNode& service);
Result<> add_security_options(JsonObject& host, const Project& project, const YamlNode& service);
Result<> add_mounts(JsonObject& host, const Project& project, const YamlNode& service,
                    const ContainerParams& params);
void add_ports(JsonObject& config, JsonObject& host, const YamlNode& service);

}  // namespace panal::compose
