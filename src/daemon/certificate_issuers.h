// Connects the certificates of the HTTP ingress to the daemon: to OpenSSL, the host's resolvers and the API.
#pragma once
#include <memory>

#include "api/api.h"

namespace panal {

class IngressCertificates;
class WebCrypto;

// Must be created before the swarm resumes, and must live until the process exits.
class CertificateIssuers {
 public:
  explicit CertificateIssuers(Api& api);
  ~CertificateIssuers();

  void stop();

 private:
  const std::unique_ptr<WebCrypto> crypto_;
  const std::unique_ptr<IngressCertificates> certificates_;
};

}  // namespace panal
