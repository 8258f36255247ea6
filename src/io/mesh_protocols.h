// Further values of MeshAttachPlan::Ports::protocol.
#pragma once

namespace panal {

// A UDP port that the host publishes, too. It is also within a range with the protocol "udp".
constexpr const char* kUdpSharedWithHost = "udp+host";

}  // namespace panal
