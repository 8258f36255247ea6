// What restic cannot do for a backup target: resolve a name of the LAN, and reserve space. restic writes a
// lock and a new index before it deletes anything, so a full target needs a file that can make room for them.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

// Returns lines for /etc/hosts if the repository's server has a name such as "nas" or "nas.local". The
// sandbox hides the services that resolve those.
std::string resolve_lan_server(const std::string& repository_url);

Result<> create_directory_reserve(const std::string& target_dir);
Result<> remove_directory_reserve(const std::string& target_dir);

// Returns bytes that a file system cannot compress.
std::string make_reserve_content();

struct SftpReserve {
  std::vector<std::string> args;  // They name the server.
  std::string quoted_path;        // for a batch file
};
SftpReserve locate_sftp_reserve(const std::string& index_url);

}  // namespace panal
