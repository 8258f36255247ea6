// Gives a container with the label panal.api=read a socket that can only read, in place of the daemon's own.
#pragma once
#include <functional>

#include "base/task.h"
#include "io/host_files.h"
#include "model/container.h"

namespace panal {

class Shares;

struct ReadApi {
  std::function<Result<std::string>()> open_socket;  // returns the path to mount
  std::vector<std::string> full_sockets;             // the paths of the sockets with full access
};

// Replaces the mounts of a socket with full access, and adds /var/run/docker.sock. Fails if the container
// mounts a directory that has such a socket.
Task<Result<>> mount_read_api(const ReadApi& api, Shares& shares, Container& container);

}  // namespace panal
