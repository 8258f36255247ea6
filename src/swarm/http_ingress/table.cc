#include "swarm/http_ingress/table.h"

#include <algorithm>

#include "base/text.h"
#include "model/certificates_json.h"
#include "model/ingress_settings_json.h"

namespace panal {

template <class A>
void fields(A& a, RouteNetwork& network) {
  a("ID", network.id);
  a("Name", network.name);
}
template <class A>
void fields(A& a, RouteSource& source) {
  a("ID", source.id);
  a("Name", source.name);
  a("Rank", source.rank);
  a("Labels", source.labels);
  a.opt("Networks", source.networks);
  a.opt("Secrets", source.secrets);
  a.opt("Aliases", source.aliases);
  a.opt("HostNetwork", source.uses_host_network);
  a.opt("Stopped", source.is_stopped);
}
template <class A>
void fields(A& a, HostTask& task) {
  a("ID", task.id);
  a("ServiceID", task.service_id);
  a("NodeID", task.node_id);
  a("NodeAddress", task.node_address);
  a.opt("ExposedPort", task.exposed_port);
}

static constexpr std::string_view kSettingsRow = "settings";
static constexpr std::string_view kServiceRowPrefix = "service/";
static constexpr std::string_view kCertificateRowPrefix = "certificate/";
static constexpr std::string_view kHostTaskRowPrefix = "host-task/";

// The row has either Traefik's options or the switch, because the options imply it.
HttpIngressRow http_ingress_row(const IngressSettings& settings) {
  IngressSettings sent = settings;
  if (!sent.traefik_labels) sent.traefik_options.clear();
  sent.traefik_labels &= sent.traefik_options.empty();
  return {std::string(kSettingsRow), encode_json(sent)};
}

HttpIngressRow http_ingress_row(RouteSource source) {
  for (auto& [name, data] : source.secrets) data = to_utf8(data);  // JSON cannot hold other bytes.
  return {std::string(kServiceRowPrefix) + source.id, encode_json(source)};
}

HttpIngressRow http_ingress_row(const ServedCertificate& certificate) {
  return {std::string(kCertificateRowPrefix) + certificate.host, encode_json(certificate)};
}

HttpIngressRow http_ingress_row(const HostTask& task) {
  return {std::string(kHostTaskRowPrefix) + task.id, encode_json(task)};
}

// Inserts or replaces the element with this ID, or removes it if `json` is empty. `list` is sorted by
// `id_member`.
template <class T>
static Result<> apply_sorted_row(std::vector<T>& list, std::string T::* id_member, const std::string& id,
                                 const std::string& json) {
  const auto position = std::ranges::lower_bound(list, id, {}, id_member);
  const bool exists = position != list.end() && (*position).*id_member == id;
  if (json.empty()) {
    if (exists) list.erase(position);
    return {};
  }
  TRY(T value, decode_json<T>(json));
  if (exists)
    *position = std::move(value);
  else
    list.insert(position, std::move(value));
  return {};
}

Result<> apply_http_ingress_row(HttpIngressTable& table, const HttpIngressRow& row) {
  if (row.key.starts_with(kServiceRowPrefix))
    return apply_sorted_row(table.sources, &RouteSource::id, row.key.substr(kServiceRowPrefix.size()),
                            row.json);
  if (row.key.starts_with(kCertificateRowPrefix))
    return apply_sorted_row(table.certificates, &ServedCertificate::host,
                            row.key.substr(kCertificateRowPrefix.size()), row.json);
  if (row.key.starts_with(kHostTaskRowPrefix))
    return apply_sorted_row(table.host_tasks, &HostTask::id, row.key.substr(kHostTaskRowPrefix.size()),
                            row.json);
  if (row.key == kSettingsRow) {
    TRY(table.settings, decode_json<IngressSettings>(row.json.empty() ? "{}" : row.json));
    table.settings.traefik_labels |= !table.settings.traefik_options.empty();
  }
  return {};
}

}  // namespace panal
