#include "engine/images/registry/uploader.h"

#include "engine/images/registry/request.h"

namespace panal {

// A registry may copy gigabytes to its own storage before it answers. One that is gone is noticed earlier.
static constexpr auto kCommit = 30min;
static constexpr auto kMount = 2min;  // after that the blob is sent
static constexpr int kAttempts = 5;

static bool is_done(const Result<HttpAnswer>& answer) {
  return answer && (answer->status == 201 || answer->status == 204);
}

static Error error_of(const Result<HttpAnswer>& answer, const std::string& url) {
  return answer ? response_error(*answer, "PUT", url) : answer.error();
}

Task<Result<bool>> Uploads::has(std::string digest) {
  HttpCall head{.method = "HEAD", .url = session_.url("/blobs/" + digest)};
  CO_TRY(const auto answer, co_await client_.call(session_, std::move(head)));
  co_return answer.status == 200;
}

// Whatever a registry has against it, the blob can still be sent. One that does not mount may begin an upload
// instead, at `location`.
Task<bool> Uploads::mount(const Upload& upload, std::string& location) {
  const std::string uploads = session_.url("/blobs/uploads/");
  HttpCall post{.method = "POST",
                .url = add_query(add_query(uploads, "mount", upload.blob.digest), "from", upload.elsewhere),
                .answer_within = kMount};
  auto answer = co_await client_.call(session_, std::move(post), 1);
  if (answer && answer->status == 202 && !answer->headers["location"].empty())
    location = resolve_location(answer->url, answer->headers["location"]);
  co_return answer && answer->status == 201;
}

Task<Result<std::string>> Uploads::begin() {
  HttpCall post{.method = "POST", .url = session_.url("/blobs/uploads/")};
  const std::string url = post.url;
  CO_TRY(auto answer, co_await client_.call(session_, std::move(post)));
  if (answer.status != 202 || answer.headers["location"].empty())
    co_return fail(response_error(answer, "POST", url));
  co_return resolve_location(answer.url, answer.headers["location"]);
}

// The whole blob and its digest in one request.
Task<Result<HttpAnswer>> Uploads::put(std::string location, const Upload& upload,
                                      std::function<void(int64_t)> progress) {
  HttpCall whole{.method = "PUT",
                 .url = add_query(std::move(location), "digest", upload.blob.digest),
                 .headers = {{"Content-Type", "application/octet-stream"}},
                 .body = upload.text,
                 .send_file = upload.file,
                 .progress = std::move(progress),
                 .answer_within = kCommit};
  co_return co_await client_.call(session_, std::move(whole), 1);
}

// Size and digest are known when everything has gone out: a second request names them.
Task<Result<HttpAnswer>> Uploads::stream(std::string location, const Upload& upload, PackedLayer& sent,
                                         std::function<void(int64_t)> progress) {
  HttpCall data{.method = "PATCH",
                .url = location,
                .headers = {{"Content-Type", "application/octet-stream"}},
                .send_file = upload.file,
                .gzip_of = upload.gzip_of,
                .progress = std::move(progress),
                .answer_within = kCommit};
  auto answer = co_await client_.call(session_, std::move(data), 1);
  if (!answer || answer->status / 100 != 2) co_return answer;
  sent = {answer->sent_digest, answer->sent_bytes, "+gzip"};
  if (const std::string next = answer->headers["location"]; !next.empty())
    location = resolve_location(answer->url, next);
  HttpCall end{.method = "PUT",
               .url = add_query(std::move(location), "digest", sent.digest),
               .answer_within = kCommit};
  co_return co_await client_.call(session_, std::move(end), 1);
}

Task<Result<PackedLayer>> Uploads::send(Upload upload, Say say) {
  const auto tell = [&](const std::string& status, int64_t now = 0) {
    if (say) say(status, now, now > 0 ? upload.file_bytes : 0);
  };
  const auto progress = [&](int64_t now) { tell("Pushing", std::max<int64_t>(1, now)); };
  PackedLayer sent = upload.blob;
  for (int attempt = 1;; ++attempt) {
    if (!sent.digest.empty()) {
      CO_TRY(const bool there, co_await has(sent.digest));
      if (there) {
        tell(attempt == 1 ? "Layer already exists" : "Pushed");
        co_return sent;
      }
    }
    std::string location;
    if (attempt == 1 && !upload.elsewhere.empty() && co_await mount(upload, location)) {
      tell("Mounted from " + upload.elsewhere);
      co_return sent;
    }
    if (location.empty()) {
      CO_TRY(location, co_await begin());
    }
    progress(1);
    const auto answer = upload.gzip_of.empty() ? co_await put(location, upload, progress)
                                               : co_await stream(location, upload, sent, progress);
    if (is_done(answer)) {
      tell("Pushed");
      co_return sent;
    }
    const Error error = error_of(answer, session_.url("/blobs/uploads/"));
    const bool again = error.code == Code::kTimeout || error.code == Code::kUnavailable;
    if (!again || attempt >= kAttempts) co_return std::unexpected(error);
    CO_TRY(const Duration pause, client_.pause_after(answer, 1s * attempt));
    tell(retrying_text(pause));
    CO_TRYV(co_await client_.rest(session_, pause));
  }
}

Task<Result<>> Uploads::send_manifest(std::string reference, std::string text) {
  HttpCall put{.method = "PUT",
               .url = session_.url("/manifests/" + reference),
               .headers = {{"Content-Type", manifest_media_type(text)}},
               .body = std::move(text),
               .answer_within = kCommit};
  const std::string url = put.url;
  const auto answer = co_await client_.call(session_, std::move(put));
  if (is_done(answer) || (answer && answer->status == 200)) co_return Result<>{};
  co_return std::unexpected(error_of(answer, url));
}

}  // namespace panal
