// The EngineFeed presents a worker or a standalone engine in the format of the ClusterFeed. The engine is the
// only node, and its containers are the tasks. Compose services and standalone containers are the services.
#pragma once
#include "api/api.h"
#include "base/json.h"

namespace panal {

class EngineFeed {
 public:
  explicit EngineFeed(ApiDeps& deps) : deps_(deps) {}

  // Returns the complete state as one line.
  std::string snapshot();
  // Returns the changes since the last line, or nullopt if there are none.
  std::optional<std::string> changes();

 private:
  using Rows = std::map<std::string, Json>;         // by ID
  std::map<std::string, Rows> read_tables() const;  // by table

  ApiDeps& deps_;
  std::map<std::string, Rows> sent_;
};

}  // namespace panal
