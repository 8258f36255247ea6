#include "engine/images/registry/uploader.h"

#include <doctest/doctest.h>
#include "engine/images/registry/client_test.h"

namespace panal {

namespace {

const std::string kDigest = "sha256:" + std::string(64, 'a'),
                  kCompressedDigest = "sha256:" + std::string(64, 'b');

struct UploadFixture : RegistryFixture {
  std::vector<std::string> statuses;
  BlobUpload upload{.blob = {kDigest, 3, "+gzip"}, .file = "/blob", .file_bytes = 3, .mount_from = "other"};
  Result<LayerBlob> send() {
    BlobUploader uploader(client, session);
    statuses.clear();
    http.calls.clear();
    return run(uploader.send(upload, [&](const ProgressLine& line) {
      if (statuses.empty() || statuses.back() != line.status) statuses.push_back(line.status);
    }));
  }
  std::string requests() const {
    std::string out;
    for (const auto& c : http.calls)
      out += c.method + (c.url.find("mount=") != std::string::npos ? "+mount " : " ");
    return out;
  }
};

HttpResponse upload_started(int status = 202) {
  return {.status = status, .headers = {{"location", "/v2/a/b/blobs/uploads/1?state=x"}}};
}

}  // namespace

TEST_CASE("a blob is uploaded after any failure to mount it") {
  UploadFixture f;
  Result<HttpResponse> mount_response = HttpResponse{};
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.method == "HEAD") return HttpResponse{.status = 404};
    if (c.url.find("mount=") != std::string::npos) return mount_response;
    if (c.method == "POST") return upload_started();
    CHECK(c.url.starts_with("https://host.test/v2/a/b/blobs/uploads/1?state=x&digest=sha256%3"));
    CHECK(c.response_timeout >= 10min);
    return HttpResponse{.status = 201};
  };
  for (const int status : {400, 401, 403, 404, 405, 429, 500, 503}) {
    mount_response = HttpResponse{.status = status};
    CHECK(f.send().value().digest == kDigest);
    CHECK(f.requests() == "HEAD POST+mount POST PUT ");
    CHECK(f.statuses == std::vector<std::string>{"Pushing", "Pushed"});
  }
  mount_response = fail(Code::kTimeout, "unexpected EOF");
  CHECK(f.send());
  CHECK(f.requests() == "HEAD POST+mount POST PUT ");
  mount_response = upload_started();
  CHECK(f.send());
  CHECK(f.requests() == "HEAD POST+mount PUT ");
  mount_response = upload_started(201);
  CHECK(f.send());
  CHECK(f.statuses == std::vector<std::string>{"Mounted from other"});
}

TEST_CASE("a blob that is compressed during the upload is committed and later found by its new digest") {
  UploadFixture f;
  f.upload = {.file = "/blob", .file_bytes = 100, .gzip_of = kDigest};
  int failures_left = 1;
  bool present = false;
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.method == "HEAD") return HttpResponse{.status = present ? 200 : 404};
    if (c.method == "POST") return upload_started();
    if (c.method == "PATCH") {
      CHECK(c.uncompressed_digest == kDigest);
      if (failures_left-- > 0) return fail(Code::kTimeout, "unexpected EOF");
      return HttpResponse{.status = 202,
                          .headers = {{"location", "/v2/a/b/blobs/uploads/2"}},
                          .sent_digest = kCompressedDigest,
                          .sent_bytes = 40};
    }
    CHECK(c.url.starts_with("https://host.test/v2/a/b/blobs/uploads/2?digest=sha256%3"));
    return HttpResponse{.status = 201};
  };
  const auto sent = f.send();
  REQUIRE(sent);
  CHECK((sent->digest == kCompressedDigest && sent->size_bytes == 40 && sent->compression == "+gzip"));
  CHECK(f.requests() == "POST PATCH POST PATCH PUT ");
  CHECK(f.statuses == std::vector<std::string>{"Pushing", "Retrying in 1 second", "Pushing", "Pushed"});
  f.upload.blob = *sent;
  present = true;
  CHECK(f.send()->size_bytes == 40);
  CHECK(f.requests() == "HEAD ");
  CHECK(f.statuses == std::vector<std::string>{"Layer already exists"});
}

TEST_CASE("a blob that was committed despite a broken connection is not uploaded again") {
  UploadFixture f;
  f.upload.mount_from.clear();
  bool present = false;
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.method == "HEAD") return HttpResponse{.status = present ? 200 : 404};
    if (c.method == "POST") return upload_started();
    present = true;
    return fail(Code::kTimeout, "unexpected EOF");
  };
  CHECK(f.send());
  CHECK(f.requests() == "HEAD POST PUT HEAD ");
  CHECK(f.statuses.back() == "Pushed");
}

}  // namespace panal
