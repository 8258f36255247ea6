// Feature gates for swarms that are being upgraded node by node. A node with an older release must never
// receive an object that it would reject forever or misinterpret, so the features that it lacks are rejected
// by name until it is upgraded.
#pragma once
#include "model/release.h"
#include "store/store.h"

namespace panal {

constexpr const char* kIngressMtuFeature = "the MTU option of the ingress network";
constexpr const char* kClusterVolumesFeature = "cluster volumes";
constexpr const char* kVolumeSizeFeature = "the volume option size";
constexpr const char* kVolumeMaxLagFeature = "the volume option max-lag";
constexpr const char* kDelayedRemovalFeature = "the delayed removal of volumes";
constexpr const char* kHttpIngressFeature = "the HTTP ingress";
constexpr const char* kImportedCertificatesFeature = "imported certificates";
constexpr const char* kRecoveryFeature = "off-site backups and alerts";
constexpr const char* kUsersFeature = "users";
constexpr const char* kReadApiFeature = "the label panal.api";
constexpr const char* kLoopbackPortsFeature = "service ports on a loopback address";
constexpr const char* kWireGuardFeature = "the WireGuard transport";
constexpr const char* kGitFeature = "following Git repositories";
constexpr const char* kFloatingAddressFeature = "a floating address";

// Whether `version` is later than this daemon's release. A restore rejects a swarm backup from such a
// release.
bool is_newer_release(const std::string& version);
// Whether the node is known to run a release before `since`.
bool is_older(const Node& node, const Release& since);
// Returns the name of an ingress setting in use that requires release 0.9.0, or an empty string.
std::string release9_ingress_setting(const IngressSettings& settings);
// Whether the node's release supports everything in the task.
bool supports_task(const Node& node, const ClusterTask& task);

// Fails if a manager's release predates a feature. Managers replicate specs, and one that does not know a
// field would drop it or stop. `since` is the first release with the feature.
Result<> check_managers_support(const Store& store, const ServiceSpec& spec);
Result<> check_managers_support(const Store& store, const std::string& feature,
                                const Release& since = kRelease4);
// Like check_managers_support(), for a feature that workers need, too.
Result<> check_nodes_support(const Store& store, const std::string& feature, const Release& since);

// Fails if a node with this release cannot become a manager, because the swarm uses a feature that it lacks.
Result<> check_manager_release(const Store& store, const std::string& hostname, const std::string& version);
// Fails if a node with this release cannot be a member at all, not even as a worker, because the swarm uses
// the WireGuard transport.
Result<> check_node_release(const Store& store, const std::string& hostname, const std::string& version);

}  // namespace panal
