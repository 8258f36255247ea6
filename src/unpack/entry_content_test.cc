#include "unpack/entry_content.h"

#include <doctest/doctest.h>
#include <fcntl.h>

#include "base/fd.h"
#include "unpack/archive_reader.h"

namespace panal {

TEST_CASE("what expands without end must not fill the disk, and zeros are welcome") {
  const Fd disk(::open(".", O_PATH | O_DIRECTORY | O_CLOEXEC));
  const auto reader = tar_reader();
  const auto refused = [&](int64_t plain, int64_t packed) {
    const auto good = check_expansion(reader.get(), disk.get(), plain, packed);
    return good ? "" : good.error().message;
  };
  CHECK(refused(1LL << 20, 1).empty());
  CHECK(refused(100LL << 20, 1000).empty());
  CHECK(refused(1LL << 60, 1000).find("no space left on device") != std::string::npos);
  CHECK(refused(1LL << 60, 1LL << 55).empty());
}

}  // namespace panal
