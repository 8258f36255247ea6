#include "engine/containers/random_name.h"

namespace panal {

std::string random_name(Entropy& entropy, const std::function<bool(const std::string&)>& is_taken) {
  static constexpr const char* kAdjectives[] = {"busy",   "golden", "humming", "amber", "waxen",  "diligent",
                                                "sunny",  "swift",  "gentle",  "bold",  "clever", "quiet",
                                                "bright", "keen",   "merry",   "noble"};
  static constexpr const char* kNouns[] = {"drone",  "forager", "queen",  "worker", "larva", "nectar",
                                           "pollen", "hive",    "comb",   "clover", "thyme", "lavender",
                                           "acacia", "heather", "linden", "sage"};
  for (int attempt = 0;; ++attempt) {
    const uint64_t n = entropy.number();
    std::string name = std::string(kAdjectives[n % 16]) + "_" + kNouns[n / 16 % 16];
    if (attempt > 3) name += std::to_string(n / 256 % 1000);
    if (!is_taken(name)) return name;
  }
}

}  // namespace panal
