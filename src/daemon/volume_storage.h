// Constructs the node's volumes, with the pool, the lease watchdog and the plugins. None of those three
// creates a file or starts a process before its first use.
#pragma once
#include "daemon/config/options.h"
#include "engine/volumes/plugins.h"
#include "engine/volumes/volumes.h"
#include "sys/crun/crun_runtime.h"
#include "sys/disk/directory_quota.h"
#include "sys/disk/inotify.h"
#include "sys/http/plugin_socket.h"
#include "sys/volumes/linux_volume_pool.h"

namespace panal {

struct VolumeStorage {
  VolumeStorage(AsioLoop& loop, Entropy& entropy, Database& db, Events& events, LayerStore& layers,
                HostFiles& files, CrunRuntime& runtime, const DaemonOptions& options, const IdMap& ids)
      : deadlines(options.exec_root + "/watchdog"),
        watchdog(deadlines),
        snapshotter(loop, runtime.freezer_gate(), deadlines),
        pool(loop, snapshotter, options.data_root, ids),
        plugins({loop, entropy, db, files, make_plugin_caller(loop)},
                std::bind_front(wait_for_directory_entry, std::ref(loop))),
        volumes(loop, entropy, db, events, layers, files, options.data_root + "/volumes", ids,
                set_directory_quota) {
    volumes.plugins = &plugins;
    runtime.fenced_cgroups = [this] { return deadlines.fenced_cgroups(boot_time()); };
  }

  // Loads the volumes, and thaws the containers that an earlier daemon froze for a snapshot. Call it before
  // the containers are adopted, so that those are not taken for paused ones.
  Result<> load() {
    watchdog.recover();
    TRYV(plugins.load());
    return volumes.load();
  }

  Deadlines deadlines;
  ProcessLeaseWatchdog watchdog;
  Snapshotter snapshotter;
  LinuxVolumePool pool;
  VolumePlugins plugins;
  Volumes volumes;
};

}  // namespace panal
