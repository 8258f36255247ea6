#include "model/traefik_options.h"

#include "base/text.h"

namespace panal {

std::string traefik_option(const TraefikOptions& options, const std::string& key) {
  const auto option = options.find(key);
  return option == options.end() ? "" : option->second;
}

TraefikOptions traefik_options_below(const TraefikOptions& options, const std::string& prefix) {
  TraefikOptions below;
  for (auto it = options.lower_bound(prefix); it != options.end() && it->first.starts_with(prefix); ++it)
    below.emplace(it->first.substr(prefix.size()), it->second);
  return below;
}

std::set<std::string> traefik_section_names(const TraefikOptions& options, const std::string& prefix) {
  std::set<std::string> names;
  for (const auto& [key, value] : traefik_options_below(options, prefix))
    names.insert(key.substr(0, key.find('.')));
  return names;
}

std::string take_traefik_option(TraefikOptions& options, const std::string& key) {
  const auto option = options.extract(key);
  return option ? option.mapped() : "";
}

Result<bool> take_traefik_flag(TraefikOptions& options, const std::string& key) {
  if (!options.contains(key)) return false;
  const auto flag = parse_bool(take_traefik_option(options, key));
  if (!flag) return fail(Code::kInvalid, key + " must be true or false");
  return *flag;
}

Result<int64_t> take_traefik_number(TraefikOptions& options, const std::string& key) {
  if (!options.contains(key)) return 0;
  const auto number = parse_int(take_traefik_option(options, key));
  if (!number) return fail(Code::kInvalid, key + " must be a number");
  return *number;
}

TraefikOptions take_traefik_options_below(TraefikOptions& options, const std::string& prefix) {
  TraefikOptions below = traefik_options_below(options, prefix);
  for (const auto& [key, value] : below) options.erase(prefix + key);
  return below;
}

bool take_traefik_section(TraefikOptions& options, const std::string& name) {
  // Traefik reads a section without a value as true.
  const bool is_on = options.contains(name) && parse_bool(take_traefik_option(options, name)).value_or(true);
  return !take_traefik_options_below(options, name + ".").empty() || is_on;
}

}  // namespace panal
