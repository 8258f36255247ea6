// Reads Traefik's options, which have the same flat keys in labels, in flags and in flattened files. A parser
// takes the options that it knows out of the map, and rejects the rest. This code does no I/O.
#pragma once
#include <map>
#include <set>
#include <string>

#include "base/result.h"

namespace panal {

// By lowercase key, such as "basicauth.users". The items of a list are separated by commas.
using TraefikOptions = std::map<std::string, std::string>;

// Returns an empty string if the option is absent.
std::string traefik_option(const TraefikOptions& options, const std::string& key);
// Returns the options whose keys start with `prefix`, by the rest of their keys.
TraefikOptions traefik_options_below(const TraefikOptions& options, const std::string& prefix);
// Returns the names that follow `prefix`, such as those of the entry points.
std::set<std::string> traefik_section_names(const TraefikOptions& options, const std::string& prefix);

// These remove what they return from `options`. The defaults are an empty string, false and 0.
std::string take_traefik_option(TraefikOptions& options, const std::string& key);
Result<bool> take_traefik_flag(TraefikOptions& options, const std::string& key);
Result<int64_t> take_traefik_number(TraefikOptions& options, const std::string& key);
TraefikOptions take_traefik_options_below(TraefikOptions& options, const std::string& prefix);
// Removes a section such as "tls" or "tls.options", and returns whether it was present and not "false".
bool take_traefik_section(TraefikOptions& options, const std::string& name);

}  // namespace panal
