#include "sys/backup/restic_repository.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("restic repository: irreducible polynomials are recognized") {
  int count = 0;
  for (uint64_t polynomial = 1 << 10; polynomial < 1 << 11; ++polynomial)
    count += is_irreducible_polynomial(polynomial) ? 1 : 0;
  CHECK(count == 99);  // by Gauss's formula for degree 10

  CHECK(is_irreducible_polynomial(0x3a2b06f4dff4eb));  // from `restic init`
  CHECK(!is_irreducible_polynomial(0x3a2b06f4dff4e9));
}

}  // namespace panal
