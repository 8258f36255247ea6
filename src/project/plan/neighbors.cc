#include "project/plan/neighbors.h"

#include <fmt/core.h>

#include <algorithm>

#include "compose/absent_resource.h"
#include "project/model/requests.h"

namespace panal::project {

static Error make_conflict(const std::string& service, const std::string& need, const Container& other) {
  return {Code::kConflict,
          fmt::format("service {} {}, which the container {} uses", service, need, other.name),
          &compose::kAbsentResource};
}

Result<std::vector<Error>> find_port_conflicts(const Engine& engine, const std::vector<PortClaim>& claims,
                                               const std::function<bool(const Container&)>& is_own) {
  std::vector<std::string> ports;
  for (const PortClaim& claim : claims)
    if (parse_int(claim.port).value_or(0) > 0) ports.push_back(claim.port + "/" + claim.protocol);
  TRY(const auto others, ports.empty() ? std::vector<Container>() : engine.find("publish", ports));
  const auto is_any = [](const std::string& address) { return address.empty() || address == "0.0.0.0"; };
  std::vector<Error> conflicts;
  for (const Container& other : others) {
    if (is_own(other) || !other.label("com.docker.swarm.task.id").empty()) continue;
    for (const PortClaim& claim : claims)
      for (const auto& [inner, bindings] : object_at(other.inspected, {"NetworkSettings", "Ports"}))
        for (const Json& binding : array_at(bindings, {})) {
          const std::string address = string_at(binding, {"HostIp"});
          const bool overlaps = is_any(claim.address) || is_any(address) || address == claim.address;
          if (overlaps && inner.ends_with(claim.protocol) && string_at(binding, {"HostPort"}) == claim.port)
            conflicts.push_back(make_conflict(claim.service, "publishes port " + claim.port, other));
        }
  }
  return conflicts;
}

// The host's namespace outlasts every container.
bool has_lost_namespace(const Container& container, const Container& owner) {
  return std::ranges::any_of(kNamespaceKinds, [&](const NamespaceKind& kind) {
    return find_namespace_owner(container.inspected, kind) == owner.id && container.is_running() &&
           string_at(owner.inspected, {"HostConfig", kind.key}) != "host" &&
           (!owner.is_running() || owner.started > container.started);
  });
}

// A guest may have guests of its own. One that is found together with its owner was created after it.
Result<> plan_guests(const Engine& engine, std::map<std::string, std::string> owners,
                     const std::function<bool(const Container&)>& is_exempt, Plan& plan) {
  for (std::set<std::string> seen; !owners.empty();) {
    std::vector<std::string> ids;
    ids.reserve(owners.size());
    for (const auto& [id, name] : owners) ids.push_back(id);
    TRY(std::vector<Container> found, engine.find("panal.joins", ids));
    std::ranges::stable_sort(found, {}, &Container::created);
    std::map<std::string, std::string> next;
    for (const Container& guest : found)
      for (const NamespaceKind& kind : kNamespaceKinds) {
        const auto owner = owners.find(find_namespace_owner(guest.inspected, kind));
        if (owner == owners.end() || is_exempt(guest) || !seen.insert(guest.id).second) continue;
        if (owner->second.empty())
          plan.consequences.push_back({ConsequenceKind::kLosesNetwork, guest.name,
                                       fmt::format("The container {} loses its {}, because the container "
                                                   "that it shares that with is stopped or removed.",
                                                   guest.name, kind.name)});
        else
          plan.guests.push_back({guest.id, guest.name, owner->second});
        next[guest.id] = owner->second.empty() ? "" : guest.name;
      }
    owners = std::move(next);
  }
  return {};
}

namespace {

class NeighborPlanner {
 public:
  NeighborPlanner(const PlanInput& input, Plan& plan)
      : input_(input), engine_(input.machine.engine), plan_(plan) {}

  Result<> run() {
    std::vector<PortClaim> claims;
    for (const ResolvedService& service : input_.goal.release.services) {
      const ServiceStep& step = plan_.services.at(service.name);
      if (!step.change) continue;
      TRYV(check_names(service, step));
      add_claims(service.name, parse_request(service.request), claims);
    }
    TRY(const auto conflicts,
        find_port_conflicts(engine_, claims, std::bind_front(&NeighborPlanner::is_own, this)));
    plan_.obstacles.insert(plan_.obstacles.end(), conflicts.begin(), conflicts.end());
    TRYV(check_host_ports(claims));
    TRYV(plan_guests(
        engine_, list_interrupted(),
        [this](const Container& guest) { return !guest.is_active() || is_own(guest); }, plan_));
    return add_waiting_guests();
  }

