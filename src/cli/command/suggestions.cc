#include "cli/command/suggestions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/suggest.h"
#include "base/text.h"
#include "model/stack.h"

namespace panal::cli {

std::string suggest_equivalent_command(std::string_view command, const std::string& program) {
  constexpr std::pair<std::string_view, std::string_view> kEquivalents[] = {
      {"restore", "backup restore"},
      {"service restart", "service update --force SERVICE"},
      {"service start", "service scale SERVICE=1"},
      {"service stop", "service scale SERVICE=0"},
      {"node drain", "node update --availability drain NODE"},
  };
  for (const auto& [expected, equivalent] : kEquivalents)
    if (expected == command) return "\nDid you mean '" + program + " " + std::string(equivalent) + "'?";
  return "";
}

static bool has_name_in_stack(const client::ServiceInfo& service, const std::string& name) {
  const auto stack = service.labels.find(kStackLabel);
  return stack != service.labels.end() && service.name == stack->second + "_" + name;
}

std::string suggest_service(const std::string& name, std::span<const client::ServiceInfo> services) {
  constexpr size_t kMaxSuggestions = 3;
  std::vector<std::string> names, meant;
  names.reserve(services.size());
  for (const client::ServiceInfo& service : services) {
    if (service.name == name) return "";
    names.push_back(service.name);
    if (has_name_in_stack(service, name)) meant.push_back(service.name);
  }
  std::ranges::sort(meant);
  meant.resize(std::min(meant.size(), kMaxSuggestions));
  const std::string suggestion = meant.empty() ? closest_command_word(name, names) : join(meant, "' or '");
  return suggestion.empty() ? "" : "\nDid you mean '" + suggestion + "'?";
}

std::string suggest_task(const std::string& name, std::span<const client::ServiceInfo> services) {
  const client::ServiceInfo* meant = nullptr;
  for (const client::ServiceInfo& service : services)
    if (service.name == name || (!meant && has_name_in_stack(service, name))) meant = &service;
  if (!meant) return "";
  return "\n" + meant->name + " is a service. Name one of its tasks, such as '" + meant->name +
         (meant->is_global() ? ".NODE'." : ".1'.");
}

}  // namespace panal::cli
