#include "engine/images/registry/uploader.h"

#include "engine/images/registry/request.h"
#include "image/url.h"

namespace panal {

// A registry may copy gigabytes to its storage before it responds. TCP keepalive detects a dead host sooner.
static constexpr auto kCommitTimeout = 30min;
static constexpr auto kMountTimeout = 2min;  // then the blob is uploaded instead
static constexpr int kMaxUploadAttempts = 5;

static bool is_upload_accepted(const Result<HttpResponse>& response) {
  return response && (response->status == 201 || response->status == 204);
}

static Error upload_error(const Result<HttpResponse>& response, const std::string& url) {
  return response ? response_error(*response, "PUT", url) : response.error();
}

Task<Result<bool>> BlobUploader::has_blob(std::string digest) {
  HttpClientRequest head{.method = "HEAD", .url = session_.url("/blobs/" + digest)};
  CO_TRY(const auto response, co_await client_.call(session_, std::move(head)));
  co_return response.status == 200;
}

// Asks the registry to mount the blob from another repository, and returns whether it did. Any failure is
// ignored, because the blob can still be uploaded. A registry that declines the mount may start an upload
// instead, whose URL is stored in `location`.
Task<bool> BlobUploader::try_mount(const BlobUpload& upload, std::string& location) {
  const std::string uploads_url = session_.url("/blobs/uploads/");
  HttpClientRequest post{
      .method = "POST",
      .url = add_query(add_query(uploads_url, "mount", upload.blob.digest), "from", upload.mount_from),
      .response_timeout = kMountTimeout};
  auto response = co_await client_.call(session_, std::move(post), /*attempts=*/1);
  // The registry responds with 201 if it has mounted the blob, and with 202 if it has started an upload.
  if (response && response->status == 202 && !response->headers["location"].empty())
    location = resolve_location(response->url, response->headers["location"]);
  co_return response && response->status == 201;
}

// Opens an upload session and returns its URL.
Task<Result<std::string>> BlobUploader::start_upload() {
  HttpClientRequest post{.method = "POST", .url = session_.url("/blobs/uploads/")};
  const std::string url = post.url;
  CO_TRY(auto response, co_await client_.call(session_, std::move(post)));
  if (response.status != 202 || response.headers["location"].empty())
    co_return fail(response_error(response, "POST", url));
  co_return resolve_location(response.url, response.headers["location"]);
}

// Sends the whole blob and its digest in one request.
Task<Result<HttpResponse>> BlobUploader::upload_monolithic(std::string location, const BlobUpload& upload,
                                                           std::function<void(int64_t)> progress) {
  HttpClientRequest request{.method = "PUT",
                            .url = add_query(std::move(location), "digest", upload.blob.digest),
                            .headers = {{"Content-Type", "application/octet-stream"}},
                            .body = upload.text,
                            .send_file = upload.file,
                            .progress = std::move(progress),
                            .response_timeout = kCommitTimeout};
  // send() does the retries, each with a new upload session.
  co_return co_await client_.call(session_, std::move(request), /*attempts=*/1);
}

// Sends the file while compressing it with gzip, and describes the result in `sent`. The size and digest are
// known only after compression, so a second request commits the upload.
Task<Result<HttpResponse>> BlobUploader::upload_compressed(std::string location, const BlobUpload& upload,
                                                           LayerBlob& sent,
                                                           std::function<void(int64_t)> progress) {
  HttpClientRequest data{.method = "PATCH",
                         .url = location,
                         .headers = {{"Content-Type", "application/octet-stream"}},
                         .send_file = upload.file,
                         .uncompressed_digest = upload.gzip_of,
                         .progress = std::move(progress),
                         .response_timeout = kCommitTimeout};
  auto response = co_await client_.call(session_, std::move(data), /*attempts=*/1);
  if (!response || response->status / 100 != 2) co_return response;
  sent = {response->sent_digest, response->sent_bytes, "+gzip"};
  if (const std::string next = response->headers["location"]; !next.empty())
    location = resolve_location(response->url, next);
  HttpClientRequest end{.method = "PUT",
                        .url = add_query(std::move(location), "digest", sent.digest),
                        .response_timeout = kCommitTimeout};
  co_return co_await client_.call(session_, std::move(end), /*attempts=*/1);
}

Task<Result<LayerBlob>> BlobUploader::send(BlobUpload upload, ProgressCallback on_status) {
  const auto report_status = [&](const std::string& status, int64_t current = 0) {
    if (on_status)
      on_status({.status = status, .current = current, .total = current > 0 ? upload.file_bytes : 0});
  };
  const auto report_done = [&](const std::string& status) {
    if (on_status) on_status({.status = status, .kind = ProgressLine::Kind::kLayerDone});
  };
  const auto progress = [&](int64_t current) { report_status("Pushing", std::max<int64_t>(1, current)); };
  LayerBlob sent = upload.blob;
  for (int attempt = 1;; ++attempt) {
    // A layer that is compressed during the upload has no digest until it has been sent once.
    if (!sent.digest.empty()) {
      CO_TRY(const bool present, co_await has_blob(sent.digest));
      if (present) {
        // On a retry, the blob exists because the previous attempt succeeded although it reported an error.
        report_done(attempt == 1 ? "Layer already exists" : "Pushed");
        co_return sent;
      }
    }
    std::string location;
    // A registry that declines a cross-repository mount may start an upload instead, which sets `location`.
    if (attempt == 1 && !upload.mount_from.empty() && co_await try_mount(upload, location)) {
      report_done("Mounted from " + upload.mount_from);
      co_return sent;
    }
    if (location.empty()) {
      CO_TRY(location, co_await start_upload());
    }
    progress(1);
    const auto response = upload.gzip_of.empty()
                              ? co_await upload_monolithic(location, upload, progress)
                              : co_await upload_compressed(location, upload, sent, progress);
    if (is_upload_accepted(response)) {
      report_done("Pushed");
      co_return sent;
    }
    const Error error = upload_error(response, session_.url("/blobs/uploads/"));
    const bool retryable = error.code == Code::kTimeout || error.code == Code::kUnavailable;
    if (!retryable || attempt >= kMaxUploadAttempts) co_return std::unexpected(error);
    CO_TRY(const Duration delay, client_.retry_delay(response, 1s * attempt));
    report_status(retrying_text(delay));
    CO_TRYV(co_await client_.sleep_before_retry(session_, delay));
  }
}

Task<Result<>> BlobUploader::send_manifest(std::string reference, std::string text) {
  HttpClientRequest request{.method = "PUT",
                            .url = session_.url("/manifests/" + reference),
                            .headers = {{"Content-Type", manifest_media_type(text)}},
                            .body = std::move(text),
                            .response_timeout = kCommitTimeout};
  const std::string url = request.url;
  const auto response = co_await client_.call(session_, std::move(request));
  if (is_upload_accepted(response) || (response && response->status == 200)) co_return Result<>{};
  co_return std::unexpected(upload_error(response, url));
}

}  // namespace panal
