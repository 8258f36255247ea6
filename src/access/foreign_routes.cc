#include "access/foreign_routes.h"

#include <algorithm>

#include "access/earlier_specs.h"
#include "swarm/http_ingress/routes.h"

namespace panal::access {

Labels select_route_labels(Labels labels) {
  std::erase_if(labels, [](const auto& label) {
    return !is_http_route_label(label.first) && !is_traefik_label(label.first);
  });
  return labels;
}

ForeignRoutes::ForeignRoutes(const Rights& rights) {
  const Store& store = rights.store();
  for (const auto& [id, service] : store.services)
    if (!rights.sees(service)) labels.insert(select_route_labels(service.spec.labels));
  for (Labels& container : rights.standalone_labels())
    labels.insert(select_route_labels(std::move(container)));
  const auto has_other_routes = [&](const std::string&, const Labels& all, const TaskSpec&) {
    return !rights.owns(stack_of(all)) && !labels.contains(select_route_labels(all));
  };
  for (const EarlierSpec& earlier : find_earlier_specs(store, has_other_routes))
    earlier_labels.insert(select_route_labels(earlier.spec.labels));

  const IngressSettings& settings = store.cluster.ingress;
  claims = imported_claims(settings);
  for (const Labels& source : labels)
    std::ranges::move(claims_of(source, settings), std::back_inserter(claims));
  for (const Labels& source : earlier_labels)
    std::ranges::move(claims_of(source, settings), std::back_inserter(earlier_claims));
  labels.insert(select_route_labels(settings.traefik_options));
}

}  // namespace panal::access
