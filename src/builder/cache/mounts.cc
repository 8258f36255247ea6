#include "builder/cache/mounts.h"

#include "base/fd.h"

namespace panal {

Task<Result<CacheDirectory>> CacheMounts::acquire(std::string key, RunMount::Sharing sharing,
                                                  std::shared_ptr<CancelToken> cancel) {
  const bool exclusive = sharing != RunMount::Sharing::kShared;
  for (int number = 0;;) {
    if (cancel->is_cancelled()) co_return fail(Code::kCancelled, "the build was cancelled");
    const std::string name = key + "-" + std::to_string(number);
    const bool used = user_counts_[name] > 0;
    if (used && (exclusive || exclusive_[name])) {
      if (sharing == RunMount::Sharing::kPrivate)
        ++number;
      else
        co_await released_.wait(loop_, {}, cancel.get());
      continue;
    }
    CO_TRYV(make_dirs(dir_, 0700));
    CO_TRYV(make_dirs(dir_ + "/" + name, 0755));
    ++user_counts_[name];
    exclusive_[name] = exclusive;
    co_return CacheDirectory{name, dir_ + "/" + name, true};
  }
}

void CacheMounts::release(const std::string& name) {
  if (--user_counts_[name] <= 0) {
    user_counts_.erase(name);
    exclusive_.erase(name);
  }
  released_.notify(loop_);
}

std::vector<CacheDirectory> CacheMounts::list() const {
  std::vector<CacheDirectory> out;
  for (const auto& name : list_dir_or_empty(dir_))
    out.push_back({name, dir_ + "/" + name, user_counts_.contains(name) && user_counts_.at(name) > 0});
  return out;
}

Task<Result<>> CacheMounts::remove(std::string name) {
  // The removal holds the directory exclusively, so that no build acquires it meanwhile.
  if (user_counts_[name] > 0) co_return fail(Code::kConflict, "cache " + name + " is in use");
  ++user_counts_[name];
  exclusive_[name] = true;
  const std::string path = dir_ + "/" + name;
  const auto work = [path] { return remove_tree(path); };
  auto removed = co_await blocking(loop_, work, Lane::kLong);
  release(name);
  co_return removed;
}

}  // namespace panal
