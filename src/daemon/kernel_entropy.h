// Implements Entropy with the kernel's random number generator.
#pragma once
#include <sys/random.h>

#include "base/check.h"
#include "io/entropy.h"

namespace panal {

class KernelEntropy final : public Entropy {
 public:
  std::string bytes(size_t count) override {
    std::string out(count, '\0');
    CHECK(::getrandom(out.data(), count, 0) == static_cast<ssize_t>(count));
    return out;
  }
};

}  // namespace panal
