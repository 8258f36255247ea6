// Parses and validates the name and the driver options of a cluster volume. docs/reference/volumes.md lists
// them. Each error names the option and says what it accepts.
#pragma once
#include "base/result.h"
#include "model/cluster_volume.h"

namespace panal {

Result<> check_volume_name(const std::string& name);
Result<VolumeOptions> parse_volume_options(const std::map<std::string, std::string>& options);
// Returns the periods of the options `keep` and `backup`, by name.
const std::map<std::string, Duration>& retention_periods();
// Fails if the scheduled snapshots would leave no room for others. It applies only to a new schedule, because
// stored volumes and services may exceed the limit.
Result<> check_retention(const VolumeOptions& options);

// Returns a warning if two volumes that must fail over together are protected differently, or an empty
// string.
std::string describe_group_mismatch(const std::string& name, const VolumeOptions& options,
                                    const std::string& other_name, const VolumeOptions& other);

// Returns a volume that has neither an ID nor a primary.
Result<ClusterVolume> make_volume(const std::string& name, const Labels& labels,
                                  const std::map<std::string, std::string>& options);
// Replaces all options of the volume.
Result<> set_volume_options(ClusterVolume& volume, const std::map<std::string, std::string>& options);

}  // namespace panal
