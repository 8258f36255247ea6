// The sending end of a replication stream. It picks a base that the receiver has, or requests the hashes of
// the receiver's files, and sends the changes. The base is the version from which the changes start, and the
// target is the version to send. A pass is one transfer of a live directory, as opposed to a snapshot.
#pragma once
#include "io/volume_streams.h"
#include "unpack/volume/channel.h"
#include "unpack/volume/owner_map.h"

namespace panal::replication {

// `state_dir` takes temporary files, and the manifests of the last passes over a live directory.
Result<SendResult> send_volume(const SendOptions& options, const OwnerMap& owners,
                               const std::string& state_dir, Channel& channel);

}  // namespace panal::replication
