#include "recovery/backups/own_registry.h"

#include <algorithm>

#include "base/text.h"
#include "image/reference.h"

namespace panal {

bool is_in_own_registry(const Store* store, const std::string& reference) {
  const auto ref = parse_reference(reference);
  if (!ref) return false;
  const std::string host = lower(ref->domain.substr(0, ref->domain.find(':')));
  if (host == "localhost" || host.starts_with("127.") || ref->domain.starts_with("[::1]")) return true;
  if (!store || host == "docker.io") return false;
  const auto is_node = [&host](const auto& entry) {
    return entry.second.address == host ||
           (host + ".").starts_with(lower(entry.second.description.hostname) + ".");
  };
  const auto is_route = [&host](const auto& label) {
    return (label.first.starts_with("panal.ingress") || label.first.starts_with("traefik.")) &&
           lower(label.second).contains(host);
  };
  return std::ranges::any_of(store->nodes, is_node) ||
         std::ranges::any_of(store->services, [&](const auto& entry) {
           return std::ranges::any_of(entry.second.spec.labels, is_route);
         });
}

}  // namespace panal
