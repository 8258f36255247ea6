#include "sys/diagnostics/kernel_features.h"

#include <doctest/doctest.h>
#include <unistd.h>

namespace panal {

TEST_CASE("doctor: the kernel probe distinguishes an unknown interface kind from known ones") {
  const auto missing = missing_kernel_features({"veth", "no-such-kind", "vxlan"});
  CHECK(missing == (::geteuid() == 0 ? std::set<std::string>{"no-such-kind"} : std::set<std::string>{}));
}

}  // namespace panal
