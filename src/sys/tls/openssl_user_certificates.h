// Implements UserCertificates with OpenSSL.
#pragma once
#include <memory>

#include "io/user_certificates.h"

namespace panal {

std::unique_ptr<UserCertificates> make_openssl_user_certificates();

}  // namespace panal