 private:
  bool is_own(const Container& container) const {
    return container.project == input_.store.project() && !container.is_one_off &&
           (plan_.services.contains(container.service) ||
            std::ranges::count(input_.goal.obsolete, container.service) > 0);
  }

  // `container` is a request, or an inspected container.
  static void add_claims(const std::string& service, const Json& container, std::vector<PortClaim>& claims) {
    for (const auto& [inner, bindings] : object_at(container, {"HostConfig", "PortBindings"}))
      for (const Json& binding : array_at(bindings, {}))
        claims.push_back({service, string_at(binding, {"HostPort"}), split(inner, '/').back(),
                          string_at(binding, {"HostIp"})});
  }

  // The plan may free a port of the project itself. With swarm services or the host's network, that may be
  // any.
  Result<> check_host_ports(const std::vector<PortClaim>& claims) {
    if (input_.home.previous && !input_.home.previous->swarm_services.empty()) return {};
    std::vector<PortClaim> own;
    for (const auto& [service, containers] : input_.home.containers)
      for (const Container& container : containers) {
        if (!container.is_active()) continue;
        if (string_at(container.inspected, {"HostConfig", "NetworkMode"}) == "host") return {};
        add_claims(service, container.inspected, own);
      }
    for (const PortClaim& claim : claims) {
      const auto port = static_cast<uint16_t>(parse_int(claim.port).value_or(0));
      if (port == 0 || claim.protocol == "sctp" || std::ranges::count(own, claim.port, &PortClaim::port) > 0)
        continue;
      if (!engine_.is_port_bound(claim.address, port, claim.protocol == "udp")) continue;
      TRY(const auto publishers, engine_.find("publish", {claim.port + "/" + claim.protocol}));
      if (publishers.empty())
        plan_.obstacles.push_back(
            {Code::kConflict,
             fmt::format("service {} publishes port {}, which a process of the node uses", claim.service,
                         claim.port),
             &compose::kAbsentResource});
    }
    return {};
  }

  Result<> check_names(const ResolvedService& service, const ServiceStep& step) {
    std::vector<int> numbers = step.create;
    for (const Container* container : step.recreate) numbers.push_back(container->number);
    for (const int number : numbers) {
      const std::string name = name_container(service, number);
      TRY(Json found, engine_.inspect(Resource::kContainer, name));
      if (const Container other = Container::decode(std::move(found)); other.name == name && !is_own(other))
        plan_.obstacles.push_back(make_conflict(service.name, "has the name " + name, other));
    }
    return {};
  }

  // Returns the names under which the interrupted containers run again, by ID, or empty ones.
  std::map<std::string, std::string> list_interrupted() const {
    std::map<std::string, std::string> names;
    for (const ResolvedService& service : input_.goal.release.services) {
      const ServiceStep& step = plan_.services.at(service.name);
      for (const Container* container : step.recreate)
        names[container->id] = name_container(service, container->number);
      for (const Container* container : step.remove) names[container->id];
      for (const Container* container : step.keep)
        if (step.stops || (step.change && !container->is_running())) names[container->id] = container->name;
      if (std::ranges::count(input_.goal.stopped, service.name) == 0) continue;
      for (const auto* containers : {&step.recreate, &step.keep})
        for (const Container* container : *containers) names[container->id].clear();
    }
    for (const std::string& service : input_.goal.obsolete)
      if (input_.home.containers.contains(service))
        for (const Container& container : input_.home.containers.at(service)) names[container.id];
    return names;
  }

  // An earlier deployment has left them without an owner that runs.
  Result<> add_waiting_guests() {
    for (const Guest& waiting : plan_.ledger.guests) {
      TRY(Json found_guest, engine_.inspect(Resource::kContainer, waiting.id));
      TRY(Json found_owner, engine_.inspect(Resource::kContainer, waiting.owner));
      const Container guest = Container::decode(std::move(found_guest)),
                      owner = Container::decode(std::move(found_owner));
      const bool has_joined = std::ranges::any_of(kNamespaceKinds, [&](const NamespaceKind& kind) {
        return !owner.id.empty() && find_namespace_owner(guest.inspected, kind) == owner.id;
      });
      const bool is_intact = has_joined && !has_lost_namespace(guest, owner);
      if (guest.is_running() && !is_intact && std::ranges::count(plan_.guests, waiting.id, &Guest::id) == 0)
        plan_.guests.push_back(waiting);
    }
    return {};
  }

  const PlanInput& input_;
  const Engine& engine_;
  Plan& plan_;
};

}  // namespace

Result<> plan_neighbors(const PlanInput& input, Plan& plan) { return NeighborPlanner(input, plan).run(); }

}  // namespace panal::project
