// Finds the host's trusted CAs in the same places as Go's crypto/x509, and therefore as Docker.
#pragma once
#include <string>

namespace panal {

// Returns the certificates as PEM, or an empty string if there are none. SSL_CERT_FILE replaces the
// distribution's bundle, and SSL_CERT_DIR, which is a list with colons, its directories.
std::string read_system_cas();

}  // namespace panal
