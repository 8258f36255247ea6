// A `local` volume keeps the driver and the options that it was created with, whatever a later mount
// specifies. This detects and explains the difference. It does no I/O.
#pragma once
#include "model/cluster.h"
#include "model/volume.h"

namespace panal {

// Whether the mount, whose templates are expanded, specifies another driver or other options than the volume
// has. A mount without options accepts any volume, except one that the mount's own stack has created.
bool is_volume_outdated(const Volume& volume, const Mount& mount);
OutdatedTaskVolume make_outdated_volume(const Volume& volume);

// Returns the end of a sentence that starts with "To apply them, ".
std::string advise_on_outdated_volume(const OutdatedTaskVolume& volume);
// Returns the options for a message, without credentials.
std::string format_volume_options(const std::map<std::string, std::string>& options);

}  // namespace panal
