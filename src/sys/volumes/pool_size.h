// Decides the size of the pool's image. The image is preallocated, so it keeps some free space for the
// applications, and leaves some of the data root to images and logs.
#pragma once
#include <algorithm>
#include <cstdint>

namespace panal {

inline constexpr int64_t kPoolStepBytes = 64 << 20;      // All sizes are multiples of this.
inline constexpr int64_t kMinPoolBytes = 320 << 20;      // XFS needs 300 MB.
inline constexpr int64_t kHostReserveBytes = 256 << 20;  // The pool leaves this much of the data root free.
inline constexpr int64_t kMinHeadroomBytes = 512 << 20;  // The pool grows when it has less free space.
inline constexpr int64_t kMaxHeadroomBytes = 4LL << 30;  // Limits the same threshold in a large pool.
inline constexpr int64_t kInitialPoolBytes = 768 << 20;

struct PoolSpace {
  int64_t used_bytes = 0, free_bytes = 0;  // Inside the image.
  int64_t host_free_bytes = 0;

  // How much the image can grow.
  int64_t growth_limit() const {
    return std::max<int64_t>(0, host_free_bytes - kHostReserveBytes) / kPoolStepBytes * kPoolStepBytes;
  }
};

// Returns the size of a new image, or 0 if the data root has no room for one.
inline int64_t initial_pool_size(int64_t host_free_bytes) {
  const int64_t size = std::min(kInitialPoolBytes, PoolSpace{0, 0, host_free_bytes}.growth_limit());
  return size >= kMinPoolBytes ? size : 0;
}

// Returns by how much the image should grow, or shrink if the result is negative. `expected_bytes` are about
// to be written. The gap between the two thresholds keeps the size from oscillating.
inline int64_t plan_pool_resize(const PoolSpace& space, int64_t expected_bytes) {
  const int64_t headroom = std::clamp(space.used_bytes / 8, kMinHeadroomBytes, kMaxHeadroomBytes);
  const int64_t spare = space.free_bytes - expected_bytes;
  if (spare >= headroom && spare <= 3 * headroom) return 0;
  return std::min((2 * headroom - spare) / kPoolStepBytes * kPoolStepBytes, space.growth_limit());
}

}  // namespace panal
