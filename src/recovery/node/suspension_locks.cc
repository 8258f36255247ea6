#include "recovery/node/suspension_locks.h"

#include <algorithm>

namespace panal {

static bool excludes(const SuspensionLocks::Keys& one, const SuspensionLocks::Keys& other) {
  return std::ranges::any_of(one.exclusive, [&other](const std::string& key) {
    return other.exclusive.contains(key) || other.shared.contains(key);
  });
}

Task<SuspensionLocks::Lock> SuspensionLocks::acquire(Keys keys, std::optional<Duration> timeout,
                                                     CancelToken* cancel) {
  const auto is_free = [&] {
    return std::ranges::none_of(
        held_, [&keys](const Keys* held) { return excludes(*held, keys) || excludes(keys, *held); });
  };
  if (!co_await released_.wait_until(loop_, is_free, timeout, cancel)) co_return nullptr;

  const auto owned = std::make_shared<const Keys>(std::move(keys));
  held_.insert(owned.get());
  co_return Lock(owned.get(), [this, owned](const Keys*) {
    held_.erase(owned.get());
    released_.notify(loop_);
  });
}

bool SuspensionLocks::is_held(const std::string& key) const {
  return std::ranges::any_of(held_, [&key](const Keys* held) { return held->exclusive.contains(key); });
}

}  // namespace panal
