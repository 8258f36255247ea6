// Creates and rotates the keys of encrypted overlay networks. Nodes hold the previous, the current and the
// next key, so no packet is lost while a rotation has reached only some of them.
#pragma once
#include "io/entropy.h"
#include "store/store.h"

namespace panal {

// A security association must send fewer than 2^32 packets with one key, and none sends that many in an hour.
constexpr Duration kKeyRotationInterval = 1h;
// Marks the VNI of an encrypted network. A VNI has only 24 bits, so a node that does not support encryption
// fails to create the network instead of sending plaintext.
constexpr uint32_t kEncryptedVni = 1u << 24;
// Returns the VNI without the kEncryptedVni mark.
inline uint32_t wire_vni(uint32_t vni) { return vni & (kEncryptedVni - 1); }

// Creates the keys and chooses the UDP port for a new network. `data_port` is the swarm's data path port,
// which is never chosen.
Result<EncryptionKeys> create_encryption_keys(const Store& store, uint16_t data_port, WallTime now,
                                              Entropy& entropy);
// Rotates the keys of every network that is due. The command is empty if none is.
Command rotate_encryption_keys(const Store& store, WallTime now, Entropy& entropy);

}  // namespace panal
