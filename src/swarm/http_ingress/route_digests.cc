#include "swarm/http_ingress/route_digests.h"

#include "swarm/http_ingress/panal_labels.h"

namespace panal {

static constexpr uint32_t kEmptyRouteDigest = 2166136261;

// Continues an FNV-1a hash with the text and a terminator.
static uint32_t extend_digest(uint32_t digest, std::string_view text) {
  constexpr uint32_t kPrime = 16777619;
  for (const char byte : text) digest = (digest ^ static_cast<unsigned char>(byte)) * kPrime;
  return digest * kPrime;
}

std::vector<uint32_t> route_digests(std::span<const RouteSource> sources, std::span<const HttpRoute> routes,
                                    const IngressSettings& settings) {
  uint32_t options_digest = kEmptyRouteDigest;
  for (const auto& [key, value] : settings.traefik_options)
    options_digest = extend_digest(extend_digest(options_digest, key), value);
  struct Source {
    const std::map<std::string, std::string>* labels = nullptr;
    uint32_t traefik_digest = 0;  // A router may depend on any of Traefik's labels.
  };
  std::map<std::string_view, Source> by_id = {{kTraefikSource, {nullptr, options_digest}}};
  for (const RouteSource& source : sources) {
    Source& entry = by_id[source.id] = {&source.labels, options_digest};
    for (const auto& [key, value] : source.labels)
      if (!is_http_route_label(key))
        entry.traefik_digest = extend_digest(extend_digest(entry.traefik_digest, key), value);
  }

  std::vector<uint32_t> digests;
  digests.reserve(routes.size());
  for (const HttpRoute& route : routes) {
    const Source& source = by_id.at(route.source_id);
    const uint32_t content = is_http_route_label(route.label)
                                 ? extend_digest(kEmptyRouteDigest, source.labels->at(route.label))
                                 : source.traefik_digest;
    digests.push_back(extend_digest(extend_digest(content, route.source_id), route.label) + route.entry_port);
  }
  return digests;
}

}  // namespace panal
