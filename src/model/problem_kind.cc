#include "model/problem_kind.h"

#include <algorithm>
#include <array>
#include <iterator>

namespace panal {
namespace {

struct ProblemKindRow {
  ProblemKind kind;
  std::string_view name, check;
};

constexpr ProblemKindRow kProblemKindRows[] = {
    {ProblemKind::kPermission, "permission", "permission"},
    {ProblemKind::kDaemon, "daemon", "daemon"},
    {ProblemKind::kKernel, "kernel", "kernel"},
    {ProblemKind::kCgroup, "cgroup", "cgroup"},
    {ProblemKind::kConntrack, "conntrack", "conntrack"},
    {ProblemKind::kPrograms, "programs", "programs"},
    {ProblemKind::kProgramVersion, "program-version", "programs"},
    {ProblemKind::kApparmor, "apparmor", "apparmor"},
    {ProblemKind::kSelinux, "selinux", "selinux"},
    {ProblemKind::kDockerLeftover, "docker-leftover", "migration"},
    {ProblemKind::kUpgrade, "upgrade", "upgrade"},
    {ProblemKind::kBoot, "boot", "boot"},
    {ProblemKind::kConfigInvalid, "config-invalid", "config"},
    {ProblemKind::kConfigIgnored, "config-ignored", "config"},
    {ProblemKind::kApiOpen, "api-open", "api"},
    {ProblemKind::kApiCertificate, "api-certificate", "api"},
    {ProblemKind::kMetrics, "metrics", "metrics"},
    {ProblemKind::kDiskMissing, "disk-missing", "disk"},
    {ProblemKind::kDiskReadOnly, "disk-read-only", "disk"},
    {ProblemKind::kDiskFileSystem, "disk-file-system", "disk"},
    {ProblemKind::kDiskFull, "disk-full", "disk"},
    {ProblemKind::kShareUnresponsive, "share-unresponsive", "shares"},
    {ProblemKind::kDns, "dns", "dns"},
    {ProblemKind::kSubnets, "subnets", "subnets"},
    {ProblemKind::kForwarding, "forwarding", "forwarding"},
    {ProblemKind::kFirewall, "firewall", "firewall"},
    {ProblemKind::kPublishedPorts, "published-ports", "published-ports"},
    {ProblemKind::kClock, "clock", "clock"},
    {ProblemKind::kAddress, "address", "address"},
    {ProblemKind::kAddressOnBridge, "address-on-bridge", "address"},
    {ProblemKind::kForeignAddress, "foreign-address", "address"},
    {ProblemKind::kJoin, "join", "join"},
    {ProblemKind::kJoinPending, "join-pending", "join"},
    {ProblemKind::kLocked, "locked", "locked"},
    {ProblemKind::kConnection, "connection", "connection"},
    {ProblemKind::kCertificate, "certificate", "certificate"},
    {ProblemKind::kNodeDown, "node-down", "node-down"},
    {ProblemKind::kNodeLeft, "node-left", "node-down"},
    {ProblemKind::kNodeReplaced, "node-replaced", "node-down"},
    {ProblemKind::kNodeUnreachable, "node-unreachable", "connection"},
    {ProblemKind::kNodeTransport, "node-transport", "connection"},
    {ProblemKind::kClockSkew, "clock-skew", "clock"},
    {ProblemKind::kNodePortClosed, "port-closed", "ports"},
    {ProblemKind::kManagerPort, "manager-port", "ports"},
    {ProblemKind::kPathBlocked, "path-blocked", "ports"},
    {ProblemKind::kMtu, "mtu", "mtu"},
    {ProblemKind::kPlainTransport, "plain-transport", "transport"},
    {ProblemKind::kRoamingPorts, "roaming-ports", "published-ports"},
    {ProblemKind::kPortsNotClosed, "ports-not-closed", "published-ports"},
    {ProblemKind::kFloatingAddress, "floating-address", "floating-address"},
    {ProblemKind::kStandaloneSites, "standalone-sites", "floating-address"},
    {ProblemKind::kQuorum, "quorum", "quorum"},
    {ProblemKind::kManagersEven, "managers-even", "managers"},
    {ProblemKind::kSingleManager, "single-manager", "managers"},
    {ProblemKind::kManagerLog, "manager-log", "managers"},
    {ProblemKind::kManagerUnreachable, "manager-unreachable", "managers"},
    {ProblemKind::kCaRotation, "ca-rotation", "certificate"},
    {ProblemKind::kCaExpiry, "ca-expiry", "certificate"},
    {ProblemKind::kServiceTasks, "service-tasks", "service"},
    {ProblemKind::kJob, "job", "service"},
    {ProblemKind::kServicePortClosed, "service-port-closed", "service"},
    {ProblemKind::kTaskPaused, "task-paused", "service"},
    {ProblemKind::kNoHealthCheck, "no-health-check", "ingress"},
    {ProblemKind::kUpdatePaused, "update-paused", "update"},
    {ProblemKind::kUpdateStuck, "update-stuck", "update"},
    {ProblemKind::kDeploymentFailed, "deployment-failed", "deployment"},
    {ProblemKind::kDeploymentOverdue, "deployment-overdue", "deployment"},
    {ProblemKind::kProjectHome, "project-home", "deployment"},
    {ProblemKind::kProjectChanged, "project-changed", "deployment"},
    {ProblemKind::kContainer, "container", "containers"},
    {ProblemKind::kContainerPortClosed, "container-port-closed", "containers"},
    {ProblemKind::kImageMissing, "image-missing", "images"},
    {ProblemKind::kImageSingleCopy, "image-single-copy", "images"},
    {ProblemKind::kVolumeUnavailable, "volume-unavailable", "volumes"},
    {ProblemKind::kVolumeUnlistedCopy, "volume-unlisted-copy", "volumes"},
    {ProblemKind::kVolumeTooFewReplicas, "volume-too-few-replicas", "volumes"},
    {ProblemKind::kVolumeReplicaBehind, "volume-replica-behind", "volumes"},
    {ProblemKind::kVolumeSplitGroup, "volume-split-group", "volumes"},
    {ProblemKind::kVolumeDiverged, "volume-diverged", "volumes"},
    {ProblemKind::kVolumeDataLeft, "volume-data-left", "volumes"},
    {ProblemKind::kVolumeOptions, "volume-options", "volumes"},
    {ProblemKind::kVolumeHint, "volume-hint", "volumes"},
    {ProblemKind::kVolumeBackup, "volume-backup", "volumes"},
    {ProblemKind::kVolumeScheduledSnapshot, "volume-scheduled-snapshot", "volumes"},
    {ProblemKind::kVolumeSnapshot, "volume-snapshot", "volumes"},
    {ProblemKind::kVolumeHook, "volume-hook", "volumes"},
    {ProblemKind::kVolumeVerification, "volume-verification", "volumes"},
    {ProblemKind::kVolumeDamage, "volume-damage", "volumes"},
    {ProblemKind::kVolumeFull, "volume-full", "volumes"},
    {ProblemKind::kVolumeSize, "volume-size", "volumes"},
    {ProblemKind::kVolumeStale, "volume-stale", "volumes"},
    {ProblemKind::kRoute, "route", "ingress"},
    {ProblemKind::kRouteCertificate, "route-certificate", "ingress"},
    {ProblemKind::kRouteRejected, "route-rejected", "ingress"},
    {ProblemKind::kProxy, "proxy", "ingress"},
    {ProblemKind::kSwarmBackup, "swarm-backup", "backup"},
    {ProblemKind::kBackupFailed, "backup-failed", "backup"},
    {ProblemKind::kBackupPaused, "backup-paused", "backup"},
    {ProblemKind::kBackupOverdue, "backup-overdue", "backup"},
    {ProblemKind::kBackupCheck, "backup-check", "backup"},
    {ProblemKind::kBackupExpiry, "backup-expiry", "backup"},
    {ProblemKind::kBackupLive, "backup-live", "backup"},
    {ProblemKind::kBackupDataVanished, "backup-data-vanished", "backup"},
    {ProblemKind::kBackupSecondWriter, "backup-second-writer", "backup"},
    {ProblemKind::kBackupDormant, "backup-dormant", "backup"},
    {ProblemKind::kVolumesWithoutBackup, "volumes-without-backup", "backup"},
    {ProblemKind::kRestore, "restore", "backup"},
    {ProblemKind::kRestoreNode, "restore-node", "backup"},
    {ProblemKind::kRestoreNewerData, "restore-newer-data", "backup"},
    {ProblemKind::kBackupDocumentUnreadable, "document-unreadable", "backup"},
    {ProblemKind::kAlertDelivery, "alert-delivery", "alerts"},
    {ProblemKind::kAlertHeartbeat, "alert-heartbeat", "alerts"},
    {ProblemKind::kAlertDocumentUnreadable, "document-unreadable", "alerts"},
    {ProblemKind::kUserPortUnavailable, "user-port-unavailable", "users"},
    {ProblemKind::kUserCertificateExpiring, "user-certificate-expiring", "users"},
    {ProblemKind::kDormantUsers, "dormant-users", "users"},
    {ProblemKind::kUserDocumentUnreadable, "document-unreadable", "users"},
    {ProblemKind::kGitCommit, "git-commit", "git"},
    {ProblemKind::kGitRepository, "git-repository", "git"},
    {ProblemKind::kGitDocumentUnreadable, "document-unreadable", "git"},
    {ProblemKind::kMountDiskFull, "mount-disk-full", "mounts"},
};

constexpr bool has_each_problem_kind_in_order() {
  for (size_t i = 0; i < std::size(kProblemKindRows); ++i)
    if (kProblemKindRows[i].kind != static_cast<ProblemKind>(i)) return false;
  return std::size(kProblemKindRows) == static_cast<size_t>(ProblemKind::kCount);
}
static_assert(has_each_problem_kind_in_order());

}  // namespace

std::string_view check_of(ProblemKind kind) { return kProblemKindRows[static_cast<size_t>(kind)].check; }

OpenProblemKind OpenProblemKind::parse(std::string_view name, std::string_view check) {
  // Releases before 0.9.0 send only the check.
  if (name.empty()) name = check;
  for (const ProblemKindRow& row : kProblemKindRows)
    if (row.name == name && row.check == check) return row.kind;
  OpenProblemKind unknown;
  unknown.unknown_name_ = name;
  unknown.unknown_check_ = check;
  return unknown;
}

std::string OpenProblemKind::name() const {
  return kind_ ? std::string(kProblemKindRows[static_cast<size_t>(*kind_)].name) : unknown_name_;
}

std::string OpenProblemKind::check() const { return kind_ ? std::string(check_of(*kind_)) : unknown_check_; }

bool OpenProblemKind::has_check_of(ProblemKind kind) const { return check() == check_of(kind); }

bool OpenProblemKind::is_host_limitation() const {
  using enum ProblemKind;
  constexpr std::array kLimitations = {kKernel,         kCgroup, kProgramVersion, kApparmor, kSelinux,
                                       kDockerLeftover, kBoot,   kConfigIgnored,  kMetrics,  kDns,
                                       kClock};
  return kind_ && std::ranges::count(kLimitations, *kind_) > 0;
}

}  // namespace panal
