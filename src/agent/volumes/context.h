// What the components of this directory share. NodeVolumes owns or references all of it.
#pragma once
#include "agent/volumes/copies.h"
#include "agent/volumes/host.h"
#include "agent/volumes/transfer_limits.h"
#include "io/entropy.h"
#include "io/rpc/transport.h"
#include "io/volume_streams.h"
#include "store/store.h"
#include "swarm/transport.h"

namespace panal {

// This node's view of its swarm. It is empty outside a swarm.
struct VolumeSwarm {
  struct Peer {
    std::string address, hostname;
  };

  std::string hostname_of(const std::string& id) const {
    const auto it = peers.find(id);
    return it == peers.end() ? id : it->second.hostname;
  }

  // Returns an empty string for an unknown node. Only a manager knows the nodes that share no volume with it.
  std::string address_of(const std::string& id) const {
    if (const auto it = peers.find(id); it != peers.end()) return it->second.address;
    const Node* node = store() ? store()->node(id) : nullptr;
    return node ? peer_address(store()->cluster.transport, *node) : "";
  }

  std::string node_id, cluster_id;
  std::function<std::vector<std::string>()> managers = nullptr;  // their addresses
  // Returns null on a worker.
  std::function<const Store*()> store = [] { return nullptr; };
  // On a manager, creates the cluster volume with this node as its primary, unless it exists.
  std::function<Task<Result<>>(std::string name, Labels labels, Labels options)> claim = nullptr;
  std::set<std::string> volume_names = {};  // of all cluster volumes
  std::map<std::string, Peer> peers = {};   // by ID; only the nodes that share a volume with this one
};

struct VolumeContext {
  Loop& loop;
  Entropy& entropy;
  Transport& transport;
  VolumePool& pool;
  VolumeStreams& streams;
  VolumeHost& host;
  DurableFiles& files;
  VolumeCopies& copies;
  const VolumeSwarm& swarm;
  TransferLimits& sends;
  TransferLimits& receives;
};

// The locks on the `local` volumes that a copy is adopting, and that it is filling with diverged data. Its
// record implies them, so they outlast the daemon.
inline LocalVolumeLock adoption_lock(const VolumeCopy& copy) { return {copy.volume.name, copy.id()}; }
inline LocalVolumeLock diverged_lock(const VolumeCopy& copy) { return {copy.record.saving_to, copy.id()}; }

using Term = std::shared_ptr<CancelToken>;  // See VolumeCopy::term.

}  // namespace panal
