// Implements --dry-run. Mutating requests get simulated responses and never reach the daemon. Read requests
// do, and container lists include the simulated changes.
#pragma once
#include <map>
#include <mutex>
#include <vector>

#include "base/json.h"
#include "cli/compose/api.h"

namespace panal::compose {

class DryRunApi {
 public:
  explicit DryRunApi(const Api& daemon);
  DryRunApi(const DryRunApi&) = delete;
  DryRunApi& operator=(const DryRunApi&) = delete;
  // The result is valid for the lifetime of this object.
  const Api& api() const { return api_; }

 private:
  Result<std::string> handle(const std::string& method, const std::string& path, const std::string& body);
  Result<std::string> list_containers(const std::string& path);
  std::string record_create(const std::string& path, const std::string& body);
  void record_change(const std::string& id, const std::string& action, const std::string& path);

  const Api& daemon_;
  Api api_;
  std::mutex mutex_;  // guards the members below
  std::vector<JsonObject> created_;
  std::map<std::string, std::string> states_;  // simulated states by ID; empty means removed
  std::map<std::string, std::string> names_;   // simulated names by ID
};

}  // namespace panal::compose
