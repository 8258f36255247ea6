#include "model/traefik_facts.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace panal {

static constexpr const char* kImportVersion = "2";
static constexpr const char* kIncompleteImportOption = "incomplete";
static constexpr const char* kListenerEngineOption = "container:listener";
static constexpr const char* kOtherEngineOption = "container:other";
static constexpr const char* kListenerOptionPrefix = "listen:";
static constexpr const char* kHostOptionPrefix = "host:";
static constexpr const char* kPasswordFileOptionPrefix = "file:";

static std::vector<std::string> parse_fact_list(const std::string& list) {
  std::vector<std::string> items;
  for (const std::string& item : split(list, ','))
    if (!trim(item).empty()) items.emplace_back(trim(item));
  return items;
}

TraefikFacts read_traefik_facts(const TraefikOptions& options) {
  TraefikFacts facts{
      .has_version2 = parse_int(traefik_option(options, kImportVersionOption)).value_or(1) >= 2,
      .is_incomplete = options.contains(kIncompleteImportOption),
      .networks = parse_fact_list(traefik_option(options, kTraefikNetworksOption)),
      .engine = traefik_option(options, kTraefikEngineOption),
      .listener_engine = traefik_option(options, kListenerEngineOption),
      .other_engine = traefik_option(options, kOtherEngineOption),
      .hosts = traefik_options_below(options, kHostOptionPrefix),
      .password_files = traefik_options_below(options, kPasswordFileOptionPrefix)};
  for (const auto& [name, list] : traefik_options_below(options, kListenerOptionPrefix))
    facts.listeners[name] = parse_fact_list(list);
  return facts;
}

static TraefikOptions facts_as_options(const TraefikFacts& facts) {
  TraefikOptions options = {{kImportVersionOption, facts.has_version2 ? kImportVersion : ""},
                            {kIncompleteImportOption, facts.is_incomplete ? "true" : ""},
                            {kTraefikNetworksOption, join(facts.networks, ",")},
                            {kTraefikEngineOption, facts.engine},
                            {kListenerEngineOption, facts.listener_engine},
                            {kOtherEngineOption, facts.other_engine}};
  std::erase_if(options, [](const auto& option) { return option.second.empty(); });
  for (const auto& [name, addresses] : facts.listeners) options[listener_option(name)] = join(addresses, ",");
  for (const auto& [name, address] : facts.hosts) options[kHostOptionPrefix + name] = address;
  for (const auto& [path, lines] : facts.password_files) options[kPasswordFileOptionPrefix + path] = lines;
  return options;
}

void write_traefik_facts(const TraefikFacts& facts, TraefikOptions& options) {
  const TraefikOptions before = facts_as_options(read_traefik_facts(options));
  const TraefikOptions after = facts_as_options(facts);
  for (const auto& [key, value] : before)
    if (!after.contains(key)) options.erase(key);
  for (const auto& [key, value] : after)
    if (!before.contains(key) || before.at(key) != value) options[key] = value;
}

std::string listener_option(const std::string& entry_point) { return kListenerOptionPrefix + entry_point; }

bool is_stored_traefik_fact(std::string_view key) {
  constexpr std::array kKeys = {kImportVersionOption, kIncompleteImportOption, kTraefikNetworksOption,
                                kTraefikEngineOption, kListenerEngineOption};
  constexpr std::array kPrefixes = {kListenerOptionPrefix, kHostOptionPrefix, kPasswordFileOptionPrefix};
  return std::ranges::any_of(kKeys, [key](const char* known) { return key == known; }) ||
         std::ranges::any_of(kPrefixes, [key](const char* prefix) { return key.starts_with(prefix); });
}

bool is_password_file_option(std::string_view key) { return key.starts_with(kPasswordFileOptionPrefix); }

Result<> check_traefik_fact(std::string_view key, std::string_view value) {
  if (key != kImportVersionOption || value == kImportVersion) return {};
  return fail(Code::kInvalid, std::string("the value must be ") + kImportVersion);
}

}  // namespace panal
