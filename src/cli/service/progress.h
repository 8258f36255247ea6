// Waiting until a service is as it was wished, and telling how far it is.
#pragma once
#include <functional>

#include "client/client.h"

namespace panal::cli {

struct WaitWish {
  bool quiet = false;
  bool truthful = false;  // 2 for what was rolled back, and no further trust in tasks that will not run
  bool back = false;      // a rollback is what was asked for
  /// What else is waited for, once all tasks run: how far that is; empty: it is over.
  std::function<Result<std::string>(const Json& service)> further = nullptr;
};

/// 0: all tasks run. 1: it was paused, or rolled back.
Result<int> wait_for_service(Engine& engine, const std::string& id, const WaitWish& wish);

}  // namespace panal::cli
