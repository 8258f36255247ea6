#include "node/http_ingress/dns_credential_store.h"

#include "base/log.h"
#include "ca/hosts/user_requests.h"

namespace panal {

static const DnsCredentials& stored_dns_credentials(const CertificateStore& store) {
  static const DnsCredentials kNone;
  return store.issuer() ? store.issuer()->account.dns_credentials : kNone;
}

Task<DnsCredentials> DnsCredentialStore::get() {
  // Without a leader, the credentials that this manager knows are the best ones.
  if (const ManagerPtr manager = deps_.swarm.manager()) (void)co_await manager->catch_up();
  const DnsCredentials& shared = stored_dns_credentials(deps_.shared);
  co_return shared.empty() ? stored_dns_credentials(deps_.local) : shared;
}

bool DnsCredentialStore::is_unavailable() const {
  return !deps_.swarm.manager() && !deps_.swarm.is_locked() && stored_dns_credentials(deps_.local).empty();
}

// A swarm's only node keeps a copy, so that its containers still get certificates after it leaves.
bool DnsCredentialStore::keeps_local_copy() const {
  const ManagerPtr manager = deps_.swarm.manager();
  if (!manager) return !deps_.swarm.is_member();
  return manager->store().nodes.size() == 1 && manager->store().cluster.unlock_key.empty();
}

Task<Result<>> DnsCredentialStore::write(CertificateStore& store, DnsCredentials credentials) {
  const auto build = [&] {
    return dns_credential_changes(store, credentials, deps_.crypto, deps_.loop.wall_now());
  };
  co_return co_await commit_with_retry(store, build);
}

Task<Result<>> DnsCredentialStore::set(DnsCredentials credentials) {
  if (deps_.swarm.is_member()) CO_TRYV(co_await write(deps_.shared, credentials));
  if (!keeps_local_copy()) credentials = {};
  co_return co_await write(deps_.local, std::move(credentials));
}

void DnsCredentialStore::on_applied() {
  const DnsCredentials& local = stored_dns_credentials(deps_.local);
  if (!local.empty() && scope_.size() == 0 && !keeps_local_copy() &&
      local == stored_dns_credentials(deps_.shared))
    scope_.spawn(remove_local_copy());
}

Task<void> DnsCredentialStore::remove_local_copy() {
  co_await deps_.loop.yield();  // The manager is in the middle of applying a command.
  if (const auto removed = co_await write(deps_.local, {}); !removed)
    log::warn("failed to remove this node's copy of the DNS credentials",
              {{"error", removed.error().message}});
}

}  // namespace panal
