#include "image/index_entries.h"

#include <doctest/doctest.h>

#include "image/multi_platform_record.h"

namespace panal {

static std::string repeated_digest(char digit) { return "sha256:" + std::string(64, digit); }

// Lists the images 1 and 2, and the attestation 3 of image 1. Its spacing would not survive a rewrite.
static std::string attested_index() {
  return R"({ "schemaVersion": 2, "annotations": {"kept": "yes"}, "manifests": [
    {"mediaType": "m", "size": 1, "platform": {"os": "linux", "architecture": "amd64"}, "digest": ")" +
         repeated_digest('1') + R"("},
    {"mediaType": "m", "size": 2, "platform": {"os": "linux", "architecture": "arm64"}, "digest": ")" +
         repeated_digest('2') + R"("},
    {"mediaType": "m", "size": 3, "platform": {"os": "unknown", "architecture": "unknown"}, "digest": ")" +
         repeated_digest('3') + R"(", "annotations": {"vnd.docker.reference.digest": ")" +
         repeated_digest('1') + R"("}}]})";
}

TEST_CASE("index: attestations are listed with their subjects") {
  const auto attestations = list_attestations(attested_index());
  REQUIRE(attestations.size() == 1);
  CHECK(attestations[0].digest == repeated_digest('3'));
  CHECK(attestations[0].subject == repeated_digest('1'));
  CHECK(attestations[0].size_bytes == 3);
  CHECK(list_images(attested_index()).size() == 2);
  for (const char* invalid :
       {"", "[]", R"({"manifests": 1})", R"({"manifests": [1, {"annotations": []}]})"}) {
    CHECK(list_attestations(invalid).empty());
    CHECK(list_images(invalid).empty());
  }
}

TEST_CASE("index: a rewrite changes the bytes only if it changes an entry") {
  std::map<std::string, IndexEntry> kept;
  for (const char digit : {'1', '2', '3'}) kept[repeated_digest(digit)] = {"m", repeated_digest(digit)};
  CHECK(rewrite_index(attested_index(), kept).value() == attested_index());

  kept.erase(repeated_digest('2'));
  const std::string reduced = rewrite_index(attested_index(), kept).value();
  CHECK(list_images(reduced).size() == 1);
  CHECK(list_attestations(reduced).size() == 1);
  CHECK(reduced.contains(R"("kept":"yes")"));

  kept[repeated_digest('1')] = {"compressed", repeated_digest('4'), 40};
  const std::string replaced = rewrite_index(attested_index(), kept).value();
  CHECK(list_images(replaced).at(0).digest == repeated_digest('4'));
  CHECK(list_images(replaced).at(0).size_bytes == 40);
  CHECK(list_images(replaced).at(0).platform.architecture == "amd64");
  CHECK(list_attestations(replaced).empty());
  CHECK(!rewrite_index("{}", kept));
}

TEST_CASE("a multi-platform record selects variants and survives its encoding") {
  MultiPlatformImage image{.id = repeated_digest('a'), .index = attested_index(), .tags = {"app:1"}};
  image.variants = {{{"linux", "arm", "v6"}, repeated_digest('1'), "six", "{}", {"layer"}, ""},
                    {{"linux", "arm", "v7"}, repeated_digest('2'), "seven", "{}", {}, "pushed"}};
  image.attestations = {{repeated_digest('3'), "{}", repeated_digest('1'), {"statement"}}};
  const MultiPlatformImage decoded = decode_multi_platform_image(encode_record(image)).value();
  CHECK(encode_record(decoded) == encode_record(image));
  CHECK(decoded.index == attested_index());
  CHECK(decoded.find_variant({"linux", "arm", "v6"})->image_id == "six");
  CHECK(decoded.find_variant({"linux", "arm64", ""})->image_id == "seven");
  CHECK(!decoded.find_variant({"linux", "s390x", ""}));
  CHECK(decoded.blobs() == std::vector<std::string>{"layer", "statement"});
}

}  // namespace panal
