// Validates the configuration of a new container before anything is created. The rules and error messages are
// Docker's.
#pragma once
#include "container/resources.h"
#include "model/container.h"
#include "model/id_map.h"
#include "model/image.h"

namespace panal {

struct CreateResult {
  std::string id;
  std::vector<std::string> warnings;
};

Result<> check_restart_policy(const RestartPolicy& policy);
// Validates the options for one network and normalizes the MAC address.
Result<> check_endpoint(Endpoint& endpoint);
// Rejects options that the predefined networks do not support.
Result<> check_endpoint_on(const Network& network, const Endpoint& endpoint);
// Returns whether `path` is `directory` or is below it. Both are absolute, and symlinks are not resolved.
bool is_within(const std::string& path, const std::string& directory);
// Validates a mount without looking at the host.
Result<> check_mount(const Mount& mount);
Result<> validate_container(const ContainerConfig& config, const HostConfig& host,
                            const HostFeatures& machine);
// Rejects options that conflict with userns-remap.
Result<> check_user_namespace_options(const HostConfig& host, const IdMap& ids);
// Fills in the command, environment, user and other settings that the request leaves to the image.
Result<> merge_image_config(ContainerConfig& config, const Image& image);

}  // namespace panal
