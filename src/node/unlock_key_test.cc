#include "node/unlock_key.h"

#include <doctest/doctest.h>

#include "base/text.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

TEST_CASE("parsing an unlock key tolerates whitespace, case and a byte order mark") {
  test::SeededEntropy entropy(1);
  const std::string key = make_unlock_key(entropy);
  CHECK(key.starts_with("SWMKEY-1-"));
  CHECK(key.size() == 52);
  CHECK(make_unlock_key(entropy) != key);
  const std::string wrapped = key.substr(0, 30) + "\r\n  " + key.substr(30);
  for (const std::string& input : {key, "  " + key + "\t\r\n", "\xEF\xBB\xBF" + key + "\r\n", wrapped,
                                   "swmkey-1-" + key.substr(9), key + "="}) {
    CAPTURE(input);
    CHECK(parse_unlock_key(input).value_or("") == key);
  }
}

TEST_CASE("a malformed unlock key is rejected") {
  test::SeededEntropy entropy(1);
  const std::string key = make_unlock_key(entropy);
  for (const std::string& input : {std::string(), std::string("SWMKEY-1-"), key.substr(9), key.substr(0, 51),
                                   key + "A", "SWMKEY-2-" + key.substr(9), "SWMTKN-1-" + key.substr(9)}) {
    CAPTURE(input);
    CHECK(!parse_unlock_key(input).has_value());
  }
}

}  // namespace panal
