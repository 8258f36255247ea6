// Why a task has failed or a node is down. The names are stored, and sent between nodes.
#pragma once
#include <array>

#include "model/enum_names.h"

namespace panal {

// Apart from kStopped, only a task in the state kFailed has a cause.
enum class FailureCause {
  kNone,  // For a failed task, the process has exited by itself; see TaskStatus::exit_code.
  kStartFailed,
  kOutOfMemory,
  kUnhealthy,
  kRestarted,  // A person has restarted the container.
  kOther,      // The node has lost the container, or the cause is of a later release.
  kStopped,  // A shutdown or a power cut has ended it, or it has exited with code 0 when a person stopped it.
};

inline constexpr std::array<std::string_view, 7> kFailureCauseNames = {
    "none", "start-failed", "out-of-memory", "unhealthy", "restarted", "other", "stopped"};
inline std::string_view name_of(FailureCause cause) { return kFailureCauseNames[static_cast<size_t>(cause)]; }
inline bool from_name(std::string_view name, FailureCause& cause) {
  if (!find_enum(kFailureCauseNames, name, cause)) cause = FailureCause::kOther;
  return true;
}

// Only a node in the state kDown has a cause, and only if it is not expected to return.
enum class DownCause {
  kNone,
  kLeftSwarm,      // It has announced its departure.
  kFormerManager,  // It was a manager before the swarm was restored from a backup.
  kOther,          // A cause of a later release.
};

inline constexpr std::array<std::string_view, 4> kDownCauseNames = {"none", "left-swarm", "former-manager",
                                                                    "other"};
inline std::string_view name_of(DownCause cause) { return kDownCauseNames[static_cast<size_t>(cause)]; }
inline bool from_name(std::string_view name, DownCause& cause) {
  if (!find_enum(kDownCauseNames, name, cause)) cause = DownCause::kOther;
  return true;
}

}  // namespace panal
