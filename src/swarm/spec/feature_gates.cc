#include "swarm/spec/feature_gates.h"

#include <algorithm>
#include <ranges>

#include "base/text.h"
#include "base/version.h"
#include "model/backup_settings.h"
#include "model/cluster_state.h"
#include "model/git_source.h"
#include "model/loopback_ports.h"
#include "model/traefik_entry_points.h"
#include "model/users.h"
#include "network/overlay_options.h"
#include "store/objects.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/policies.h"

namespace panal {

bool is_newer_release(const std::string& version) { return parse_release(version) > parse_release(kVersion); }

// A development build carries the previous release's number, but supports everything that this daemon does.
bool is_older(const Node& node, const Release& since) {
  const std::string& version = node.description.engine_version;
  return !version.empty() && version != kVersion && parse_release(version) < since;
}

// Returns the name of a feature in the spec that requires release 0.4.0, or an empty string.
static std::string release4_feature(const TaskSpec& task) {
  if (task.container.privileges != Privileges{}) return "Privileges";
  if (task.container.oom_score_adj != 0) return "OomScoreAdj";
  if (!task.reservations.generic.empty()) return "GenericResources";
  if (task.swap_bytes) return "SwapBytes";
  if (task.memory_swappiness) return "MemorySwappiness";
  for (const auto& network : task.networks) {
    if (!network.driver_opts.empty()) return "network driver options (DriverOpts)";
    if (is_predefined_network(network.target)) return "services on the \"" + network.target + "\" network";
  }
  return {};
}

// Like release4_feature(), for release 0.6.0. A manager of 0.5.0 would schedule a task without its named
// resource.
static std::string release6_feature(const TaskSpec& task) {
  const auto is_named = [](const GenericResource& resource) { return !resource.name.empty(); };
  return std::ranges::any_of(task.reservations.generic, is_named) ? "reservations of named resources" : "";
}

static constexpr const char* kDevicesFeature = "devices and privileged mode in services";

bool supports_task(const Node& node, const ClusterTask& task) {
  // An older node would bind the port to all addresses.
  if (std::ranges::any_of(task.ports, is_loopback_host_port) && is_older(node, kRelease12)) return false;
  // An older node would mount the socket with full access, or a path that the user may not reach.
  if ((task.spec.has_read_api || !task.spec.confinement.by_target.empty()) && is_older(node, kRelease11))
    return false;
  if (!task.spec.devices.empty() && is_older(node, kRelease7)) return false;
  if (std::ranges::count(task.spec.container.mounts, kClusterVolumeDriver, &Mount::driver_name) > 0 &&
      is_older(node, kRelease8))
    return false;
  if (!is_older(node, kRelease4)) return true;
  // Releases before 0.4.0 also lack node-local swarm networks, on which the leader allocates no address.
  const auto is_node_local = [](const TaskNetwork& network) { return network.address.empty(); };
  return release4_feature(task.spec).empty() && std::ranges::none_of(task.networks, is_node_local);
}

static std::unexpected<Error> unsupported_error(const std::string& hostname, const std::string& version,
                                                const std::string& feature) {
  return fail(Code::kUnsupported, hostname + " runs Panal " + version + ", which does not support " +
                                      feature + ": upgrade it first");
}

// Fails if a manager, or any node with `include_workers`, runs a release before `since`. An empty `feature`
// means that none is used, and passes.
static Result<> check_support(const Store& store, const std::string& feature, const Release& since,
                              bool include_workers) {
  if (feature.empty()) return {};
  for (const auto& [id, node] : store.nodes)
    if ((include_workers || node.spec.role == NodeRole::kManager) && is_older(node, since))
      return unsupported_error(node.description.hostname, node.description.engine_version, feature);
  return {};
}

Result<> check_managers_support(const Store& store, const std::string& feature, const Release& since) {
  return check_support(store, feature, since, /*include_workers=*/false);
}
Result<> check_nodes_support(const Store& store, const std::string& feature, const Release& since) {
  return check_support(store, feature, since, /*include_workers=*/true);
}
Result<> check_managers_support(const Store& store, const ServiceSpec& spec) {
  if (has_loopback_ports(spec)) TRYV(check_managers_support(store, kLoopbackPortsFeature, kRelease12));
  if (spec.task.has_read_api) TRYV(check_managers_support(store, kReadApiFeature, kRelease11));
  if (!spec.task.devices.empty()) TRYV(check_managers_support(store, kDevicesFeature, kRelease7));
  TRYV(check_managers_support(store, release4_feature(spec.task)));
  return check_managers_support(store, release6_feature(spec.task), kRelease6);
}

std::string release9_ingress_setting(const IngressSettings& settings) {
  if (!settings.acme.eab_key_id.empty()) return "external account binding";
  if (!settings.proxy_protocol_ranges.empty()) return "the PROXY protocol";
  if (!settings.traefik_options.empty()) return "Traefik's configuration";
  return settings.access_log ? "the access log of the HTTP ingress" : "";
}

// Returns a feature of release 0.9.0 that the swarm uses, or an empty string.
static std::string release9_feature(const Store& store) {
  // An older leader would open the node's ports again.
  for (const auto& [id, node] : store.nodes)
    if (const auto label = node.spec.labels.find("panal.publish");
        label != node.spec.labels.end() && label->second != "yes")
      return "the label panal.publish";
  for (const auto& [id, volume] : store.volumes) {
    if (volume.is_removed) continue;
    if (volume.removal) return kDelayedRemovalFeature;
    if (volume.options.size_bytes != 0) return kVolumeSizeFeature;
    if (volume.options.max_lag != Duration{}) return kVolumeMaxLagFeature;
  }
  for (const auto& [id, certificate] : store.certificates)
    if (certificate.is_import()) return kImportedCertificatesFeature;
  return release9_ingress_setting(store.cluster.ingress);
}

static std::string release11_feature(const Store& store) {
  if (store.cluster.documents.contains(UserDocument::kObjectId)) return kUsersFeature;
  for (const auto& [id, service] : store.services)
    if (service.spec.task.has_read_api || (service.previous && service.previous->task.has_read_api))
      return kReadApiFeature;
  return "";
}

static std::string release12_feature(const Store& store) {
  // An older leader would have older nodes publish the ports on all addresses.
  for (const auto& [id, service] : store.services)
    if (has_loopback_ports(service.spec) || (service.previous && has_loopback_ports(*service.previous)))
      return kLoopbackPortsFeature;
  for (const auto& [name, history] : store.stacks)
    if (std::ranges::any_of(history.specs, has_loopback_ports, &RecordedSpec::spec))
      return kLoopbackPortsFeature;
  return "";
}

// Returns a feature of `release` that the swarm uses, or an empty string.
static std::string feature_in_use(const Store& store, const Release& release) {
  if (release == kRelease12) return release12_feature(store);
  if (release == kRelease11) return release11_feature(store);
  if (release == kRelease10) {
    const auto& documents = store.cluster.documents;
    return documents.size() > documents.count(UserDocument::kObjectId) ? kRecoveryFeature : "";
  }
  if (release == kRelease9) return release9_feature(store);
  if (release == kRelease8) {
    if (!store.volumes.empty()) return kClusterVolumesFeature;
    for (const auto& [label, services] : store.indexes.services_by_label.all())
      if (label.starts_with("panal.ingress")) return kHttpIngressFeature;
    if (store.cluster.ingress.is_configured || store.issuer()) return kHttpIngressFeature;
    if (uses_required_affinity(store)) return kRequiredAffinityFeature;
    return {};
  }
  if (release == kRelease7) {
    if (store.cluster.transport.has_tunnel()) return kWireGuardFeature;
    for (const auto& [id, network] : store.networks)
      if (const auto options = parse_overlay_options(network.network.options);
          network.network.ingress && options && options->has_mtu)
        return kIngressMtuFeature;
    // An older manager would drop the devices, and then run the tasks without them.
    for (const auto& [id, service] : store.services)
      if (!service.spec.task.devices.empty() || (service.previous && !service.previous->task.devices.empty()))
        return kDevicesFeature;
    return {};
  }
  if (release == kRelease6) {
    for (const auto& [id, service] : store.services)
      if (std::string feature = release6_feature(service.spec.task); !feature.empty()) return feature;
    return {};
  }
  if (release == kRelease5) {
    if (!store.cluster.external_cas.empty()) return "external CAs";
    if (!store.cluster.unlock_key.empty()) return "autolock";
    if (store.cluster.log_driver) return "a default log driver for tasks";
    if (store.cluster.snapshot_interval || store.cluster.trailing_entries) return "Raft log settings";
    for (const auto& label : policy_labels())
      if (!store.indexes.services_by_label(label).empty()) return "label " + label;
    const auto is_encrypted = [](const auto& entry) { return entry.second.encryption.port != 0; };
    return std::ranges::any_of(store.networks, is_encrypted) ? "encrypted networks" : "";
  }
  // The remaining features came with release 0.4.0.
  for (const auto& [id, service] : store.services) {
    if (is_job(service.spec.mode)) return "jobs";
    if (std::string field = release4_feature(service.spec.task); !field.empty()) return field;
  }
  for (const auto& [id, network] : store.networks)
    if (network.network.driver != "overlay") return "swarm-scoped " + network.network.driver + " networks";
  return {};
}

// Whether a deployment that only release 0.18.0 can carry out has a turn, or waits for one.
static bool uses_results(const Store& store) {
  return std::ranges::any_of(store.indexes.watched_stacks.members(), [&store](const std::string& stack) {
    const StackHistory& history = store.stacks.at(stack);
    const StackDeployment* active = history.active_deployment();
    return !history.queue.empty() || (active && active->result != DeploymentResult::kNone);
  });
}

Result<> check_manager_release(const Store& store, const std::string& hostname, const std::string& version) {
  // An unknown release passes, and so does this daemon's own version, as in is_older().
  if (version.empty() || version == kVersion) return {};
  for (const Release& release :
       {kRelease4, kRelease5, kRelease6, kRelease7, kRelease8, kRelease9, kRelease10, kRelease11, kRelease12})
    if (parse_release(version) < release)
      if (const std::string feature = feature_in_use(store, release); !feature.empty())
        return unsupported_error(hostname, version, feature);
  if (parse_release(version) < kRelease13 && !store.objects.empty())
    return unsupported_error(hostname, version, "the current format of users, backups and alerts");
  if (parse_release(version) < kRelease14 && !store.indexes.deploying_stacks.members().empty())
    return unsupported_error(hostname, version, "the deployment that is in progress");
  if (parse_release(version) < kRelease18 && uses_results(store))
    return unsupported_error(hostname, version, "the deployment that is in progress");
  if (parse_release(version) < kRelease18 &&
      std::ranges::any_of(std::views::values(store.services), is_run_withheld))
    return unsupported_error(hostname, version, "one-time commands that a rollback has restored");
  if (parse_release(version) < kRelease19 &&
      std::ranges::any_of(std::views::values(store.stacks),
                          [](const StackHistory& history) { return history.home.has_value(); }))
    return unsupported_error(hostname, version, "projects with a home");
  if (const auto backups = read_stored<BackupSettings>(store.objects);
      parse_release(version) < kAllMountsRelease && backups && !backups->target.url.empty() &&
      backups->coverage.needs_all_mounts_release())
    return unsupported_error(hostname, version, "backups with --all-mounts or --include");
  if (parse_release(version) < kRelease21 && store.objects.contains(GitSettings::kObjectId))
    return unsupported_error(hostname, version, kGitFeature);
  if (parse_release(version) < kRelease15 && store.cluster.floating_address)
    return unsupported_error(hostname, version, kFloatingAddressFeature);
  if (parse_release(version) < kRelease15 && !store.cluster.ingress.acme.dns_provider.empty())
    return unsupported_error(hostname, version, "DNS providers");
  // It would let a user take another's host on such an entry point.
  if (parse_release(version) < kRelease16 &&
      !read_traefik_facts(store.cluster.ingress.traefik_options).listeners.empty())
    return unsupported_error(hostname, version, kListenOptionsFeature);
  return {};
}

Result<> check_node_release(const Store& store, const std::string& hostname, const std::string& version) {
  // The WireGuard transport came with release 0.7.0. This daemon's own version passes, as in is_older().
  if (!store.cluster.transport.has_tunnel() || version == kVersion || parse_release(version) >= kRelease7)
    return {};
  return unsupported_error(hostname, version, kWireGuardFeature);
}

}  // namespace panal
