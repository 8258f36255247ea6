// The sending end of a replication stream. It picks a base that the receiver has, or requests the hashes of
// the receiver's files, and sends the changes.
#pragma once
#include "io/volume_streams.h"
#include "unpack/volume/channel.h"
#include "unpack/volume/owner_map.h"

namespace panal::replication {

// `state_dir` takes temporary files, and the manifests of the last passes over a live directory.
Result<SendResult> send_volume(const SendOptions& options, const OwnerMap& owners,
                               const std::string& state_dir, Channel& channel);

}  // namespace panal::replication
