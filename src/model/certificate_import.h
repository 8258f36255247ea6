// The body of POST /panal/ingress/certificates and its response, which the client and the daemon share.
#pragma once
#include <string>
#include <vector>

namespace panal {

constexpr size_t kMaxImportedCertificates = 1000;
constexpr const char* kTooManyImports = "at most 1000 certificates can be imported";

// A certificate that another proxy has served, and its private key. Both are PEM.
struct ImportedCertificate {
  std::string chain, key;
};

struct CertificateImport {
  std::vector<ImportedCertificate> certificates = {};
  bool is_dry_run = false;
};

struct CertificateImportResult {
  std::vector<std::string> names = {};  // the DNS names of the usable certificates, sorted
};

template <class A>
void fields(A& a, ImportedCertificate& c) {
  a("Chain", c.chain);
  a("Key", c.key);
}
template <class A>
void fields(A& a, CertificateImport& i) {
  a("Certificates", i.certificates);
  a.opt("DryRun", i.is_dry_run);
}
template <class A>
void fields(A& a, CertificateImportResult& r) {
  a("Names", r.names);
}

}  // namespace panal
