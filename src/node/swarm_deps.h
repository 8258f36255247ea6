// What the daemon, or the simulator, provides for a node's life in a swarm.
#pragma once
#include "agent/executor.h"
#include "io/http_client.h"
#include "io/tunnel.h"
#include "node/manager_host.h"

namespace panal {

class ImagePeers;
class NodeVolumes;

struct SwarmDeps {
  Loop& loop;
  Entropy& entropy;
  Transport& transport;
  Crypto& crypto;
  HttpClient& http;  // For external CAs.
  Executor& executor;
  ImagePeers* images;  // Null if this node cannot share images.
  std::shared_ptr<DurableFiles> files;
  HostNetwork& network;
  ManagerOptions manager;
  // Holds the files of NodeIdentity, SavedTables and TransportReconciler, raft/, and the vault's keys.
  std::string dir;
  std::unique_ptr<Vault> vault;                             // Encrypts the files in `dir`.
  Tunnel* tunnel = nullptr;                                 // Null if this node cannot use WireGuard.
  TransportKind default_transport = TransportKind::kPlain;  // For a new swarm, if the request names none.
  NodeVolumes* volumes = nullptr;                           // Null if this node has no cluster volumes.
};

}  // namespace panal
