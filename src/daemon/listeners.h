// Opens what the settings say the API listens on: unix sockets, TCP, and sockets that systemd hands over.
#pragma once
#include "daemon/config/options.h"
#include "sys/http/server.h"
#include "sys/process/systemd.h"

namespace panal {

struct ApiListeners {
  std::vector<std::string> socket_files;  // ours to remove at the end
  std::vector<std::string> warnings;      // for `docker info`
};
/// All or none: the server listens once every host could be opened.
Result<ApiListeners> open_api_listeners(const DaemonOptions& options, Systemd& supervisor,
                                        HttpServer& server);

}  // namespace panal
