#include "ca/server.h"

#include "ca/join_token.h"

namespace panal {

std::string CaServer::join_token(const ClusterSettings& settings, NodeRole role) const {
  const auto fingerprint = crypto_.fingerprint(settings.ca_certificate);
  if (!fingerprint) return {};
  return make_join_token(*fingerprint,
                         role == NodeRole::kManager ? settings.manager_secret : settings.worker_secret);
}

// The settings of a manager that has not caught up have empty secrets, which must not match.
Result<NodeRole> CaServer::authenticate_secret(const ClusterSettings& settings, const std::string& secret) {
  if (!secret.empty() && secret == settings.manager_secret) return NodeRole::kManager;
  if (!secret.empty() && secret == settings.worker_secret) return NodeRole::kWorker;
  return fail(join_token_required_error());
}

Result<std::string> CaServer::authenticate_certificate(const ClusterSettings& settings,
                                                       const std::string& certificate,
                                                       const std::string& csr) const {
  TRY(const auto subject, crypto_.subject(certificate));
  if (subject.cluster != settings.meta.id || !crypto_.find_issuer(certificate, ca_bundle(settings)) ||
      !crypto_.csr_matches_certificate(csr, certificate))
    return fail(Code::kForbidden, "the certificate was not issued by this swarm, or belongs to another node");
  return subject.node_id;
}

Task<Result<std::string>> CaServer::issue(ClusterSettings settings, std::string csr, std::string node_id,
                                          NodeRole role) {
  const std::string role_name(name_of(role));
  // If an external CA is configured for the current root, it signs. Otherwise the root's own key does.
  const auto urls = external_ca_urls(settings.external_cas, settings.ca_certificate, settings);
  if (!urls.empty()) {
    const Crypto::Subject subject{.node_id = node_id, .role = role_name, .cluster = settings.meta.id};
    co_return co_await external_.sign(urls, settings.ca_certificate, csr, subject);
  }

  // The code is kTimeout, because a joining node retries after it, and the user can configure a CA meanwhile.
  if (settings.ca_key.empty())
    co_return fail(Code::kTimeout,
                   "the swarm requires an external CA to issue certificates, but none is configured: set one "
                   "with \"docker swarm update --external-ca\"");
  co_return crypto_.sign(csr, {settings.ca_certificate, settings.ca_key}, node_id, role_name,
                         settings.meta.id, loop_.wall_now(), Duration(settings.cert_expiry_ns));
}

Task<Result<CaConfig>> CaServer::validate_config(CaConfig requested, ClusterSettings settings) {
  CO_TRY(CaConfig config, normalize_ca_config(crypto_, std::move(requested), loop_.wall_now()));
  for (const ExternalRoot& root : required_external_roots(settings, config)) {
    const auto urls = external_ca_urls(config.external, root.certificate, settings);
    if (const auto reachable = co_await external_.check_reachable(urls, root.certificate); !reachable)
      co_return fail(Code::kInvalid,
                     "rpc error: code = InvalidArgument desc = there must be at least one valid, reachable "
                     "external CA corresponding to the " +
                         root.name + " CA certificate: " + reachable.error().message);
  }
  co_return config;
}

Result<> CaServer::apply_config(const Store& store, const CaConfig& config, ClusterSettings& settings) const {
  TRYV(update_ca_settings(crypto_, config, entropy_.swarm_id(), settings));
  if (!settings.next_ca_certificate.empty() &&
      settings.next_ca_certificate != store.cluster.next_ca_certificate)
    settings.rotation_started = loop_.wall_now();
  return {};
}

}  // namespace panal
