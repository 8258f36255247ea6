// An engine that manages no swarm, in the form in which a manager tells of the cluster: itself as the only
// node, containers as tasks; the services of Compose projects, and single containers, as services.
#pragma once
#include "api/api.h"
#include "base/json.h"

namespace panal {

class EngineTables {
 public:
  explicit EngineTables(ApiParts& parts) : parts_(parts) {}

  /// All there is.
  std::string whole();
  /// What has changed since the last line; none: nothing.
  std::optional<std::string> changes();

 private:
  using Rows = std::map<std::string, Json>;  // by id
  std::map<std::string, Rows> look() const;  // by table

  ApiParts& parts_;
  std::map<std::string, Rows> told_;
};

}  // namespace panal
