// Replaces operator new and operator delete in the simulators. They run on one thread and allocate millions
// of small objects per seed, so plain free lists save about a third of their CPU time. Sanitized builds keep
// the sanitizer's allocator, which finds memory errors.
#if !__has_feature(address_sanitizer) && !__has_feature(thread_sanitizer)
#include <sys/mman.h>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <new>

namespace {

// Each size class has a region of its own in one mapping, so the address of a block determines its size.
class SmallBlockPool {
 public:
  // Returns null if the size is too large or its region is exhausted.
  void* allocate(size_t size) {
    const size_t index = (size - 1) / kAlignment;
    if (index >= kSizeClasses) return nullptr;
    SizeClass& size_class = size_classes_[index];
    if (FreeBlock* block = size_class.free) {
      size_class.free = block->next;
      return block;
    }
    const size_t offset = size_class.used, block_bytes = (index + 1) * kAlignment;
    if (offset + block_bytes > kRegionBytes) return nullptr;
    if (!base_) map_regions();
    size_class.used += block_bytes;
    return base_ + index * kRegionBytes + offset;
  }

  // Returns false if the block is not from this pool.
  bool release(void* block) {
    const size_t index =
        (reinterpret_cast<uintptr_t>(block) - reinterpret_cast<uintptr_t>(base_)) / kRegionBytes;
    if (!base_ || index >= kSizeClasses) return false;
    size_classes_[index].free = new (block) FreeBlock{size_classes_[index].free};
    return true;
  }

 private:
  static constexpr size_t kAlignment = __STDCPP_DEFAULT_NEW_ALIGNMENT__;
  static constexpr size_t kSizeClasses = 256;
  static constexpr size_t kRegionBytes = size_t{32} << 20;

  struct FreeBlock {
    FreeBlock* next;
  };
  struct SizeClass {
    FreeBlock* free = nullptr;
    size_t used = 0;
  };

  void map_regions() {
    void* mapping = ::mmap(nullptr, kSizeClasses * kRegionBytes, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (mapping == MAP_FAILED) std::abort();
    ::madvise(mapping, kSizeClasses * kRegionBytes, MADV_NOHUGEPAGE);  // Most regions stay nearly empty.
    base_ = static_cast<char*>(mapping);
  }

  char* base_ = nullptr;
  std::array<SizeClass, kSizeClasses> size_classes_{};
};

constinit SmallBlockPool g_small_blocks;

}  // namespace

void* operator new(size_t size) {
  if (void* block = g_small_blocks.allocate(size)) return block;
  if (void* block = std::malloc(size)) return block;
  throw std::bad_alloc();
}

void operator delete(void* block) noexcept {
  if (!g_small_blocks.release(block)) std::free(block);
}

void operator delete(void* block, size_t) noexcept { operator delete(block); }
#endif
