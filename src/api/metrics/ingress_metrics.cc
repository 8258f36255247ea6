#include "api/metrics/ingress_metrics.h"

#include "agent/http_ingress/node_ingress.h"

namespace panal {

void write_route_metrics(Exposition& out, const std::vector<RouteMetrics>& routes) {
  if (routes.empty()) return;
  const auto labels_of = [](const RouteMetrics& route) {
    return MetricLabels{{"route", route.route}, {"service", route.source_name}, {"label", route.label}};
  };

  out.metric("panal_ingress_requests_total", MetricType::kCounter,
             "Number of requests for the route on this node.");
  for (const RouteMetrics& route : routes)
    out.sample(static_cast<double>(route.counts.requests), labels_of(route));

  out.metric("panal_ingress_errors_total", MetricType::kCounter,
             "Number of responses with an error status for the route on this node.");
  for (const RouteMetrics& route : routes) {
    out.sample(static_cast<double>(route.counts.client_errors), labels_of(route), {{"code", "4xx"}});
    out.sample(static_cast<double>(route.counts.server_errors), labels_of(route), {{"code", "5xx"}});
  }

  out.metric("panal_ingress_response_time_seconds", MetricType::kGauge,
             "Average time until a task has sent its response headers, over the last 1,024 requests.");
  for (const RouteMetrics& route : routes)
    out.sample(static_cast<double>(route.response_time_ms) / 1000, labels_of(route));

  out.metric("panal_ingress_servers", MetricType::kGauge,
             "Number of tasks or containers to which this node sends the route's requests.");
  for (const RouteMetrics& route : routes)
    out.sample(static_cast<double>(route.server_count), labels_of(route));
}

void write_certificate_metrics(Exposition& out, const std::map<std::string, const HostCertificate*>& hosts) {
  if (hosts.empty()) return;
  out.metric("panal_ingress_certificate_expiry_timestamp_seconds", MetricType::kGauge,
             "Unix time at which the certificate that is served for the host expires.");
  for (const auto& [name, host] : hosts)
    if (const IssuedCertificate& served = served_certificate(*host); host->is_routed && !served.empty())
      out.sample(to_timestamp(served.not_after), {{"host", name}, {"source", name_of(served_source(*host))}});
}

}  // namespace panal
