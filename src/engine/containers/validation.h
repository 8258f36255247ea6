// What a container may ask for, as Docker checks it.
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
/// What a user asks of one network; Docker's texts.
Result<> check_endpoint(Endpoint& endpoint);
/// What the predefined networks cannot give.
Result<> check_endpoint_on(const Network& network, const Endpoint& endpoint);
/// Whether `path` is `directory` or lies below it. Both are absolute, and symlinks are not resolved.
bool is_within(const std::string& path, const std::string& directory);
/// What a --mount may ask for, whatever the machine has.
Result<> check_mount(const Mount& mount);
/// Checks what a user asks of a new container; Docker's texts.
Result<> validate_container(const ContainerConfig& config, const HostConfig& host,
                            const HostFeatures& machine);
/// What cannot be where containers' users are mapped (userns-remap); Docker's texts.
Result<> check_user_namespace_options(const HostConfig& host, const IdMap& ids);
/// Fills in what the image gives: command, environment, user, working directory...
Result<> merge_image_config(ContainerConfig& config, const Image& image);

}  // namespace panal
