// The default ports of a swarm's nodes.
#pragma once
#include <cstdint>

namespace panal {

// The managers' API and the RPCs between nodes use TCP. Overlay networks use VXLAN over UDP.
constexpr uint16_t kManagementPort = 2377, kPeerPort = 7946, kDataPort = 4789;
// Each encrypted network has its own UDP port. The range lies below the kernel's ephemeral ports.
constexpr uint16_t kFirstEncryptedPort = 24790, kEncryptedPorts = 8192;

}  // namespace panal
