// Opens connections to the daemon. The result is always a socket that carries plain HTTP and supports
// half-close. For TLS or SSH, a thread or an ssh process relays the data behind that socket.
#pragma once
#include <string>

#include "base/fd.h"

namespace panal::client {

struct Address {
  std::string host;  // unix:///PATH, tcp://HOST:PORT or ssh://USER@HOST
  bool tls = false, verify = true;
  std::string ca, certificate, key;  // paths of PEM files; may be empty
  bool docker_wording = false;       // Error messages match those of the Docker CLI.
  std::string node = {};  // If it is set, the daemon forwards each request to this node of its swarm.
};

// Returns kForbidden if the user may not use a Unix socket. It applies a proxy only to TLS connections.
Result<Fd> dial(const Address& address);
// Performs a TLS handshake on `socket` and returns a new socket for the plaintext.
Result<Fd> start_tls(Fd socket, const Address& address, const std::string& server_name);

}  // namespace panal::client
