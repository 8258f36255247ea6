// The init layer holds the files that Docker adds to every container: /.dockerenv, /etc/mtab, and mount
// points such as /etc/hosts. It is a lower layer above the image, so diff, commit and built layers never see
// it.
//
// Containers share init layers. The topmost copy of a directory decides its mode and owner, so there is one
// layer for each combination of these attributes that images have. The layers are tiny and are never removed.
#pragma once
#include <string>
#include <vector>

#include "io/host_files.h"

namespace panal {

// The link through which LayerStore::mount_rootfs finds the init layer of the root file system in `rootfs`.
inline std::string init_layer_link(const std::string& rootfs) { return rootfs + "/init"; }

// Creates or repairs the init layer for `image_layers` (directories, lowest first) below `store`, and links
// it into `rootfs`.
Result<> link_init_layer(HostFiles& files, const std::string& store,
                         const std::vector<std::string>& image_layers, const std::string& rootfs);

}  // namespace panal
