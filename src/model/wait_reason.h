// Why a task or an update waits. The names are stored, and sent between nodes.
#pragma once
#include <array>
#include <string>

#include "model/enum_names.h"

namespace panal {

enum class WaitReason {
  kNone,
  kNoNode,        // No node passes the scheduler's filters, which include the ports in host mode.
  kPreviousTask,  // An earlier task of a singleton service has not stopped.
  kVolume,        // A cluster volume is not ready, or the node that has a `local` volume is not.
  kDevice,        // Another task holds a device, on the task's node or on one that could otherwise run it.
  kAddress,       // A network has no free address.
  kNetwork,       // A network does not exist.
  kImage,         // The node of an update's next task has failed to get the image.
  kOther,         // A reason of a later release.
};

inline constexpr std::array<std::string_view, 9> kWaitReasonNames = {
    "none", "no-node", "previous-task", "volume", "device", "address", "network", "image", "other"};
inline std::string_view name_of(WaitReason reason) { return kWaitReasonNames[static_cast<size_t>(reason)]; }
inline bool from_name(std::string_view name, WaitReason& reason) {
  if (!find_enum(kWaitReasonNames, name, reason)) reason = WaitReason::kOther;
  return true;
}

// A reason with the text that users see. The default value means that nothing waits.
struct Wait {
  WaitReason reason = WaitReason::kNone;
  std::string message = {};

  explicit operator bool() const { return reason != WaitReason::kNone; }
  bool operator==(const Wait&) const = default;
};

}  // namespace panal
