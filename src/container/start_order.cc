#include "container/start_order.h"

#include <functional>

#include "base/path.h"
#include "base/text.h"
#include "container/compose_labels.h"

namespace panal {

// Returns IDs, names and "PROJECT:SERVICE", each with whether it must be healthy.
static std::map<std::string, bool> list_start_references(const Container& c) {
  std::map<std::string, bool> references;
  for (const std::string& mode : {c.host.network_mode, c.host.pid_mode, c.host.ipc_mode})
    if (mode.starts_with("container:")) references[mode.substr(mode.find(':') + 1)] = false;
  for (const std::string& link : c.host.links) references[clean_path(link.substr(0, link.find(':')))] = false;
  // Each entry is SERVICE:CONDITION:RESTART.
  for (const std::string& entry : split(compose_label(c, "depends_on"), ','))
    if (!entry.empty())
      references[compose_label(c, "project") + ":" + entry.substr(0, entry.find(':'))] =
          entry.contains(":service_healthy");
  return references;
}

std::vector<StartStep> plan_start_order(const std::vector<const Container*>& containers) {
  std::multimap<std::string, size_t> indexes;
  for (size_t i = 0; i < containers.size(); ++i) {
    const Container& c = *containers[i];
    for (const std::string& key :
         {c.id, c.name, compose_label(c, "project") + ":" + compose_label(c, "service")})
      indexes.emplace(key, i);
  }

  enum class Visit { kNotYet, kOpen, kDone };
  std::vector<Visit> visits(containers.size(), Visit::kNotYet);
  std::vector<StartStep> steps;
  const std::function<void(size_t)> visit = [&](size_t index) {
    if (visits[index] != Visit::kNotYet) return;
    visits[index] = Visit::kOpen;
    StartStep step{.index = index};
    for (const auto& [reference, needs_health] : list_start_references(*containers[index]))
      for (auto [found, end] = indexes.equal_range(reference); found != end; ++found) {
        visit(found->second);
        if (visits[found->second] == Visit::kDone) step.dependencies.push_back({found->second, needs_health});
      }
    visits[index] = Visit::kDone;
    steps.push_back(std::move(step));
  };
  for (size_t i = 0; i < containers.size(); ++i) visit(i);
  return steps;
}

}  // namespace panal
