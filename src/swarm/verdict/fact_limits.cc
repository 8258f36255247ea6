#include "swarm/verdict/fact_limits.h"

#include <algorithm>
#include <utility>

#include "image/registry_message.h"

namespace panal {

static std::string printable_fact(const std::string& text, size_t limit_bytes) {
  const std::string line = printable_message(text);
  size_t size = std::min(line.size(), limit_bytes);
  // The bytes after the first of a UTF-8 character have the form 10xxxxxx.
  while (size < line.size() && (static_cast<unsigned char>(line[size]) & 0xc0) == 0x80) --size;
  return line.substr(0, size);
}

// Also removes duplicates. Returns the number of values that exceeded the limit.
template <class T>
static size_t sort_and_truncate(std::vector<T>& values, size_t limit) {
  std::ranges::sort(values);
  values.erase(std::unique(values.begin(), values.end()), values.end());
  const size_t omitted = values.size() - std::min(values.size(), limit);
  values.resize(values.size() - omitted);
  values.shrink_to_fit();
  return omitted;
}

// Returns whether both lists are still complete.
static bool limit_port_lists(std::vector<uint16_t>& first, std::vector<uint16_t>& second) {
  return sort_and_truncate(first, kMaxPortFacts) + sort_and_truncate(second, kMaxPortFacts) == 0;
}

static bool limit_listeners(PortFacts& ports) {
  return limit_port_lists(ports.reachable, ports.loopback) &&
         limit_port_lists(ports.lost, ports.published_late);
}

static void limit_task_facts(std::map<std::string, PortFacts>& tasks) {
  size_t kept = 0;
  for (auto it = tasks.begin(); it != tasks.end();) {
    auto& [id, ports] = *it;
    if (kept < kMaxTaskFacts && id == printable_fact(id, kMaxFactNameBytes) && limit_listeners(ports)) {
      ++kept;
      ++it;
    } else {
      it = tasks.erase(it);
    }
  }
}

static void limit_container_facts(ContainerFacts& container) {
  for (std::string* name : {&container.id, &container.name, &container.image, &container.project,
                            &container.service, &container.network_container, &container.awaited_mount})
    printable_fact(*name, kMaxFactNameBytes).swap(*name);  // An assignment could keep the old capacity.
  printable_fact(container.start_error, kMaxFactErrorBytes).swap(container.start_error);
  for (const auto& [site, port] : std::exchange(container.unserved_sites, {}))
    if (container.unserved_sites.size() < kMaxSiteFacts)
      container.unserved_sites[printable_fact(site, kMaxFactNameBytes)] = port;

  std::optional<PortFacts>& listeners = container.listeners;
  if (!limit_port_lists(container.published_ports, container.routed_ports)) listeners.reset();
  if (listeners && !limit_listeners(*listeners)) listeners.reset();
}

static bool has_closed_port_fact(const ContainerFacts& container) {
  const auto is_closed = [&container](uint16_t port) {
    return !std::ranges::binary_search(container.listeners->reachable, port);
  };
  return container.listeners && (std::ranges::any_of(container.published_ports, is_closed) ||
                                 std::ranges::any_of(container.routed_ports, is_closed));
}

// The containers with the highest rank are omitted first. Exited ones accumulate on a CI host, and must not
// displace one that is failing now.
static int omission_rank(const ContainerFacts& container) {
  using enum ContainerStatus;
  const ContainerStatus status = container.status;
  if (status == kStopped) return 4;
  if (status == kExited) return container.exit_code != 0 ? 2 : 4;
  if (status == kUnhealthy || status == kRestarting || status == kNotStarted || container.failures > 0)
    return 0;
  return has_closed_port_fact(container) || container.network_loss != NetworkLoss::kNone ? 1 : 3;
}

NodeFacts limit_facts(NodeFacts facts) {
  limit_task_facts(facts.tasks);
  for (std::string& id : facts.paused_tasks) printable_fact(id, kMaxFactNameBytes).swap(id);
  sort_and_truncate(facts.paused_tasks, kMaxTaskFacts);
  if (std::optional<AddressFacts>& floating = facts.floating_address) {
    printable_fact(floating->address, kMaxFactNameBytes).swap(floating->address);
    printable_fact(floating->error, kMaxFactErrorBytes).swap(floating->error);
  }

  std::vector<ContainerFacts>& containers = facts.containers;
  for (ContainerFacts& container : containers) limit_container_facts(container);
  if (containers.size() > kMaxContainerFacts) {
    std::ranges::stable_sort(containers, {}, omission_rank);
    facts.omitted_containers += static_cast<uint32_t>(containers.size() - kMaxContainerFacts);
    containers.resize(kMaxContainerFacts);
  }
  std::ranges::sort(containers, {}, &ContainerFacts::name);
  containers.shrink_to_fit();

  for (std::string& name : facts.volumes) printable_fact(name, kMaxFactNameBytes).swap(name);
  facts.omitted_volumes += static_cast<uint32_t>(sort_and_truncate(facts.volumes, kMaxVolumeFacts));
  return facts;
}

}  // namespace panal
