// Forwards the DNS queries that the embedded resolver cannot answer to upstream servers.
#pragma once
#include "io/kernel_network.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Over TCP, each message is preceded by its 16-bit length (RFC 1035, 4.2.2).
Task<Result<>> write_dns_message(Stream& stream, std::string message);
// `buffer` keeps what has arrived after the message. It fails if the stream ends first.
Task<Result<std::string>> read_dns_message(Stream& stream, std::string& buffer);

// Tries the servers in order and returns the first response that is neither SERVFAIL nor REFUSED. If there is
// none, it returns the first response of any kind.
Task<Result<std::string>> forward_dns_query(AsioLoop& loop, std::string query,
                                            std::vector<KernelNetwork::DnsUpstream> servers,
                                            KernelNetwork::DnsTransport transport);

}  // namespace panal
