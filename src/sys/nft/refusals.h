// Rules that make the load balancer skip a task for a few seconds after it refused a connection. The kernel
// does this alone, so it works while the daemons are down. If all tasks refuse, any of them is chosen. These
// rules serve virtual IPs in container namespaces, and nat_and_filter_tables.cc has equivalent ones for the
// mesh.
//
// A virtual IP has numbered slots, each of which maps to the address of a task, called an endpoint.
#pragma once
#include <set>
#include <string>

#include "sys/nft/batch.h"

namespace panal::nft {

// Adds the set of the {address, TCP port} pairs that recently refused a connection.
// `number` identifies the set within the batch.
void add_refusing_set(Batch& batch, uint32_t number);
// Adds the rule that fills the set to the chain "refusals".
void add_refusal_recording_rule(Batch& batch);
// Returns the addresses in the set, so that the embedded resolver can omit them from DNS responses. The load
// balancer's rules read the set directly.
std::set<std::string> refusing_addresses();
// Adds rules that choose a non-refusing endpoint among `slots`. They must precede the chain's unconditional
// rules.
void add_skip_refusing_rules(Batch& batch, const std::string& chain, int slots);

}  // namespace panal::nft
