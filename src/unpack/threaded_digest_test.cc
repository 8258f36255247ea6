#include "unpack/threaded_digest.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a threaded digest equals the plain one for any sizes, with or without its thread") {
  std::string data;
  for (int i = 0; data.size() < 3 << 20; ++i) data += std::to_string(i);
  for (const bool has_thread : {false, true}) {
    ThreadedDigest digest;
    if (has_thread) digest.start_thread();
    for (const size_t size : {3 << 20, 0, 1, 512 << 10, (1 << 20) + 1}) {
      const std::string_view input(data.data(), size);
      for (const size_t chunk : {1000, 256 << 10, 4 << 20}) {
        for (size_t at = 0; at < size; at += chunk) digest.add(input.substr(at, chunk));
        CHECK_EQ(digest.finish(), "sha256:" + sha256_hex(input));
      }
    }
    digest.add(data);  // The destructor must end a thread that is still hashing.
  }
}

}  // namespace panal
