// Constructs the `panal` volume driver from the node's storage and its engine, and registers it. It starts
// nothing until the node has such a volume.
#pragma once
#include "agent/engine_volumes.h"
#include "agent/volumes/node_volumes.h"
#include "daemon/volume_storage.h"
#include "sys/disk/posix_files.h"
#include "sys/volumes/confined_streams.h"

namespace panal {

struct ClusterVolumes {
  ClusterVolumes(AsioLoop& loop, Entropy& entropy, Transport& transport, Events& events,
                 Containers& containers, VolumeStorage& storage, const DaemonOptions& options,
                 const std::string& unpack_path, const IdMap& ids)
      : streams(loop, unpack_path, storage.pool, ids),
        engine({loop, events, storage.volumes, containers, storage.pool}),
        node({loop, entropy, transport, storage.pool, streams, storage.watchdog, engine, make_posix_files(),
              options.data_root + "/volume-records"}) {
    engine.connect(node.access());
    set_options(options);
  }

  void set_options(const DaemonOptions& options) { node.set_rate(options.volume_rate); }

  ConfinedVolumeStreams streams;
  EngineVolumes engine;
  NodeVolumes node;
};

}  // namespace panal
