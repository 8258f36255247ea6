#include "builder/buildkit/outputs.h"

#include <doctest/doctest.h>

namespace panal {

static Result<BuildOutput> parse_output(const std::string& type,
                                        const std::map<std::string, std::string>& options) {
  buildkit::SolveRequest request;
  buildkit::Typed& exporter = *request.add_exporters();
  exporter.set_type(type);
  for (const auto& [name, value] : options) (*exporter.mutable_attributes())[name] = value;
  TRY(const auto outputs, parse_outputs(request));
  return outputs.at(0);
}

TEST_CASE("--output accepts the hints of current clients without a warning") {
  const auto output = parse_output("moby", {{"name", "a,b"},
                                            {"push", "true"},
                                            {"unpack", "false"},
                                            {"store", "false"},
                                            {"compression", "gzip"},
                                            {"oci-mediatypes", "true"},
                                            {"registry.insecure", "true"}});
  REQUIRE(output);
  CHECK(output->push);
  CHECK(output->names == std::vector<std::string>{"a", "b"});
  CHECK(output->ignored.empty());
}

TEST_CASE("--output warns about another encoding and about unknown options") {
  CHECK(parse_output("moby", {{"compression", "zstd"}})->ignored ==
        std::vector<std::string>{"compression=zstd"});
  CHECK(parse_output("moby", {{"future", "1"}})->ignored == std::vector<std::string>{"future=1"});
  CHECK(parse_output("local", {{"annotation.a", "b"}})->ignored ==
        std::vector<std::string>{"annotation.a=b"});
}

TEST_CASE("an option of --output takes effect or is rejected by name") {
  const auto annotated = parse_output(
      "moby",
      {{"annotation.a", "b"}, {"annotation-manifest[linux/arm64].c.d", "e"}, {"annotation-index.f", "g"}});
  CHECK(annotated->annotations.at("").at("a") == "b");
  CHECK(annotated->annotations.at("linux/arm64").at("c.d") == "e");
  CHECK(annotated->index_annotations.at("f") == "g");
  CHECK(parse_output("oci", {{"name", "a"}, {"tar", "true"}})->kind == BuildOutput::Kind::kArchive);
  CHECK(parse_output("oci", {{"tar", "false"}})->kind == BuildOutput::Kind::kLayout);
  CHECK(parse_output("local", {{"platform-split", "true"}})->platform_split == true);
  CHECK(parse_output("moby", {{"push", "true"}}).error().message == "tag is needed when pushing to registry");
  CHECK(parse_output("moby", {{"push", "maybe"}}).error().message ==
        "non-bool value specified for push: maybe");
  CHECK(parse_output("moby", {{"annotation-index-descriptor.a", "b"}}).error().message ==
        "--output with annotation-index-descriptor.a=b is not supported");
  CHECK(parse_output("s3", {}).error().message == "--output type=s3 is not supported");
}

}  // namespace panal
