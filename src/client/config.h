// Loads and saves the client's configuration, and selects the daemon to connect to. The directory and the
// file formats are those of the Docker CLI. Saving preserves the keys that Panal does not know.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "client/client.h"

namespace panal::client {

class Config {
 public:
  // As in the Docker CLI, an invalid or unreadable file causes a warning on stderr and is treated as empty.
  static Config load(const std::string& config_dir_flag);

  const std::string& dir() const { return dir_; }
  std::string get_string(std::initializer_list<std::string_view> path) const {
    return string_at(values_, path);
  }
  const Json& values() const { return values_; }
  JsonObject& mutable_values() { return values_.get_object(); }
  Result<> save() const;
  // Returns the extra request headers from "HttpHeaders" in config.json and from DOCKER_CUSTOM_HEADERS.
  Headers headers() const;

 private:
  std::string dir_;
  Json values_ = JsonObject{};
};

// Returns an empty string if the variable is not set.
std::string get_env(const char* name);
// Returns $XDG_STATE_HOME, or else ~/.local/state.
std::string user_state_dir();

// Returns the proxy variables that config.json sets for containers and builds, in upper and lower case. The
// settings for the daemon at `host` take precedence over those under "default".
std::map<std::string, std::string> proxy_variables(const Config& config, const std::string& host);

// A stored context and the daemon address that it resolves to.
struct ContextEntry {
  std::string name, description;
  Address address;
  std::string error;
};
// Returns the directory of a context's metadata or TLS files. `kind` is "meta" or "tls".
std::string context_dir(const Config& config, std::string_view kind, const std::string& name);
Result<ContextEntry> read_context(const Config& config, const std::string& name);
std::vector<std::string> context_names(const Config& config);

// The global flags that select the daemon. They take precedence over the environment, then comes the current
// context, and then the local socket.
struct ConnectionOptions {
  std::string host, context;  // --host and --context
  bool tls = false, verify = false;
  std::string ca, certificate, key;
};
Result<Address> resolve_address(const Config& config, const ConnectionOptions& options);
// Returns the global flags that make a child process connect to the same daemon.
std::vector<std::string> to_command_line_flags(const Config& config, const ConnectionOptions& options);
// Returns "default" if no context is selected.
std::string current_context(const Config& config, const ConnectionOptions& options);
// Adds the missing scheme: tcp:// for "host:2375", or unix:// for a path. An unsupported scheme is an error.
// An empty host stays empty, or becomes tcp://localhost:2376 with `tls`.
Result<std::string> normalize_host(const std::string& host, bool tls);

}  // namespace panal::client
