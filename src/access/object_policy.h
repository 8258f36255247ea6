// Decides on the networks, volumes, secrets and configs that a user writes, and on the names and labels of
// all objects.
#pragma once
#include "access/rights.h"
#include "model/volume_request.h"

namespace panal::access {

// Requires that both the name and the stack label, if there is one, belong to the same stack of the user.
Result<> check_new_name(const Rights& rights, std::string_view kind, const std::string& name,
                        const Labels& labels);
// Denies the labels that mean something to Docker or Panal, except the stack's and those in `allowed`.
Result<> check_labels(const Rights& rights, const Labels& labels, std::span<const std::string_view> allowed);

// `network` is the request, without allocated addresses.
Result<> check_new_network(const Rights& rights, const Network& network);
// Checks the driver, the options and the labels, which a mount may also have.
Result<> check_volume_options(const Rights& rights, const VolumeCreateRequest& volume);
Result<> check_new_volume(const Rights& rights, const VolumeCreateRequest& volume);
Result<> check_volume_update(const Rights& rights, const ClusterVolume& before, const ClusterVolume& after);
// `before` is null for a new object.
Result<> check_secret(const Rights& rights, Kind kind, const SecretObject* before, const SecretObject& after);

}  // namespace panal::access
