// Converts the fields of a service to a container's HostConfig. Each function adds its members to `host` and
// leaves the others unchanged.
#pragma once
#include "compose/plan/requests.h"

namespace panal::compose {

// Adds resource limits, devices, namespaces, the log driver and the restart policy.
Result<> add_host_fields(JsonObject& host, const YamlNode& service);
// Converts `security_opt`. The path of a seccomp profile is replaced by the profile's content.
Result<> add_security_options(JsonObject& host, const Project& project, const YamlNode& service);
Result<> add_mounts(JsonObject& host, const Project& project, const YamlNode& service,
                    const ContainerParams& params);
// Adds ExposedPorts to the container config `config`, and PortBindings to `host`.
void add_ports(JsonObject& config, JsonObject& host, const YamlNode& service);

}  // namespace panal::compose
