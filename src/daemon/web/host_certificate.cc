#include "daemon/web/host_certificate.h"

#include "base/log.h"
#include "model/certificates_json.h"
#include "model/ingress_settings_json.h"
#include "store/rules.h"

namespace panal::web {
namespace {

struct StoredCertificate {
  static constexpr const char* kObjectId = "web-ui-certificate";
  HostCertificate host = {};
  // Its failures apply only to these settings, and to this request of an admin.
  AcmeSettings settings = {};
  WallTime requested = {};
};
template <class A>
void fields(A& a, StoredCertificate& stored) {
  a("Host", stored.host);
  a("ACME", stored.settings);
  time_field(a, "Requested", stored.requested);
}

}  // namespace

const std::map<std::string, HostCertificate>& HostCertificateStore::hosts() const {
  const auto found = objects_.table().find(StoredCertificate::kObjectId);
  const std::string checksum = found == objects_.table().end() ? "" : found->second.checksum;
  if (std::exchange(checksum_, checksum) == checksum) return hosts_;
  hosts_.clear();
  if (const auto stored = objects_.get<StoredCertificate>(); stored && !stored->host.meta.id.empty())
    hosts_[stored->host.meta.id] = stored->host;
  return hosts_;
}

AcmeState HostCertificateStore::state() const {
  const auto reserved = objects_.get<ReservedHost>().value_or(ReservedHost{});
  if (reserved.host.empty()) return {};
  auto stored = objects_.get<StoredCertificate>().value_or(StoredCertificate{});
  if (stored.host.meta.id != reserved.host) return {};
  if (stored.requested != reserved.requested) stored.host.acme.error.clear();
  return stored.host.acme;
}

bool HostCertificateStore::is_active() const {
  return !is_stopped_ && objects_.is_leader() && objects_.table().contains(ReservedHost::kObjectId) &&
         ingress_.current_store().is_active();
}

// The account comes first, so that no order exists without its charge against the rate limits.
Task<Result<>> HostCertificateStore::commit(CertificateChanges changes) {
  if (changes.issuer) CO_TRYV(co_await ingress_.current_store().commit({.issuer = changes.issuer}));
  if (changes.hosts.empty()) co_return Result<>{};
  const HostCertificate& host = changes.hosts.front();
  co_return co_await objects_.edit<StoredCertificate>([&host](StoredCertificate& stored) -> Result<> {
    if (stored.host.meta.id != host.meta.id || stored.host.meta.version != host.meta.version)
      return out_of_sequence();
    stored.host = host;
    ++stored.host.meta.version;
    return {};
  });
}

// Starts again for another name, and ends the backoff after a new request or a change of the ACME settings.
Result<> HostCertificateStore::follow_settings(ObjectEdit& objects) const {
  TRY(ReservedHost reserved, objects.get<ReservedHost>());
  if (reserved.host.empty() || !issuer()) return {};
  reserved.acme_thumbprint = issuer()->account.thumbprint;
  objects.put(reserved);

  StoredCertificate stored = objects.get<StoredCertificate>().value_or(StoredCertificate{});
  const AcmeSettings& current = settings().acme;
  if (stored.host.meta.id == reserved.host && stored.settings == current &&
      stored.requested == reserved.requested)
    return {};
  const AcmeState before = stored.host.meta.id == reserved.host ? stored.host.acme : AcmeState{};
  HostCertificate host{.meta = {.id = reserved.host}, .source = CertificateSource::kAcme};
  host.meta.version = stored.host.meta.version + 1;
  host.acme = {.certificate = before.certificate,
               .directory = before.directory,
               .renew_at = before.renew_at,
               .order = before.order};
  if (host.acme.order && stored.settings.directory != current.directory) host.acme.order->is_over = true;
  objects.put(StoredCertificate{std::move(host), current, reserved.requested});
  return {};
}

Task<void> HostCertificateStore::store_changes() {
  const auto stored = co_await objects_.edit_all([this](ObjectEdit& edit) { return follow_settings(edit); });
  // The next call of reconcile() tries again.
  if (!stored) log::debug("failed to store the web UI's certificate", {{"error", stored.error().message}});
}

void HostCertificateStore::reconcile() {
  if (!is_active() || writing_.size() > 0) return;
  ObjectEdit draft(objects_.table());
  if (!follow_settings(draft)) return;
  if (draft.changes().empty())
    ordering_.wake();
  else
    writing_.spawn(store_changes());
}

void HostCertificateStore::stop() {
  is_stopped_ = true;
  ordering_.stop();
}

}  // namespace panal::web
