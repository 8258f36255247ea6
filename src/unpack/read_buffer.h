// The buffer through which panal-unpack streams files and pipes.
#pragma once
#include <array>

namespace panal {

// The buffer starts at a page boundary. On some AMD CPUs, the kernel copies six times more slowly if the
// destination starts a few bytes after the source within a page, as a large block from malloc() does.
struct alignas(4096) ReadBuffer : std::array<char, 1 << 18> {};

}  // namespace panal
