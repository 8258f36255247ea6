// Lets a browser reach any host of a lab's HTTP ingress without a DNS entry. Browsers resolve every name
// below "localhost" to the loopback address, so "shop.example.org.lab.localhost" stands for
// "shop.example.org". This code does no I/O.
#pragma once
#include <string>

namespace panal {

// `start` holds the first bytes of a connection. If they contain a complete request head whose Host header
// ends in ".lab.localhost", this returns them with that suffix and the port removed from the header. Except
// for an upgrade, it also asks the server to close the connection, because later requests on it would keep
// the alias. Anything else is returned unchanged.
std::string resolve_host_alias(std::string start);

}  // namespace panal
