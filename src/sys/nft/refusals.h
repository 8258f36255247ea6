// Tasks that refuse connections are passed over for some seconds, by the kernel itself: no daemon needs to
// run here, nor where the task was. Where all refuse, connections are tried as if none did. This is for
// services' virtual addresses, in containers' namespaces; the mesh's rules (tables.cc) do the same.
#pragma once
#include <set>
#include <string>

#include "sys/nft/batch.h"

namespace panal::nft {

/// The set of {address, TCP port} that have refused of late.
void add_refusing_set(Batch& batch, uint32_t number);
/// The rule that fills it, for the chain "refusals".
void add_refusal_recording_rule(Batch& batch);
/// The addresses in the set.
std::set<std::string> refusing_addresses();
/// Rules for a chain that chooses among so many slots, before those that take whichever comes.
void add_skip_refusing_rules(Batch& batch, const std::string& chain, int slots);

}  // namespace panal::nft
