// An engine that manages no swarm, in the form in which a manager tells of the cluster: itself as the only
// node, containers as tasks; the services of Compose projects, and single containers, as services.
#pragma once
#include "api/api.h"
#include "base/json.h"

namespace panal {

class EngineFeed {
 public:
  explicit EngineFeed(ApiDeps& deps) : deps_(deps) {}

  /// All there is.
  std::string snapshot();
  /// What has changed since the last line; none: nothing.
  std::optional<std::string> changes();

 private:
  using Rows = std::map<std::string, Json>;         // by id
  std::map<std::string, Rows> read_tables() const;  // by table

  ApiDeps& deps_;
  std::map<std::string, Rows> sent_;
};

}  // namespace panal
