// --dry-run: what would change something is not done, but answered as if it were; reading goes to the engine,
// and finds what was answered.
#pragma once
#include <map>
#include <mutex>
#include <vector>

#include "base/json.h"
#include "cli/compose/api.h"

namespace panal::compose {

class Rehearsal {
 public:
  explicit Rehearsal(const Api& engine);
  Rehearsal(const Rehearsal&) = delete;
  Rehearsal& operator=(const Rehearsal&) = delete;
  /// Lives as long as this.
  const Api& api() const { return api_; }

 private:
  Result<std::string> answer(const std::string& method, const std::string& path, const std::string& body);
  Result<std::string> containers(const std::string& path);
  std::string create(const std::string& path, const std::string& body);
  void change(const std::string& id, const std::string& verb, const std::string& path);

  const Api& engine_;
  Api api_;
  std::mutex mutex_;  // commands ask from several threads
  std::vector<JsonObject> made_;
  std::map<std::string, std::string> states_;  // of containers that would be in another one; empty: removed
  std::map<std::string, std::string> names_;   // of those that would have another one
};

}  // namespace panal::compose
