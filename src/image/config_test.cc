#include "image/config.h"

#include "image/archive.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>
#include "base/fd.h"

namespace panal {

static std::string digest(char c) { return "sha256:" + std::string(64, c); }

TEST_CASE("a manifest round-trips through JSON") {
  const auto manifest =
      parse_manifest(make_manifest(digest('a'), 12, {{digest('b'), 3}, {digest('c'), 4, "+gzip"}}));
  REQUIRE(manifest.has_value());
  CHECK(manifest->config_digest == digest('a'));
  CHECK(manifest->config_size == 12);
  CHECK(manifest->layer_digests == std::vector<std::string>{digest('b'), digest('c')});
  CHECK(manifest->layer_sizes == std::vector<int64_t>{3, 4});
}

TEST_CASE("a manifest with invalid digests is rejected, because digests become file names") {
  CHECK(!parse_manifest("").has_value());
  CHECK(!parse_manifest("[]").has_value());
  CHECK(!parse_manifest(make_manifest(digest('a'), 1, {{"sha256:../../../../etc/passwd", 1}})).has_value());
  CHECK(!parse_manifest(make_manifest("", 1, {{digest('b'), 1}})).has_value());
  CHECK(!parse_manifest(make_manifest(digest('a'), 1, {{digest('b') + "/x", 1}})).has_value());
}

TEST_CASE("archives: docker save, OCI layouts, links and missing files") {
  char name[] = "/tmp/panal-config-XXXXXX";
  const std::string dir = ::mkdtemp(name);
  const auto file = [&](const std::string& path, const std::string& text) {
    const std::string real = dir + "/" + std::to_string(std::hash<std::string>()(path));
    REQUIRE(write_file(real, text).has_value());
    const std::string name_digest =
        path.starts_with("blobs/sha256/") ? "sha256:" + path.substr(13) : digest('e');
    return ArchiveFile{path, "", real, name_digest, static_cast<int64_t>(text.size())};
  };
  const auto saved = images_in_archive(
      {file("manifest.json",
            "[{\"Config\":\"c.json\",\"RepoTags\":[\"a:1\"],\"Layers\":[\"x/layer.tar\",\"y/layer.tar\"]}]"),
       file("c.json", "{}"), file("x/layer.tar", "x"), ArchiveFile{"y/layer.tar", "x/layer.tar", "", "", 0}});
  REQUIRE_MESSAGE(saved.has_value(), saved.error().message);
  REQUIRE(saved->size() == 1);
  CHECK(saved->at(0).tags == std::vector<std::string>{"a:1"});
  CHECK(saved->at(0).layers.size() == 2);
  CHECK(saved->at(0).layers[1].path == "x/layer.tar");
  CHECK(!images_in_archive({}).has_value());
  CHECK(!images_in_archive({file("manifest.json", "[{\"Config\":\"gone\"}]")}).has_value());
  CHECK(!images_in_archive({ArchiveFile{"manifest.json", "manifest.json", "", "", 0}}).has_value());
  const auto oci = images_in_archive(
      {file("index.json",
            "{\"manifests\":[{\"digest\":\"" + digest('1') +
                "\",\"annotations\":{\"io.containerd.image.name\":\"docker.io/library/a:1\"}}]}"),
       file("blobs/sha256/" + std::string(64, '1'), make_manifest(digest('2'), 2, {{digest('3'), 1}})),
       file("blobs/sha256/" + std::string(64, '2'), "{}"),
       file("blobs/sha256/" + std::string(64, '3'), "l")});
  REQUIRE_MESSAGE(oci.has_value(), oci.error().message);
  CHECK(oci->at(0).tags == std::vector<std::string>{"docker.io/library/a:1"});
  CHECK(oci->at(0).layers.size() == 1);
  ArchiveFile forged =
      file("blobs/sha256/" + std::string(64, '1'), make_manifest(digest('2'), 2, {{digest('3'), 1}}));
  forged.digest = digest('9');
  const auto rejected = images_in_archive(
      {file("index.json", "{\"manifests\":[{\"digest\":\"" + digest('1') + "\"}]}"), std::move(forged)});
  REQUIRE(!rejected);
  CHECK(rejected.error().message ==
        "invalid archive: the content of " + digest('1') + " has a different digest, " + digest('9'));
  std::filesystem::remove_all(dir);
}

TEST_CASE("replacing compressed layers keeps the rest of the manifest") {
  const std::string plain =
      R"({"schemaVersion":2,"mediaType":"M","config":{"digest":"c","size":1},"layers":[)"
      R"({"mediaType":"T","digest":"a","size":10,"annotations":{"x":"y"}},)"
      R"({"mediaType":"T+gzip","digest":"b","size":5}],"annotations":{"kept":"1"}})";
  const auto replaced = [](std::string text, const std::string& what, const std::string& by) {
    return text.replace(text.find(what), what.size(), by);
  };
  CHECK(manifest_with_layers(plain, {{"a", 10, ""}, {"b", 5, "+gzip"}}).value() == plain);
  CHECK(manifest_with_layers(plain, {{"z", 3, "+gzip"}, {"b", 5, "+gzip"}}).value() ==
        replaced(plain, R"("T","digest":"a","size":10)",
                 R"("application/vnd.oci.image.layer.v1.tar+gzip","digest":"z","size":3)"));
  const std::string docker = replaced(plain, "\"T\"", "\"application/vnd.docker.image.rootfs.diff.tar\"");
  CHECK(manifest_with_layers(docker, {{"z", 3, "+gzip"}, {"b", 5, ""}})
            ->find("application/vnd.docker.image.rootfs.diff.tar.gzip") != std::string::npos);
  CHECK_FALSE(manifest_with_layers(plain, {}));
  CHECK_FALSE(manifest_with_layers("[]", {}));
}

}  // namespace panal
