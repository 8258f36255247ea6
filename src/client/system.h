// The calls on the daemon as a whole. The info, the version and events stay JSON, because users apply their
// templates to them.
#pragma once
#include "client/containers.h"
#include "client/credentials.h"

namespace panal::client {

class SystemApi {
 public:
  explicit SystemApi(const Client& client) : client_(client) {}

  Result<> ping() const;
  Result<Json> info() const;
  Result<Json> version() const;
  Result<DiskUsage> disk_usage() const;
  // Calls `on_event` until it returns false or the range ends.
  Result<> events(const TimeRange& range, const Filters& filters,
                  const std::function<bool(const Json&)>& on_event) const;
  // Has the daemon check the credentials with the registry.
  Result<LoginResult> log_in(const std::string& registry, const Credentials& credentials) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
