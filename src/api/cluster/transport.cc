#include "api/cluster/transport.h"

#include <fmt/format.h>

#include "base/text.h"
#include "node/swarm_node.h"
#include "swarm/transport_switch.h"

namespace panal {

// A switch has up to three phases.
static constexpr int kPhasesPerSwitch = 3;

// The part of a swarm's Spec that read_transport() decodes. fields() maps the JSON key "Transport" to `name`
// for from_json().
struct TransportSection {
  std::string name;
};
template <class A>
void fields(A& a, TransportSection& section) {
  a("Transport", section.name);
}

Result<std::optional<TransportKind>> read_transport(const Json& spec) {
  if (!spec.is_object()) return std::nullopt;
  TRY(const auto section, from_json<TransportSection>(spec));
  if (section.name.empty()) return std::nullopt;
  if (TransportKind kind{}; from_name(lower(section.name), kind)) return kind;
  return fail(Code::kInvalid, "invalid transport \"" + section.name + "\": it must be plain or wireguard");
}

Result<TransportKind> initial_transport(const ApiDeps& deps, const Json& spec, bool force_new_cluster) {
  TRY(const auto requested, read_transport(spec));
  if (force_new_cluster && requested && *requested != deps.swarm->transport_settings().target())
    return fail(Code::kInvalid,
                "--force-new-cluster keeps the swarm's transport: change it afterwards with panal swarm "
                "update --transport");
  return requested.value_or(deps.swarm->default_transport());
}

// Returns the timeout error, which names a node that has not completed the current phase, if there is one.
static std::unexpected<Error> still_switching(const Store& store) {
  const Node* pending = find_pending_node(store);
  return fail(
      Code::kTimeout,
      fmt::format("the switch of the transport is still waiting for {} and continues in the background: "
                  "repeat this command to wait for it again",
                  pending ? pending->description.hostname : "the leader"));
}

Task<Result<>> wait_for_transport(ApiDeps& deps, ManagerPtr manager, TransportKind target) {
  const Store& store = manager->store();
  const MonoTime deadline = deps.loop.now() + kPhasesPerSwitch * transport_phase_timeout(store);
  while (store.cluster.transport.is_switching()) {
    if (deps.swarm->manager() != manager)
      co_return fail(Code::kUnavailable,
                     "this node has stopped being a manager: repeat this command on another one");
    if (deps.loop.now() >= deadline) co_return still_switching(store);
    (void)co_await manager->changed().wait(deps.loop, 1s);
  }

  const TransportSettings& settings = store.cluster.transport;
  if (settings.target() == target) co_return Result<>{};
  co_return fail(
      Code::kConflict,
      fmt::format("cannot switch to the {} transport: {}", name_of(target),
                  settings.failure.empty() ? "another request has reversed the switch" : settings.failure));
}

}  // namespace panal
