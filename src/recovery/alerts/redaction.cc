#include "recovery/alerts/redaction.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

// Shorter values, such as "true" or "5432", are too common in ordinary text.
static constexpr size_t kMinHiddenBytes = 6;
// A line of a mail may have 998 bytes.
static constexpr size_t kMaxProblemTextBytes = 800, kMaxProblemCommands = 5;

std::vector<std::string> find_confidential_values(const Store& store) {
  std::vector<std::string> values;
  for (const auto& [id, secret] : store.secrets)
    for (const std::string& line : split(secret.data, '\n')) values.emplace_back(trim(line));
  const auto add_environment = [&values](const ServiceSpec& spec) {
    for (const std::string& variable : spec.task.container.env)
      if (variable.contains('=')) values.push_back(variable.substr(variable.find('=') + 1));
  };
  for (const auto& [id, service] : store.services) {
    add_environment(service.spec);
    if (service.previous) add_environment(*service.previous);
  }
  // A value may contain another.
  std::ranges::sort(values, std::greater(), &std::string::size);
  return values;
}

Problem redact_problem(Problem problem, const std::vector<std::string>& values) {
  const auto redact = [&](std::string& text) {
    for (const std::string& value : values) {
      if (value.size() < kMinHiddenBytes || problem.object.contains(value) || problem.node.contains(value))
        continue;
      for (size_t at = text.find(value); at != text.npos; at = text.find(value, at + 3))
        text.replace(at, value.size(), "***");
    }
    text = to_utf8(text.substr(0, kMaxProblemTextBytes));
  };
  redact(problem.message);
  // Panal writes the fix and the commands from names, which must stay usable.
  problem.fix = to_utf8(problem.fix.substr(0, kMaxProblemTextBytes));
  if (problem.commands.size() > kMaxProblemCommands ||
      std::ranges::any_of(problem.commands,
                          [](const std::string& command) { return command.size() > kMaxProblemTextBytes; }))
    problem.commands = {"panal doctor"};
  return problem;
}

}  // namespace panal
