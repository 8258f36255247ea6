// Waiting until a service is as it was wished, and telling how far it is.
#pragma once
#include <functional>

#include "client/client.h"

namespace panal::cli {

struct ServiceWaitOptions {
  bool quiet = false;
  bool strict = false;  // 2 for what was rolled back, and no further trust in tasks that will not run
  bool expects_rollback = false;  // a rollback is what was asked for
  /// What else is waited for, once all tasks run: how far that is; empty: it is over.
  std::function<Result<std::string>(const Json& service)> extra_condition = nullptr;
};

/// 0: all tasks run. 1: it was paused, or rolled back.
Result<int> wait_for_service(Client& client, const std::string& id, const ServiceWaitOptions& options);

}  // namespace panal::cli
