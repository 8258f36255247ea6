#include "doctor/share_check.h"

#include <fmt/core.h>

#include "base/shell_words.h"
#include "base/text.h"

namespace panal {

Problem unresponsive_share_problem(const UnresponsiveShare& share) {
  if (share.mount_point.empty())
    return {.kind = ProblemKind::kShareUnresponsive,
            .message = fmt::format("The server {} does not respond, so its volumes cannot be mounted.",
                                   share.source),
            .fix = "Start the server, or restore the connection to it. This lists the volumes.",
            .commands = {"panal volume ls"},
            .object = share.source};
  // Detaching it is not offered as a command: a container would then start on the empty mount point.
  return {.kind = ProblemKind::kShareUnresponsive,
          .message = fmt::format(
              "The share {} at {} does not respond. Containers that use it hang, and cannot be started or "
              "backed up.",
              share.source, share.mount_point),
          .fix = "Start its server, or restore the connection to it. This shows how it is mounted.",
          .commands = {"grep -F " + shell_quote(share.mount_point) + " /proc/mounts"},
          .object = share.mount_point};
}

}  // namespace panal
