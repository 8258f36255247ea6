// Loads the CAs and the client certificate for one HTTP exchange. They must be read before the sandbox is
// entered.
#pragma once
#include <string>

#include "base/result.h"
#include "image/fetch_job.h"

namespace panal {

// All strings are PEM.
struct Certificates {
  std::string server_cas;
  std::string proxy_cas;
  std::string client_certificate;
  std::string client_key;
  bool lacks_system_cas = false;
};

Result<Certificates> load_certificates(const FetchJob& job);

}  // namespace panal
