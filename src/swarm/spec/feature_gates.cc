#include "swarm/spec/feature_gates.h"

#include <algorithm>

#include "base/text.h"
#include "base/version.h"
#include "swarm/spec/policies.h"

namespace panal {

static Release release_of(const std::string& version) {
  Release number{};
  const auto parts = split(version, '.');
  for (size_t i = 0; i < number.size() && i < parts.size(); ++i) number[i] = parse_int(parts[i]).value_or(0);
  return number;
}

bool is_newer(const std::string& version) { return release_of(version) > release_of(kVersion); }

// A build under way has the number of the release before, and knows what it knows itself.
static bool is_older(const Node& n, const Release& since) {
  const std::string& version = n.description.engine_version;
  return !version.empty() && version != kVersion && release_of(version) < since;
}

static std::string new_field(const TaskSpec& t) {
  if (t.container.privileges != Privileges{}) return "Privileges";
  if (t.container.oom_score_adj != 0) return "OomScoreAdj";
  if (!t.reservations.generic.empty()) return "GenericResources";
  if (t.swap_bytes) return "SwapBytes";
  if (t.memory_swappiness) return "MemorySwappiness";
  for (const auto& n : t.networks) {
    if (!n.driver_opts.empty()) return "network driver options (DriverOpts)";
    if (is_predefined_network(n.target)) return "services on the \"" + n.target + "\" network";
  }
  return {};
}

// A manager of 0.5.0 would schedule such a task without its resource.
static std::string named_reservation(const TaskSpec& t) {
  const auto is_named = [](const GenericResource& r) { return !r.name.empty(); };
  return std::ranges::any_of(t.reservations.generic, is_named) ? "reservations of named resources" : "";
}

bool knows(const Node& node, const ClusterTask& task) {
  if (!is_older(node, kRelease4)) return true;
  const auto is_of_the_node = [](const TaskNetwork& n) { return n.address.empty(); };
  return new_field(task.spec).empty() && std::ranges::none_of(task.networks, is_of_the_node);
}

static std::unexpected<Error> too_old(const std::string& who, const std::string& version,
                                      const std::string& what) {
  return fail(Code::kUnsupported,
              who + " runs Panal " + version + ", which does not support " + what + ": upgrade it first");
}

static Result<> check_know(const Store& store, const std::string& what, const Release& since,
                           bool workers_too) {
  if (what.empty()) return {};
  for (const auto& [id, n] : store.nodes)
    if ((workers_too || n.spec.role == NodeRole::kManager) && is_older(n, since))
      return too_old(n.description.hostname, n.description.engine_version, what);
  return {};
}

Result<> check_managers_know(const Store& store, const std::string& what, const Release& since) {
  return check_know(store, what, since, false);
}
Result<> check_nodes_know(const Store& store, const std::string& what, const Release& since) {
  return check_know(store, what, since, true);
}
Result<> check_managers_know(const Store& store, const ServiceSpec& spec) {
  TRYV(check_managers_know(store, new_field(spec.task)));
  return check_managers_know(store, named_reservation(spec.task), kRelease6);
}

// What the swarm has of it, by the release that it came with.
static std::string had_since(const Store& store, const Release& release) {
  if (release == kRelease6) {
    for (const auto& [id, s] : store.services)
      if (std::string what = named_reservation(s.spec.task); !what.empty()) return what;
    return {};
  }
  if (release == kRelease5) {
    if (!store.cluster.external_cas.empty()) return "external CAs";
    if (!store.cluster.unlock_key.empty()) return "autolock";
    if (store.cluster.log_driver) return "a default log driver for tasks";
    if (store.cluster.snapshot_every || store.cluster.trailing) return "Raft log settings";
    for (const auto& label : policy_labels())
      if (!store.by.asking(label).empty()) return "label " + label;
    const auto is_encrypted = [](const auto& entry) { return entry.second.data_keys.port != 0; };
    return std::ranges::any_of(store.networks, is_encrypted) ? "encrypted networks" : "";
  }
  for (const auto& [id, s] : store.services) {
    if (is_job(s.spec.mode)) return "jobs";
    if (std::string field = new_field(s.spec.task); !field.empty()) return field;
  }
  for (const auto& [id, n] : store.networks)
    if (n.network.driver != "overlay") return "swarm-scoped " + n.network.driver + " networks";
  return {};
}

Result<> check_may_manage(const Store& store, const std::string& who, const std::string& version) {
  if (version.empty() || version == kVersion) return {};
  for (const Release& release : {kRelease4, kRelease5, kRelease6})
    if (release_of(version) < release)
      if (const std::string what = had_since(store, release); !what.empty())
        return too_old(who, version, what);
  return {};
}

}  // namespace panal
