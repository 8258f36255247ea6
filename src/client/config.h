// The user's settings, in Docker's folder and Docker's form. What Panal does not know in the file stays in
// it.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "client/client.h"

namespace panal::cli {

class Config {
 public:
  /// A broken file is told on stderr and counts as empty.
  static Config load(const std::string& config_dir_flag);

  const std::string& dir() const { return dir_; }
  std::string get_string(std::initializer_list<std::string_view> path) const {
    return string_at(values_, path);
  }
  const Json& values() const { return values_; }
  JsonObject& mutable_values() { return values_.get_object(); }
  Result<> save() const;
  Headers headers() const;

 private:
  std::string dir_;
  Json values_ = JsonObject{};
};

std::string get_env(const char* name);

/// What one context says of its engine.
struct ContextEntry {
  std::string name, description;
  Address address;
  std::string error;
};
std::string context_dir(const Config& config, std::string_view kind, const std::string& name);
Result<ContextEntry> read_context(const Config& config, const std::string& name);
std::vector<std::string> context_names(const Config& config);

/// Where the engine is, from the first that says so: flags, environment, context, this machine's sockets.
struct ConnectionOptions {
  std::string host, context;  // of flags
  bool tls = false, verify = false;
  std::string ca, certificate, key;
};
Result<Address> resolve_address(const Config& config, const ConnectionOptions& options);
/// The same choice as words of a command line.
std::vector<std::string> to_command_line_flags(const Config& config, const ConnectionOptions& options);
/// "default" unless a context is in force.
std::string current_context(const Config& config, const ConnectionOptions& options);
/// "host:1" and "1.2.3.4" become tcp:// addresses; what no client can reach is an error.
Result<std::string> normalize_host(const std::string& host, bool tls);

}  // namespace panal::cli
