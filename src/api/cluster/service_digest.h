// Decides the digest of a service's image when a client writes the service, so that one rule holds for all
// clients:
//
// - If a registry does not resolve a tag, the service never goes back to an image that a node has cached, and
//   the client gets a warning.
// - A digest decides what runs, so a new name with the service's old digest must stand for that digest.
#pragma once
#include "api/cluster/swarm_writer.h"

namespace panal {

struct DigestRequest {
  const Service* current = nullptr;  // null for a new service
  std::string registry_auth;         // an X-Registry-Auth header
  bool must_resolve = false;         // The client leaves the lookup to the daemon.
};

// May add a digest to the task's image. Returns a warning, or "".
Task<Result<std::string>> settle_digest(SwarmWriter& writer, DigestRequest request, TaskSpec& task);

}  // namespace panal
