// Keys of encrypted overlay networks: made when the network is, changed regularly. Nodes know the last, the
// present and the next one, so that a change loses no packet while some have heard of it and some have not.
// Pure.
#pragma once
#include "io/entropy.h"
#include "store/store.h"

namespace panal {

/// An association must not send 2^32 packets with one key: none does within an hour.
constexpr Duration kKeyRotationInterval = 1h;
/// Bit 24, which VXLAN has not: a node that knows nothing of encryption fails to make the network, and sends
/// nothing in the clear.
constexpr uint32_t kEncryptedVni = 1u << 24;
inline uint32_t wire_vni(uint32_t vni) { return vni & (kEncryptedVni - 1); }

/// `data_port`: the swarm's own, which no encrypted network may take.
Result<EncryptionKeys> create_encryption_keys(const Store& store, uint16_t data_port, WallTime now,
                                              Entropy& entropy);
/// Another key for each network whose time has come; an empty command where none has.
Command rotate_encryption_keys(const Store& store, WallTime now, Entropy& entropy);

}  // namespace panal
