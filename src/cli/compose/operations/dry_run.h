// Implements --dry-run. Mutating requests get simulated responses and never reach the daemon. Read requests
// do, and container lists include the simulated changes.
#pragma once
#include <map>
#include <mutex>

#include "client/client.h"

namespace panal::compose {

class DryRun {
 public:
  explicit DryRun(client::Client daemon) : daemon_(std::move(daemon)) {}

  // Returns a client that simulates changes. It must not outlive this object.
  client::Client make_client();

 private:
  std::optional<Result<std::string>> intercept(const std::string& method, const std::string& path,
                                               const std::string& body);
  Result<std::string> list_containers(const std::string& path);
  std::string record_create(const std::string& path, const std::string& body);
  void record_change(const std::string& id, const std::string& action, const std::string& path);

  const client::Client daemon_;

  std::mutex mutex_;  // guards the members below
  std::vector<JsonObject> created_;
  std::map<std::string, std::string> states_;  // simulated states by ID; empty means removed
  std::map<std::string, std::string> names_;   // simulated names by ID
};

}  // namespace panal::compose
