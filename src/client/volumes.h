// The calls on volumes.
#pragma once
#include "client/client.h"
#include "client/engine_types.h"

namespace panal::client {

class VolumeApi {
 public:
  explicit VolumeApi(const Client& client) : client_(client) {}

  Result<std::vector<VolumeSummary>> list(const Filters& filters = {}) const;
  Result<VolumeSummary> inspect(const std::string& name) const;
  Result<Json> inspect_raw(const std::string& name) const;
  Result<VolumeSummary> create(const JsonObject& request) const;
  // With `force`, a missing volume is not an error.
  Result<> remove(const std::string& name, bool force = false) const;
  Result<PruneReport> prune(const Filters& filters) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
