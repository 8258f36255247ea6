// Forwards the DNS queries that the embedded resolver cannot answer to upstream servers.
#pragma once
#include "io/kernel_network.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Tries the servers in order and returns the first response that is neither SERVFAIL nor REFUSED. If there is
// none, it returns the first response of any kind.
Task<Result<std::string>> forward_dns_query(AsioLoop& loop, std::string query,
                                            std::vector<KernelNetwork::DnsUpstream> servers,
                                            KernelNetwork::DnsTransport transport);

}  // namespace panal
