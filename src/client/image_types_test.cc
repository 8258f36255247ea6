#include "client/image_types.h"

#include <doctest/doctest.h>

namespace panal::client {

TEST_CASE("image types: a platform converts between text and OCI JSON") {
  CHECK(ImagePlatform::parse("linux/arm/v7").to_json() ==
        R"({"os":"linux","architecture":"arm","variant":"v7"})");
  CHECK(ImagePlatform::parse("linux").to_json() == R"({"os":"linux","architecture":""})");
  CHECK(ImagePlatform::decode(JsonObject{{"os", "linux"}, {"architecture", "amd64"}}).to_string() ==
        "linux/amd64");
}

}  // namespace panal::client
