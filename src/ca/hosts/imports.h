// Takes over the certificates of another proxy, so that its visitors see no change. An import is stored until
// it expires, whether or not a route needs it. HostReconciler copies it to the hosts that it covers.
#pragma once
#include "ca/http_ingress/certificate_store.h"
#include "io/loop.h"
#include "io/web_crypto.h"
#include "model/certificate_import.h"

namespace panal {

// With the size limit of an import, this keeps a Raft entry below a megabyte.
constexpr size_t kMaxImportsPerCommit = 25;

// Returns an import for each certificate that is valid now and that a proxy could serve. Of those with the
// same names, it keeps the one that was issued last.
Task<std::vector<HostCertificate>> parse_imports(Loop& loop, WebCrypto& crypto,
                                                 std::vector<ImportedCertificate> certificates);
// Returns the names that the imports cover, sorted and without duplicates.
std::vector<std::string> covered_names(const std::vector<HostCertificate>& imports);
// Fails if the store would have more than kMaxImportedCertificates.
Result<> check_imports_fit(const CertificateStore& store, const std::vector<HostCertificate>& imports);
// Stores each import, unless the store has one with the same names that is as recent. A failure may leave
// some of them stored.
Task<Result<>> store_imports(CertificateStore& store, WebCrypto& crypto, std::vector<HostCertificate> imports,
                             WallTime now);

// Finds the imports of a store by host. It is valid until the store changes.
class ImportIndex {
 public:
  ImportIndex(const CertificateStore& store, WallTime now);
  // Returns null if no unexpired import covers the host. Its exact name takes precedence over a wildcard.
  const IssuedCertificate* find(const std::string& host) const;

 private:
  std::map<std::string_view, const IssuedCertificate*> by_name_;
};

}  // namespace panal
