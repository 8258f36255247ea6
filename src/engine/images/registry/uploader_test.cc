#include "engine/images/registry/uploader.h"

#include "engine/images/registry/client_test.h"
#undef CHECK
#include <doctest/doctest.h>

namespace panal {

namespace {

const std::string kDigest = "sha256:" + std::string(64, 'a'), kPacked = "sha256:" + std::string(64, 'b');

struct UploadFixture : RegistryFixture {
  std::vector<std::string> said;
  Upload upload{.blob = {kDigest, 3, "+gzip"}, .file = "/blob", .file_bytes = 3, .elsewhere = "other"};
  Result<PackedLayer> send() {
    Uploads uploads(client, session);
    said.clear();
    http.calls.clear();
    return run(uploads.send(upload, [&](const std::string& text, int64_t, int64_t) {
      if (said.empty() || said.back() != text) said.push_back(text);
    }));
  }
  std::string asked() const {
    std::string out;
    for (const auto& c : http.calls)
      out += c.method + (c.url.find("mount=") != std::string::npos ? "+mount " : " ");
    return out;
  }
};

HttpAnswer begun(int status = 202) {
  return {.status = status, .headers = {{"location", "/v2/a/b/blobs/uploads/1?state=x"}}};
}

}  // namespace

TEST_CASE("a blob that the registry will not mount is uploaded, whatever it says") {
  UploadFixture f;
  Result<HttpAnswer> refusal = HttpAnswer{};
  f.http.answer = [&](const HttpCall& c) -> Result<HttpAnswer> {
    if (c.method == "HEAD") return HttpAnswer{.status = 404};
    if (c.url.find("mount=") != std::string::npos) return refusal;
    if (c.method == "POST") return begun();
    CHECK(c.url.starts_with("https://host.test/v2/a/b/blobs/uploads/1?state=x&digest=sha256%3"));
    CHECK(c.answer_within >= 10min);
    return HttpAnswer{.status = 201};
  };
  for (const int status : {400, 401, 403, 404, 405, 429, 500, 503}) {
    refusal = HttpAnswer{.status = status};
    CHECK(f.send().value().digest == kDigest);
    CHECK(f.asked() == "HEAD POST+mount POST PUT ");
    CHECK(f.said == std::vector<std::string>{"Pushing", "Pushed"});
  }
  refusal = fail(Code::kTimeout, "unexpected EOF");
  CHECK(f.send());
  CHECK(f.asked() == "HEAD POST+mount POST PUT ");
  refusal = begun();
  CHECK(f.send());
  CHECK(f.asked() == "HEAD POST+mount PUT ");
  refusal = begun(201);
  CHECK(f.send());
  CHECK(f.said == std::vector<std::string>{"Mounted from other"});
}

TEST_CASE("what is packed on its way gets its digest at the end, and is known by it from then on") {
  UploadFixture f;
  f.upload = {.file = "/blob", .file_bytes = 100, .gzip_of = kDigest};
  int breaks = 1;
  bool there = false;
  f.http.answer = [&](const HttpCall& c) -> Result<HttpAnswer> {
    if (c.method == "HEAD") return HttpAnswer{.status = there ? 200 : 404};
    if (c.method == "POST") return begun();
    if (c.method == "PATCH") {
      CHECK(c.gzip_of == kDigest);
      if (breaks-- > 0) return fail(Code::kTimeout, "unexpected EOF");
      return HttpAnswer{.status = 202,
                        .headers = {{"location", "/v2/a/b/blobs/uploads/2"}},
                        .sent_digest = kPacked,
                        .sent_bytes = 40};
    }
    CHECK(c.url.starts_with("https://host.test/v2/a/b/blobs/uploads/2?digest=sha256%3"));
    return HttpAnswer{.status = 201};
  };
  const auto sent = f.send();
  REQUIRE(sent);
  CHECK((sent->digest == kPacked && sent->size_bytes == 40 && sent->packing == "+gzip"));
  CHECK(f.asked() == "POST PATCH POST PATCH PUT ");
  CHECK(f.said == std::vector<std::string>{"Pushing", "Retrying in 1 second", "Pushing", "Pushed"});
  f.upload.blob = *sent;
  there = true;
  CHECK(f.send()->size_bytes == 40);
  CHECK(f.asked() == "HEAD ");
  CHECK(f.said == std::vector<std::string>{"Layer already exists"});
}

TEST_CASE("a registry that commits a blob after the connection has broken has it") {
  UploadFixture f;
  f.upload.elsewhere.clear();
  bool there = false;
  f.http.answer = [&](const HttpCall& c) -> Result<HttpAnswer> {
    if (c.method == "HEAD") return HttpAnswer{.status = there ? 200 : 404};
    if (c.method == "POST") return begun();
    there = true;
    return fail(Code::kTimeout, "unexpected EOF");
  };
  CHECK(f.send());
  CHECK(f.asked() == "HEAD POST PUT HEAD ");
  CHECK(f.said.back() == "Pushed");
}

}  // namespace panal
