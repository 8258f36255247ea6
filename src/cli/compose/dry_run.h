// --dry-run: what would change something is not done, but answered as if it were; reading goes to the engine,
// and finds what was answered.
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
  /// Lives as long as this.
  const Api& api() const { return api_; }

 private:
  Result<std::string> handle(const std::string& method, const std::string& path, const std::string& body);
  Result<std::string> list_containers(const std::string& path);
  std::string record_create(const std::string& path, const std::string& body);
  void record_change(const std::string& id, const std::string& action, const std::string& path);

  const Api& daemon_;
  Api api_;
  std::mutex mutex_;  // commands ask from several threads
  std::vector<JsonObject> created_;
  std::map<std::string, std::string> states_;  // of containers that would be in another one; empty: removed
  std::map<std::string, std::string> names_;   // of those that would have another one
};

}  // namespace panal::compose
