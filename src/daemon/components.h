// The groups of components that main.cc constructs together.
#pragma once
#include "agent/engine_volumes.h"
#include "agent/executor.h"
#include "agent/facts/fact_observer.h"
#include "agent/floating_address/address_keeper.h"
#include "agent/http_ingress/node_ingress.h"
#include "agent/task_secrets.h"
#include "agent/volumes/node_volumes.h"
#include "base/json.h"
#include "daemon/config/options.h"
#include "engine/networks/listening_ports.h"
#include "engine/volumes/plugins.h"
#include "engine/volumes/volumes.h"
#include "io/shares.h"
#include "sys/crun/crun_runtime.h"
#include "sys/disk/directory_quota.h"
#include "sys/disk/inotify.h"
#include "sys/disk/posix_files.h"
#include "sys/http/plugin_socket.h"
#include "sys/netlink/socket_diag.h"
#include "sys/network/linux_address_host.h"
#include "sys/network/linux_host_network.h"
#include "sys/network/linux_proxy_host.h"
#include "sys/volumes/confined_streams.h"
#include "sys/volumes/linux_volume_pool.h"

namespace panal {

// The node's volumes, with the pool, the lease watchdog and the plugins. None of those three creates a file
// or starts a process before its first use.
struct VolumeStorage {
  VolumeStorage(AsioLoop& loop, Entropy& entropy, Database& db, Events& events, LayerStore& layers,
                HostFiles& files, CrunRuntime& runtime, const DaemonOptions& options, const IdMap& ids)
      : deadlines(options.exec_root + "/watchdog"),
        watchdog(deadlines),
        snapshotter(loop, runtime.freezer_gate(), deadlines),
        pool(loop, snapshotter, options.data_root, ids),
        shares(loop, files),
        plugins({loop, entropy, db, files, make_plugin_caller(loop)},
                std::bind_front(wait_for_directory_entry, std::ref(loop))),
        volumes(loop, entropy, db, events, layers, files, shares, options.data_root + "/volumes", ids,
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
  Shares shares;
  VolumePlugins plugins;
  Volumes volumes;
};

// The `panal` volume driver, which registers itself with the engine. It starts nothing until the node has
// such a volume.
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

// The node's HTTP ingress. It creates no file and starts no process before the first route.
struct HttpIngressServices {
  // `secrets_dir` is on a memory-backed file system.
  HttpIngressServices(AsioLoop& loop, Database& db, Containers& containers, const Images& images,
                      Networks& networks, PacketFilters& filters, Executor& executor,
                      const std::string& secrets_dir)
      : host(loop),
        certificates(db),
        node({loop, containers, images, networks, host, filters, certificates,
              secrets_dir + "/" + kProxyDirectory}) {
    executor.ingress = &node;
  }

  LinuxProxyHost host;
  LocalCertificateStore certificates;
  NodeIngress node;
};

// The observer of the node's facts, which the agent and the API find through the executor.
struct FactServices {
  FactServices(AsioLoop& loop, Containers& containers, NodeIngress& ingress, Executor& executor)
      : observer({loop, containers, ingress.routed_ports(), find_listeners}) {
    executor.facts = &observer;
  }

  // The tables in /proc are much slower to read, but not every kernel has socket diagnostics.
  static Result<TcpListeners> find_listeners(int pid) {
    if (auto listeners = query_tcp_listeners(pid)) return listeners;
    return read_tcp_listeners(pid);
  }

  FactObserver observer;
};

// The host's own addresses, and the floating one. The keeper starts nothing unless the node is a candidate.
struct AddressServices {
  AddressServices(AsioLoop& loop, firewall::HostFirewall& firewall, Transport& transport,
                  Containers& containers, FactServices& facts, Executor& executor,
                  const DaemonOptions& options)
      : network(loop, std::bind_front(&firewall::HostFirewall::set_discovery_ports, &firewall)),
        host(loop, firewall),
        keeper({loop, containers, host, *executor.ingress, options.exec_root + "/address",
                std::bind_front(&FactObserver::set_floating_address, &facts.observer)}) {
    executor.floating_address = &keeper;
    transport.serve(kAddressSurveyMethod, {"manager"}, std::bind_front(&AddressServices::on_survey, this));
  }

  Task<Result<std::string>> on_survey(Peer, std::string address) {
    CO_TRY(const AddressSurvey survey, co_await host.survey(std::move(address)));
    co_return encode_json(survey);
  }

  LinuxHostNetwork network;
  LinuxAddressHost host;
  AddressKeeper keeper;
};

}  // namespace panal
