#include "ca/http_ingress/certificate_store.h"

#include "store/rules.h"

namespace panal {

static constexpr int kMaxCommitAttempts = 5;

const HostCertificate* CertificateStore::find_host(const std::string& name) const {
  const auto it = hosts().find(name);
  return it == hosts().end() ? nullptr : &it->second;
}

Task<Result<>> commit_with_retry(CertificateStore& store, std::function<Result<CertificateChanges>()> build) {
  for (int attempt = 1;; ++attempt) {
    CO_TRY(CertificateChanges changes, build());
    if (changes.empty()) co_return Result<>{};
    auto committed = co_await store.commit(std::move(changes));
    if (committed || !committed.error().is(kOutOfSequence) || attempt == kMaxCommitAttempts)
      co_return committed;
  }
}

}  // namespace panal
