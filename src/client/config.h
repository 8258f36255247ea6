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
  static Config load(const std::string& folder_flag);

  const std::string& folder() const { return folder_; }
  std::string text(std::initializer_list<std::string_view> path) const { return text_at(values_, path); }
  const Json& values() const { return values_; }
  JsonObject& change() { return values_.get_object(); }
  Result<> save() const;
  Headers headers() const;

 private:
  std::string folder_;
  Json values_ = JsonObject{};
};

std::string environment(const char* name);

/// What one context says of its engine.
struct ContextEntry {
  std::string name, description;
  Address address;
  std::string error;
};
std::string context_folder(const Config& config, std::string_view kind, const std::string& name);
Result<ContextEntry> read_context(const Config& config, const std::string& name);
std::vector<std::string> context_names(const Config& config);

/// Where the engine is, from the first that says so: flags, environment, context, this machine's sockets.
struct EngineChoice {
  std::string host, context;  // of flags
  bool tls = false, verify = false;
  std::string ca, certificate, key;
};
Result<Address> choose_engine(const Config& config, const EngineChoice& flags);
/// The same choice as words of a command line.
std::vector<std::string> engine_flags(const Config& config, const EngineChoice& flags);
/// "default" unless a context is in force.
std::string current_context(const Config& config, const EngineChoice& flags);
/// "host:1" and "1.2.3.4" become tcp:// addresses; what no client can reach is an error.
Result<std::string> full_address(const std::string& host, bool tls);

}  // namespace panal::cli
