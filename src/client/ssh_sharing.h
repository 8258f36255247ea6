// Lets all connections of this process to one SSH server share a login, through OpenSSH's multiplexing.
// Unlike HTTP keep-alive, that also covers concurrent requests and hijacked connections.
#pragma once
#include <string>
#include <vector>

namespace panal::client {

// Returns the options to insert before `arguments`, which are those of ssh. There are none if the user has
// configured a ControlPath, if ssh is not OpenSSH, or if no private directory is available.
std::vector<std::string> ssh_sharing_options(const std::vector<std::string>& arguments);

}  // namespace panal::client
