// Looks up a ref, and checks it out, with the program git.
#pragma once
#include "model/git_jobs.h"

namespace panal::git {

constexpr uint64_t kMaxCheckoutBytes = 1 << 30;

// A checkout has an empty `.git`, which only marks its root.
GitFetchResponse fetch_repository(const GitFetchRequest& request);

}  // namespace panal::git
