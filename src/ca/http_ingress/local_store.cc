#include "ca/http_ingress/local_store.h"

#include "base/log.h"
#include "model/certificates_json.h"
#include "store/rules.h"

namespace panal {

// The kinds of the database rows. The settings, the issuer and the wildcards each have one row.
static constexpr const char* kIngressSettingsRow = "ingress-settings";
static constexpr const char* kIngressIssuerRow = "ingress-issuer";
static constexpr const char* kIngressCertificateRow = "ingress-certificate";
static constexpr const char* kSwarmWildcardsRow = "ingress-swarm-wildcards";

template <class T>
static Result<std::vector<T>> load_ingress_rows(Database& database, const std::string& kind) {
  TRY(const auto rows, database.list(kind));
  std::vector<T> objects;
  for (const auto& [id, json] : rows) {
    auto object = decode_json<T>(json);
    if (object)
      objects.push_back(std::move(*object));
    else
      log::warn("ignoring a damaged record", {{"kind", kind}, {"id", id}, {"error", object.error().message}});
  }
  return objects;
}

Result<> LocalCertificateStore::load() {
  TRY(const auto settings, load_ingress_rows<IngressSettings>(database_, kIngressSettingsRow));
  if (!settings.empty()) settings_ = settings.front();
  TRY(const auto issuers, load_ingress_rows<CertificateIssuer>(database_, kIngressIssuerRow));
  if (!issuers.empty()) issuer_ = issuers.front();
  TRY(const auto hosts, load_ingress_rows<HostCertificate>(database_, kIngressCertificateRow));
  for (const HostCertificate& host : hosts) hosts_[host.meta.id] = host;
  TRY(const auto wildcards, load_ingress_rows<std::vector<ServedCertificate>>(database_, kSwarmWildcardsRow));
  if (!wildcards.empty()) swarm_wildcards_ = wildcards.front();
  return {};
}

void LocalCertificateStore::set_requests(std::vector<CertificateRequest> requests) {
  if (requests_ == requests) return;
  requests_ = std::move(requests);
  on_changed();
}

std::vector<CertificateRequest> LocalCertificateStore::requests() const {
  return requests_.value_or(std::vector<CertificateRequest>{});
}

void LocalCertificateStore::adopt_swarm_settings(const IngressSettings& settings) {
  if (!settings.is_configured || settings == settings_) return;
  const auto written = write_settings(settings);
  if (written) return;
  // The swarm's settings apply even on a full disk. The swarm sends them again after a restart.
  log::warn("failed to store the ingress settings", {{"error", written.error().message}});
  settings_ = settings;
  notify();
}

std::vector<ServedCertificate> LocalCertificateStore::served() const {
  std::vector<ServedCertificate> out;
  for (const auto& [name, host] : hosts_)
    if (auto certificate = as_served(host, issuer())) out.push_back(std::move(*certificate));
  return out;
}

void LocalCertificateStore::keep_swarm_wildcards(std::vector<ServedCertificate> certificates) {
  // Only a host that uses ACME has a thumbprint. A key from a secret must stay in memory.
  std::erase_if(certificates, [this](const ServedCertificate& certificate) {
    return !certificate.host.starts_with("*.") || certificate.acme_thumbprint.empty() ||
           !may_keep_swarm_keys();
  });
  if (certificates == swarm_wildcards_ || stopping_) return;
  const auto written = certificates.empty() ? database_.erase(kSwarmWildcardsRow, kCertificateIssuerId)
                                            : database_.put(kSwarmWildcardsRow, kCertificateIssuerId,
                                                            encode_json(certificates));
  if (!written) {
    log::warn("failed to store the swarm's wildcard certificates", {{"error", written.error().message}});
    return;
  }
  database_.purge_old_rows();
  swarm_wildcards_ = std::move(certificates);
}

void LocalCertificateStore::set_proxy_serving(bool is_serving) {
  if (std::exchange(is_proxy_serving_, is_serving) != is_serving) on_changed();
}

ServingProxies LocalCertificateStore::proxies() const {
  if (!is_proxy_serving_) return {};
  return {.addresses = {"127.0.0.1"}, .is_starting = !is_proxy_current()};
}

Task<Result<>> LocalCertificateStore::set_settings(IngressSettings settings) {
  CO_TRYV(write_settings(std::move(settings)));
  co_return co_await database_.wait_synced(database_.begin_sync());
}

void LocalCertificateStore::set_reserved_host(std::optional<RouteSource> source) {
  if (source == reserved_host_) return;
  reserved_host_ = std::move(source);
  on_served_changed();
}

Result<> LocalCertificateStore::write_settings(IngressSettings settings) {
  TRYV(database_.put(kIngressSettingsRow, kCertificateIssuerId, encode_json(settings)));
  settings_ = std::move(settings);
  notify();
  return {};
}

Task<Result<>> LocalCertificateStore::commit(CertificateChanges changes) {
  // A change applies only if it is based on the stored version of its object, which is 0 for a new one.
  const auto has_version = [](const auto* stored, const Meta& meta) {
    return meta.version == (stored ? stored->meta.version : 0);
  };
  if (changes.issuer && !has_version(issuer(), changes.issuer->meta)) co_return out_of_sequence();
  for (const HostCertificate& host : changes.hosts)
    if (!has_version(find_host(host.meta.id), host.meta)) co_return out_of_sequence();

  const auto written = write(std::move(changes));
  // A failed write may still have applied some of the changes.
  notify();
  if (!written) co_return written;
  co_return co_await database_.wait_synced(database_.begin_sync());
}

// Writes the changes to the database and to memory, without waiting for the sync. The issuer comes first, so
// that a crash never leaves a certificate without its CA or an order without its charge against the rate
// limits.
Result<> LocalCertificateStore::write(CertificateChanges changes) {
  if (changes.issuer) {
    ++changes.issuer->meta.version;
    TRYV(database_.put(kIngressIssuerRow, kCertificateIssuerId, encode_json(*changes.issuer)));
    const AcmeAccount& account = changes.issuer->account;
    if (issuer_ && (issuer_->account.dns_credentials != account.dns_credentials ||
                    issuer_->account.binding != account.binding))
      database_.purge_old_rows();
    issuer_ = std::move(changes.issuer);
  }
  for (HostCertificate& host : changes.hosts) {
    const std::string name = host.meta.id;
    ++host.meta.version;
    TRYV(database_.put(kIngressCertificateRow, name, encode_json(host)));
    if (on_host_written) on_host_written(find_host(name), host);
    hosts_[name] = std::move(host);
  }
  for (const std::string& name : changes.removed_hosts) {
    TRYV(database_.erase(kIngressCertificateRow, name));
    hosts_.erase(name);
  }
  return {};
}

void LocalCertificateStore::notify() const {
  on_changed();
  on_served_changed();
}

}  // namespace panal
