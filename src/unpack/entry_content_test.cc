#include "unpack/entry_content.h"

#include <doctest/doctest.h>
#include <fcntl.h>

#include "base/fd.h"

namespace panal {

TEST_CASE("a high compression ratio is allowed unless it would fill the disk") {
  const Fd disk(::open(".", O_PATH | O_DIRECTORY | O_CLOEXEC));
  const auto expansion_error = [&](int64_t plain_bytes, int64_t compressed_bytes) {
    const auto checked = check_expansion(1, disk.get(), plain_bytes, compressed_bytes);
    return checked ? "" : checked.error().message;
  };
  CHECK(expansion_error(1LL << 20, 1).empty());
  CHECK(expansion_error(100LL << 20, 1000).empty());
  CHECK(expansion_error(1LL << 60, 1000).find("no space left on device") != std::string::npos);
  CHECK(expansion_error(1LL << 60, 1LL << 55).empty());
}

}  // namespace panal
