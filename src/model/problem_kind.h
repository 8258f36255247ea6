// The kinds of problems and hints. Each has a name, such as "disk-full", and belongs to a check, such as
// "disk". Both names are part of the API; problem_kind.cc has their table.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace panal {

enum class ProblemKind {
  // The client
  kPermission,
  kDaemon,
  // A host
  kKernel,
  kCgroup,
  kConntrack,
  kPrograms,
  kProgramVersion,
  kApparmor,
  kSelinux,
  kDockerLeftover,
  kUpgrade,
  kBoot,
  kConfigInvalid,
  kConfigIgnored,
  kApiOpen,
  kApiCertificate,
  kMetrics,
  kDiskMissing,
  kDiskReadOnly,
  kDiskFileSystem,
  kDiskFull,
  kShareUnresponsive,
  kDns,
  kSubnets,
  kForwarding,
  kFirewall,
  kPublishedPorts,
  kClock,
  // A node's membership
  kAddress,
  kAddressOnBridge,
  kForeignAddress,
  kJoin,
  kJoinPending,
  kLocked,
  kConnection,
  kCertificate,
  // The nodes of a swarm
  kNodeDown,
  kNodeLeft,
  kNodeReplaced,
  kNodeUnreachable,
  kNodeTransport,
  kClockSkew,
  kNodePortClosed,
  kManagerPort,
  kPathBlocked,
  kMtu,
  kPlainTransport,
  kRoamingPorts,
  kPortsNotClosed,
  kFloatingAddress,
  kStandaloneSites,
  // The managers
  kQuorum,
  kManagersEven,
  kSingleManager,
  kManagerLog,
  kManagerUnreachable,
  kCaRotation,
  kCaExpiry,
  // Workloads
  kServiceTasks,
  kJob,
  kServicePortClosed,
  kTaskPaused,
  kNoHealthCheck,
  kUpdatePaused,
  kUpdateStuck,
  kDeploymentFailed,
  kDeploymentOverdue,
  kProjectHome,
  kProjectChanged,
  kContainer,
  kContainerPortClosed,
  kImageMissing,
  kImageSingleCopy,
  // Volumes
  kVolumeUnavailable,
  kVolumeUnlistedCopy,
  kVolumeTooFewReplicas,
  kVolumeReplicaBehind,
  kVolumeSplitGroup,
  kVolumeDiverged,
  kVolumeDataLeft,
  kVolumeOptions,
  kVolumeHint,
  // What the primary of a volume reports; see VolumeProblem
  kVolumeBackup,
  kVolumeScheduledSnapshot,
  kVolumeSnapshot,
  kVolumeHook,
  kVolumeVerification,
  kVolumeDamage,
  kVolumeFull,
  kVolumeSize,
  kVolumeStale,
  // The HTTP ingress
  kRoute,
  kRouteCertificate,
  kRouteRejected,
  kProxy,
  // Backups
  kSwarmBackup,
  kBackupFailed,
  kBackupPaused,
  kBackupOverdue,
  kBackupCheck,
  kBackupExpiry,
  kBackupLive,
  kBackupDataVanished,
  kBackupSecondWriter,
  kBackupDormant,
  kVolumesWithoutBackup,
  kRestore,
  kRestoreNode,
  kRestoreNewerData,
  kBackupDocumentUnreadable,
  // Alerts
  kAlertDelivery,
  kAlertHeartbeat,
  kAlertDocumentUnreadable,
  // Users
  kUserPortUnavailable,
  kUserCertificateExpiring,
  kDormantUsers,
  kUserDocumentUnreadable,
  // Git
  kGitCommit,
  kGitRepository,
  kGitDocumentUnreadable,
  // The mounts of containers
  kMountDiskFull,

  kCount,  // not a kind
};

// Returns the name of the kind's check.
std::string_view check_of(ProblemKind kind);

// Holds a ProblemKind, or the names of a kind that this release does not know, which are encoded unchanged.
// Unlike an OpenEnum, it needs both names, because a few kinds share a name and differ in their check.
class OpenProblemKind {
 public:
  // An unset value, whose names are empty.
  OpenProblemKind() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): every enumerator is a valid OpenProblemKind
  OpenProblemKind(ProblemKind kind) : kind_(kind) {}

  static OpenProblemKind parse(std::string_view name, std::string_view check);

  std::string name() const;
  std::string check() const;
  // Also recognizes the unknown kinds of that check.
  bool has_check_of(ProblemKind kind) const;
  // Problems of these kinds often last for months, on a host whose workloads run.
  bool is_host_limitation() const;

  bool operator==(ProblemKind kind) const { return kind_ == kind; }
  bool operator==(const OpenProblemKind&) const = default;

 private:
  std::optional<ProblemKind> kind_;
  std::string unknown_name_, unknown_check_;
};

}  // namespace panal
