// Reproducible randomness for unit tests.
#pragma once
#include <cstdlib>
#include <random>

#include "io/entropy.h"

namespace panal::test {

// The number of seeds to run. Set PANAL_SEEDS, for example to 2000, for a longer run.
inline uint64_t seed_count(uint64_t default_count) {
  const char* value = std::getenv("PANAL_SEEDS");
  return value && *value ? std::strtoull(value, nullptr, 10) : default_count;
}

class SeededEntropy final : public Entropy {
 public:
  explicit SeededEntropy(uint64_t seed) : rng_(seed) {}
  std::string bytes(size_t count) override {
    std::string out(count, '\0');
    for (char& c : out) c = static_cast<char>(rng_());
    return out;
  }
  uint64_t below(uint64_t n) { return n == 0 ? 0 : rng_() % n; }
  bool chance(unsigned percent) { return below(100) < percent; }

 private:
  std::mt19937_64 rng_;
};

}  // namespace panal::test
