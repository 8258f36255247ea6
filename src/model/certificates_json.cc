#include "model/certificates_json.h"

namespace panal {

PANAL_JSON(, HostCertificate)
PANAL_JSON(, CertificateIssuer)

}  // namespace panal
