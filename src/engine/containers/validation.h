// Validates the configuration of a new container before anything is created. The rules and error messages are
// Docker's.
#pragma once
#include "container/resources.h"
#include "engine/containers/mount_requests.h"
#include "model/container.h"
#include "model/id_map.h"
#include "model/image.h"
#include "model/network.h"

namespace panal {

Result<> check_container_name(const std::string& name);
// Accepts a single port with an optional protocol, such as "80" or "53/udp".
Result<> check_container_port(const std::string& port);
Result<> check_restart_policy(const RestartPolicy& policy);
// Validates the options for one network and normalizes the MAC address.
Result<> normalize_endpoint(Endpoint& endpoint);
// Rejects static IP addresses on the predefined networks, and aliases on the default bridge.
Result<> check_endpoint_on(const Network& network, const Endpoint& endpoint);
Result<> validate_container(const ContainerConfig& config, const HostConfig& host,
                            const HostFeatures& machine);
// Rejects options that conflict with userns-remap.
Result<> check_user_namespace_options(const HostConfig& host, const IdMap& ids);

// Validates a container from Docker. Its limits need not fit the host, which only its start requires.
Result<> validate_imported_container(const Container& c, bool has_apparmor);

}  // namespace panal
