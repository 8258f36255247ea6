// NetworkProbes on Linux sockets, and a probe for DNS servers.
#pragma once
#include "io/network_probes.h"
#include "sys/loop/asio_loop.h"

namespace panal {

std::unique_ptr<NetworkProbes> make_socket_probes(AsioLoop& loop);

enum class DnsProbe { kResponds, kSilent, kNoRoute };
// Queries the server for the root zone's name servers, which reveals no name. Any response counts.
Task<DnsProbe> probe_dns_server(AsioLoop& loop, std::string address);

}  // namespace panal
