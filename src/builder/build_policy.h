// Limits the builds of one user. It also gives the user caches of their own, so that one user can neither
// read nor prepare those of another.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

struct BuildRequest;

class BuildPolicy {
 public:
  explicit BuildPolicy(std::string user) : user_(std::move(user)) {}
  virtual ~BuildPolicy() = default;
  const std::string& user() const { return user_; }

  virtual Result<> check_request(const BuildRequest& request) const = 0;
  // For a name that the build gives an image or pushes to.
  virtual Result<> check_name(const std::string& reference) const = 0;
  virtual Result<> check_download() const = 0;

 private:
  const std::string user_;
};

// Returns the text from which a cache's key is derived. It is `key` itself without a policy.
inline std::string scoped_key(const BuildPolicy* policy, const std::string& key) {
  return policy ? "user " + policy->user() + '\0' + key : key;
}

}  // namespace panal
