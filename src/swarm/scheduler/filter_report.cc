#include "swarm/scheduler/filter_report.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "base/text.h"
#include "swarm/scheduler/generic_resources.h"

namespace panal {

static constexpr std::array<const char*, kRefusals> kDockersWords = {
    "not available for new tasks",  "Panal release too old for this service",
    "unsupported platform",         "scheduling constraints not satisfied",
    "insufficient resources",       "max replicas per node limit exceed",
    "host-mode port already in use"};

// Of one node: "lack a disk" becomes "lacks a disk".
static std::string singular(const std::string& detail) {
  const size_t space = detail.find(' ');
  const std::string verb = detail.substr(0, space);
  const std::string rest = detail.substr(space);
  if (verb == "are") return "is" + rest;
  if (verb == "have") return "has" + rest;
  return (verb == "do" ? "does" : verb + "s") + rest;
}

void Refusals::add(Refusal why, const std::string& detail) {
  ++counts_.at(why);
  ++details_[detail];
}

std::string Refusals::text() const {
  if (details_.empty()) return "no suitable node";
  std::vector<std::pair<std::string, int>> details(details_.begin(), details_.end());
  std::ranges::stable_sort(details, std::greater(), &std::pair<std::string, int>::second);
  std::vector<std::string> ours;
  for (const auto& [detail, nodes] : details)
    ours.push_back(std::to_string(nodes) + (nodes == 1 ? " node " + singular(detail) : " nodes " + detail));
  std::array<size_t, kRefusals> order{};
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, std::greater(), [&](size_t i) { return counts_.at(i); });
  std::vector<std::string> dockers;
  for (const size_t i : order) {
    const int count = counts_.at(i);
    if (count == 0) continue;
    const std::string nodes = std::to_string(count) + (count == 1 ? " node" : " nodes");
    const std::string words = kDockersWords.at(i);
    dockers.push_back(i == kAvailability ? nodes + " " + words : words + " on " + nodes);
  }
  return "no suitable node: " + join(ours, ", ") + " (" + join(dockers, "; ") + ")";
}

std::string why_unavailable(const Node& n) {
  if (n.state == NodeState::kDown) return "are down";
  if (n.state != NodeState::kReady) return "are not ready yet";
  return n.spec.availability == Availability::kDrain ? "are drained" : "are paused";
}

static std::string without_prefix(const std::string& key, const std::string& value) {
  constexpr std::string_view kLabel = ".labels.";
  return key.substr(key.find(kLabel) + kLabel.size()) + "=" + value;
}

std::string why_unfit(const std::vector<Constraint>& constraints, const Node& n) {
  const auto broken = std::ranges::find_if(constraints, [&](const Constraint& c) { return !matches(c, n); });
  if (broken == constraints.end()) return "do not match the constraints";
  const std::string key = lower(broken->key);
  const std::string& value = broken->value;
  if (key.starts_with("node.labels."))
    return (broken->equal ? "lack label " : "have label ") + without_prefix(broken->key, value);
  if (key.starts_with("engine.labels."))
    return (broken->equal ? "lack engine label " : "have engine label ") + without_prefix(broken->key, value);
  return (broken->equal ? "do not have " : "have ") + key.substr(key.find('.') + 1) + " " + value;
}

static std::string memory_text(int64_t bytes) {
  const int64_t mib = bytes >> 20;
  return mib >= 1024 && mib % 1024 == 0 ? std::to_string(mib >> 10) + " GiB" : std::to_string(mib) + " MiB";
}

static std::string processors_text(int64_t nano) {
  std::string text = std::to_string(nano / 1'000'000'000);
  std::string part = std::to_string(1000 + nano / 1'000'000 % 1000).substr(1);
  while (part.ends_with('0')) part.pop_back();
  if (!part.empty()) text += "." + part;
  return text + (text == "1" ? " free CPU" : " free CPUs");
}

std::string why_too_full(const ResourceLimits& want, const Node& n, const Needs& taken) {
  if (want.nano_cpus > 0 && taken.nano_cpus + want.nano_cpus > n.description.nano_cpus)
    return "lack " + processors_text(want.nano_cpus);
  if (want.memory_bytes > 0 && taken.memory_bytes + want.memory_bytes > n.description.memory_bytes)
    return "lack " + memory_text(want.memory_bytes) + " of free memory";
  const auto free = without_resources(n.description.generic_resources, taken.generic);
  for (const auto& r : want.generic)
    if (!take_resources(free, {r}))
      return r.name.empty() ? "lack " + std::to_string(r.count) + " free " + r.kind
                            : "lack a free " + r.kind + "=" + r.name;
  return "lack the reserved resources";
}

std::string why_port(const std::vector<PortConfig>& ports, const Needs& taken) {
  for (const auto& p : ports)
    if (p.mode == "host" && p.published && taken.host_ports.contains({p.protocol, p.published}))
      return "have port " + std::to_string(p.published) + "/" + p.protocol + " in use";
  return "have a published port in use";
}

}  // namespace panal
