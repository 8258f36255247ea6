// A connection to an engine: always a descriptor that is read, written and half closed as a socket. What lies
// behind it, TLS or ssh, is somebody else's business: a thread's or a program's.
#pragma once
#include <string>

#include "base/fd.h"

namespace panal::cli {

struct Address {
  std::string host;  // unix:///path, tcp://name:port, ssh://user@name
  bool tls = false, verify = true;
  std::string ca, certificate, key;  // PEM files; empty: none
  bool docker_wording = false;       // errors have the words of Docker's client
};

Result<Fd> dial(const Address& address);
/// Encrypts what goes over `plain`; the other end of what is returned.
Result<Fd> start_tls(Fd socket, const Address& address, const std::string& server_name);

}  // namespace panal::cli
