// Converts the configuration of a running dockerd to Panal's. It does no I/O.
#pragma once
#include "base/json.h"

namespace panal::migration {

inline constexpr const char* kSettingsFile = "/etc/panal/daemon.json";
inline constexpr const char* kOptionsFile = "/etc/panal/options";

// A daemon's configuration file and its command-line flags.
struct Settings {
  JsonObject file;
  std::vector<std::string> flags;

  // Returns the values of a flag, and then those of the key.
  std::vector<std::string> values(const std::string& key,
                                  std::initializer_list<std::string_view> flag_names) const;
  // Returns the first of those, or `fallback`.
  std::string value(const std::string& key, const std::string& fallback) const;
  // For a Boolean setting that defaults to true.
  bool is_turned_off(const std::string& key) const;
};

// Returns the path of the socket on which dockerd listens.
std::string docker_socket_of(const Settings& docker);
// `environment` has dockerd's variables, as NAME=VALUE. Panal's own settings take precedence, except for its
// data root, which the caller chooses.
Result<Settings> convert_settings(const Settings& docker, const std::vector<std::string>& environment,
                                  const Settings& panal);

// These convert between flags and the content of kOptionsFile.
std::vector<std::string> parse_options_file(std::string_view text);
std::string format_options_file(const std::vector<std::string>& flags);

}  // namespace panal::migration
