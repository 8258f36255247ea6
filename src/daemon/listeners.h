// Opens the API's listeners: Unix sockets, TCP sockets, and sockets passed by systemd.
#pragma once
#include "daemon/config/options.h"
#include "sys/http/server.h"
#include "sys/process/systemd.h"

namespace panal {

struct ApiListeners {
  std::vector<std::string> socket_files;  // to unlink at shutdown
  std::vector<std::string> warnings;      // reported by `docker info`
};
// Opens every configured host. The server starts listening only if all of them succeed.
Result<ApiListeners> open_api_listeners(const DaemonOptions& options, Systemd& supervisor,
                                        HttpServer& server);

}  // namespace panal
