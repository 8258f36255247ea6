// Remembers what GET /distribution has just returned for a tag. A client writes its service next, and
// that request says neither that the registry has refused, nor that the digest in it is fresh.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace panal {

class RecentLookups {
 public:
  void put(const std::string& tag, Result<std::string> digest, MonoTime now) {
    std::erase_if(lookups_, [now](const auto& entry) { return entry.second.expires <= now; });
    if (lookups_.size() >= kMaxTags) lookups_.clear();
    lookups_[tag] = {std::move(digest), now + kLifetime};
  }
  std::optional<Result<std::string>> find(const std::string& tag, MonoTime now) const {
    const auto found = lookups_.find(tag);
    if (found == lookups_.end() || found->second.expires <= now) return std::nullopt;
    return found->second.digest;
  }

 private:
  static constexpr size_t kMaxTags = 256;
  static constexpr Duration kLifetime = 1min;
  struct Lookup {
    Result<std::string> digest;
    MonoTime expires;
  };
  std::map<std::string, Lookup> lookups_;
};

}  // namespace panal
