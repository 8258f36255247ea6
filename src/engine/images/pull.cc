#include "engine/images/pull.h"

#include <algorithm>
#include <filesystem>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/images/for_each_layer.h"
#include "engine/images/multi_platform_store.h"
#include "engine/images/pull_attestations.h"
#include "engine/images/registry/request.h"
#include "engine/images/resolve_deadline.h"
#include "image/config.h"
#include "image/reference.h"
#include "image/url.h"

namespace panal {

struct ImagePuller::Job {
  ImageRef ref;
  PullOptions options;
  ProgressCallback report;
  FetchedManifest top;  // the index or manifest that the reference resolves to
  bool from_index = false;
  std::string manifest;         // of the selected image
  std::string pushed_manifest;  // the registry's form of `manifest`, if it differs
  ManifestInfo manifest_info;
  std::string config;
  Image image;
  std::vector<bool> ready, existed;     // for each layer: downloaded; unpacked before this pull
  std::shared_ptr<CancelToken> cancel;  // cancelled by the client or by a failed layer
  Event changed;
  Result<> result;
  std::string id;
  bool newer = true;                         // false if the reference already named this image
  const RegistrySession* session = nullptr;  // of the endpoint that is being tried

  bool is_active() const { return result && !cancel->is_cancelled(); }
  // Records the first error and stops the other layers.
  void abort(Error error) {
    if (!result) return;
    result = fail(std::move(error));
    cancel->cancel();
  }
  void report_status(const std::string& line_id, const std::string& status, int64_t current = 0,
                     int64_t total = 0) const {
    if (report) report({.id = line_id, .status = status, .current = current, .total = total});
  }
  void report_layer_done(size_t layer_index, const std::string& status) const {
    if (report)
      report({.id = layer_id(layer_index), .status = status, .kind = ProgressLine::Kind::kLayerDone});
  }
  const std::string& reference() const { return ref.digest.empty() ? ref.tag : ref.digest; }
  std::string layer_id(size_t layer_index) const {
    return short_digest(manifest_info.layer_digests[layer_index]);
  }
};

static constexpr int kMaxIndexDepth = 4;

// Old registries wrote the generic types into manifests, and Docker accepts them.
static bool is_image_config_type(const std::string& type) {
  return type == "application/vnd.docker.container.image.v1+json" ||
         type == "application/vnd.oci.image.config.v1+json" || type == "application/octet-stream" ||
         type == "application/json" || type == "text/html" || type.empty();
}

// Returns the text of a manifest or index that a local image came with, or "".
std::string ImagePuller::find_local_manifest(const std::string& digest) const {
  if (const Image* image = images_.catalog().find_by_manifest_digest(digest))
    return image->manifest_digest == digest ? image->manifest : image->pushed_manifest;
  for (const auto& [id, multi] : images_.catalog().multi_platform())
    if (multi.has_digest(digest)) return id == digest ? multi.index : multi.pushed_index;
  for (const auto& [id, image] : images_.all())
    if (!image.index.empty() && layers_.sha256(image.index) == digest) return image.index;
  return "";
}

// Returns the manifest or index that a tag or digest refers to. A manifest that is known by its digest is not
// fetched again. An up-to-date image then costs one HEAD request, which does not count against Docker Hub's
// rate limit.
Task<Result<FetchedManifest>> ImagePuller::fetch_manifest(RegistrySession& session, std::string reference) {
  CO_TRY(const std::string digest, co_await client_.resolve_digest(session, reference));
  if (std::string known = digest.empty() ? "" : find_local_manifest(digest); !known.empty()) {
    std::string type = manifest_media_type(known);
    co_return FetchedManifest{std::move(known), digest, std::move(type)};
  }
  co_return co_await client_.fetch_manifest(session, digest.empty() ? reference : digest);
}

Task<Result<std::string>> ImagePuller::fetch_config(RegistrySession& session,
                                                    const ManifestInfo& manifest_info) {
  if (const auto known = images_.all().find(manifest_info.config_digest); known != images_.all().end())
    co_return known->second.config_json;
  co_return co_await client_.fetch_config(session, manifest_info.config_digest, manifest_info.config_size);
}

// Follows the reference through any indexes to the manifest for the job's platform, and stores it in `job`.
Task<Result<>> ImagePuller::resolve_manifest(RegistrySession& session, Job& job) {
  const std::string reference = job.reference();
  // The error of a mirror needs no conversion to Docker's text, because the next endpoint is tried.
  auto top = co_await fetch_manifest(session, reference);
  if (!top)
    co_return std::unexpected(
        session.endpoint.mirror ? top.error() : to_pull_error(job.ref, top.error(), job.options.auth));
  job.top = std::move(*top);
  job.manifest = job.top.text;
  std::string digest = job.top.digest;
  job.from_index = false;
  // By default, the pull takes the newest variant that the CPU supports, such as linux/amd64/v3.
  const ImagePlatform platform = job.options.platform_requested ? job.options.platform : best_host_platform();
  for (int depth = 0;; ++depth) {
    CO_TRY(const auto entries, parse_index(job.manifest));
    if (!entries) break;
    if (depth == kMaxIndexDepth) co_return fail(Code::kUnsupported, "image indexes are nested too deeply");
    job.from_index = true;
    const IndexEntry* best = choose_platform(*entries, platform);
    if (!best)
      co_return fail(Code::kNotFound, "no matching manifest for " + job.options.platform.text() +
                                          " in the manifest list entries");
    digest = best->digest;
    job.manifest = find_local_manifest(digest);
    if (job.manifest.empty()) {
      CO_TRY(auto fetched, co_await client_.fetch_manifest(session, digest, best->size_bytes));
      job.manifest = std::move(fetched.text);
    }
  }
  // An image that was pushed from here may be stored with a different compression. The pull then continues
  // with the local manifest, whose blobs exist already, and keeps the registry's as the pushed manifest.
  const Image* local = images_.catalog().find_by_manifest_digest(digest);
  job.pushed_manifest.clear();
  if (local && local->manifest != job.manifest)
    job.pushed_manifest = std::exchange(job.manifest, stored_content({local}, layers_).manifest);
  CO_TRY(job.manifest_info, parse_manifest(job.manifest));
  const std::string& type = job.manifest_info.config_media_type;
  if (!is_image_config_type(type))
    co_return fail(Code::kInvalid, "unsupported media type " + type + ": this is not a container image");
  co_return Result<>{};
}

// Pulls the image from one endpoint: resolves the manifest, downloads the config and the layers, and adds the
// image to the store. After a failure, it removes the data that nothing else uses.
Task<Result<>> ImagePuller::fetch(RegistrySession& session, Job& job) {
  session.on_status = [&job](const std::string& status) { job.report_status(job.reference(), status); };
  CO_TRYV(co_await resolve_manifest(session, job));
  log::debug("resolved the manifest", {{"image", job.ref.familiar()},
                                       {"endpoint", redacted_url(session.endpoint.url)},
                                       {"digest", job.top.digest},
                                       {"layers", job.manifest_info.layer_digests.size()}});
  if (job.report)
    job.report({.id = job.reference(),
                .status = "Pulling from " + job.ref.path,
                .kind = ProgressLine::Kind::kPullStarted});
  CO_TRY(job.config, co_await fetch_config(session, job.manifest_info));
  CO_TRY(job.image, image_from_config(job.config, job.manifest_info.config_digest, layers_));
  Image& image = job.image;
  image.layer_digests = job.manifest_info.layer_digests;
  if (image.diff_ids.size() != image.layer_digests.size())
    co_return fail(Code::kInvalid,
                   "invalid image: the config lists " + std::to_string(image.diff_ids.size()) +
                       " layers, but the manifest lists " + std::to_string(image.layer_digests.size()));
  if (job.options.platform_requested)
    CO_TRYV(check_platform(job.ref.familiar(), image, job.options.platform));
  std::vector<std::string> blobs = image.layer_digests;
  blobs.insert(blobs.end(), {image.id, layers_.sha256(job.manifest)});
  Result<> result;
  {
    const Images::Pin blob_pin(images_, blobs), layer_pin(images_, image.chain_ids);
    result = co_await fetch_layers(session, job);
    if (result && job.options.cancel->is_cancelled()) result = fail(Code::kCancelled, "context canceled");
    if (result) result = co_await add_to_store(session, job);
  }
  if (!result) co_await images_.remove_unreferenced(image.chain_ids, blobs);
  co_return result;
}

// Stores the downloaded image. If its name already has another variant of the index, the name keeps both.
Task<Result<>> ImagePuller::add_to_store(RegistrySession& session, Job& job) {
  // A reference with a digest does not set a tag, even if it names one.
  const std::string tag = job.ref.tag.empty() || !job.ref.digest.empty() ? "" : job.ref.familiar();
  if (const auto previous = images_.resolve(job.ref.familiar()))
    job.newer = previous->multi ? !previous->multi->has_image(job.image.id) : previous->id() != job.image.id;

  const std::string repo_digest = job.ref.familiar_name() + "@" + job.top.digest;
  MultiPlatformStore::Source source{.index = job.from_index ? job.top.text : "",
                                    .for_tasks = job.options.for_tasks,
                                    .selects_variant = true};
  // An image that is pulled for a build gets no tag, and gets the repository digest only if no other image
  // has it. A name belongs to one image, so the user's image would otherwise lose it.
  if (!job.options.for_builds || !images_.resolve(repo_digest)) source.repo_digests = {repo_digest};
  if (!job.options.for_builds && !tag.empty()) source.tags = {tag};
  MultiPlatformStore store(images_, layers_);
  const bool can_be_variant =
      !job.options.for_builds && store.lists(source, job.manifest, job.pushed_manifest);

  Images::IncomingImage incoming{job.manifest, job.config, source.index};
  incoming.pushed = job.pushed_manifest;
  incoming.for_builds = job.options.for_builds;
  incoming.for_tasks = job.options.for_tasks;
  // An image that the index lists gets its names from assign_names() below, because a concurrent pull may add
  // another variant meanwhile. Any other image gets them now.
  if (!can_be_variant) {
    incoming.tags = source.tags;
    incoming.repo_digests = source.repo_digests;
  }
  CO_TRY(job.id, co_await images_.add_incoming(std::move(incoming)));
  if (!can_be_variant) co_return Result<>{};
  CO_TRY(const std::string id, store.assign_names(source, job.id));
  co_await pull_attestations(client_, session, images_, layers_, id);
  co_return Result<>{};
}

// Downloads the missing layer blobs concurrently, and unpacks the layers as their blobs arrive.
Task<Result<>> ImagePuller::fetch_layers(RegistrySession& session, Job& job) {
  const size_t count = job.image.layer_digests.size();
  job.ready.assign(count, false);
  job.existed.assign(count, false);
  job.result = {};
  job.cancel = std::make_shared<CancelToken>();
  // The layers get their own token: a failed layer cancels the others, but not the pull from the next
  // endpoint.
  const auto caller_cancel = job.options.cancel;
  caller_cancel->on_cancel(job.cancel.get(), [layers_cancel = job.cancel] { layers_cancel->cancel(); });
  session.cancel = job.cancel;
  for (size_t i = 0; i < count; ++i) {
    job.ready[i] = layers_.has_blob(job.image.layer_digests[i]);
    job.existed[i] = job.ready[i] && images_.layer(job.image.chain_ids[i]);
    if (job.existed[i])
      job.report_layer_done(i, "Already exists");
    else
      job.report_status(job.layer_id(i), "Pulling fs layer");
  }
  Scope downloads;
  for (size_t i = 0; i < count; ++i)
    if (!job.ready[i]) downloads.spawn(fetch_layer(session, job, i));
  const LayerWork unpack = std::bind_front(&ImagePuller::unpack_layer, this, std::ref(job));
  (void)co_await for_each_layer(count, unpack);  // The job records the first error.
  co_await downloads.join();
  caller_cancel->remove_callback(job.cancel.get());
  session.cancel = caller_cancel;
  co_return job.result;
}

// Waits for the layer's download and then unpacks it. It does nothing if the layer exists already, or if the
// pull has failed or was cancelled meanwhile.
Task<Result<>> ImagePuller::unpack_layer(Job& job, size_t layer_index) {
  while (!job.ready[layer_index] && job.is_active()) (void)co_await job.changed.wait(loop_);
  if (!job.is_active() || job.existed[layer_index]) co_return Result<>{};

  const int64_t size = job.manifest_info.layer_sizes[layer_index];
  const auto progress = [&job, layer_index, size](int64_t bytes) {
    job.report_status(job.layer_id(layer_index), "Extracting", std::max<int64_t>(1, bytes), size);
  };
  progress(0);
  Result<> unpacked;
  // Images::add_incoming() checks a new blob of a layer that is unpacked already.
  if (!images_.layer(job.image.chain_ids[layer_index]))
    unpacked = co_await images_.layers().unpack(job.image, layer_index, BlobVerification::kVerify, progress);
  if (!unpacked) {
    job.abort(wrap("failed to register layer", unpacked.error()));
    co_return job.result;
  }
  job.report_status(job.layer_id(layer_index), "Extracting", size, size);
  job.report_layer_done(layer_index, "Pull complete");
  co_return Result<>{};
}

// Gets one layer's blob into the content store and marks the layer as ready, or aborts the job. Concurrent
// pulls share one download of a blob. When it ends, the waiters check the store and retry if it failed.
Task<void> ImagePuller::fetch_layer(RegistrySession& session, Job& job, size_t layer_index) {
  const std::string digest = job.image.layer_digests[layer_index];
  Result<> result;
  while (!layers_.has_blob(digest) && job.is_active()) {
    if (auto other = fetching_.find(digest); other != fetching_.end()) {
      const auto event = other->second;
      co_await event->wait(loop_, std::nullopt, job.cancel.get());
      continue;
    }
    const auto event = fetching_[digest] = std::make_shared<Event>();
    result = co_await download(session, job, layer_index);
    fetching_.erase(digest);
    event->notify(loop_);
    if (!result) break;
  }
  if (!result) job.abort(result.error());
  if (result && layers_.has_blob(digest)) {
    job.ready[layer_index] = true;
    job.report_status(job.layer_id(layer_index), "Download complete");
  }
  job.changed.notify(loop_);
}

// Downloads one layer blob into the content store, once max-concurrent-downloads allows it.
Task<Result<>> ImagePuller::download(RegistrySession& session, Job& job, size_t layer_index) {
  if (!slots_.has_free_slot()) job.report_status(job.layer_id(layer_index), "Waiting");
  co_await slots_.acquire(loop_);
  const std::string dir = layers_.new_ingest_dir();
  auto result = job.cancel->is_cancelled()
                    ? Result<>(fail(Code::kCancelled, "context canceled"))
                    : co_await download_with_resume(session, job, layer_index, dir + "/blob");
  co_await layers_.remove_ingest_dir(dir);
  slots_.release(loop_);
  co_return result;
}

static int64_t file_size_or_zero(const std::string& file) {
  std::error_code error;
  const auto size = std::filesystem::file_size(file, error);
  return error ? 0 : static_cast<int64_t>(size);
}

// Downloads a layer blob to `file`, verifies it and moves it into the content store. A broken download
// resumes where it stopped, and only consecutive attempts without progress count against
// max-download-attempts.
Task<Result<>> ImagePuller::download_with_resume(RegistrySession& session, Job& job, size_t layer_index,
                                                 std::string file) {
  const std::string digest = job.image.layer_digests[layer_index], id = job.layer_id(layer_index);
  const int64_t size = job.manifest_info.layer_sizes[layer_index];
  const int max_attempts = std::max(1, client_.options().max_download_attempts);
  for (int stalled_attempts = 0;;) {
    const int64_t size_before = file_size_or_zero(file);
    HttpClientRequest request{
        .url = session.url("/blobs/" + digest), .save_file = file, .resume = true, .limit_bytes = size};
    request.progress = [&job, id, size](int64_t bytes) { job.report_status(id, "Downloading", bytes, size); };
    log::debug("downloading a layer", {{"digest", digest}, {"offset", size_before}, {"size", size}});
    // The client makes one attempt, because this loop does the retries.
    auto response = co_await client_.call(session, request, /*attempts=*/1);
    // Status 206 continues a partial file. Server errors, 429 and connection failures are retried below.
    if (response && (response->status == 200 || response->status == 206)) {
      job.report_status(id, "Verifying Checksum");
      if (response->digest == digest) co_return layers_.adopt_blob(file, digest);
      if (size_before == 0)
        co_return fail(Code::kInvalid, "filesystem layer verification failed for digest " + digest);
      ::unlink(file.c_str());                          // the resumed data may belong to another file
    } else if (response && response->status == 416) {  // the resume offset is past the blob's end
      ::unlink(file.c_str());
    } else if (response && response->status < 500 && response->status != 429) {
      co_return fail(response_error(*response, request.method, request.url));
    } else if (!response && response.error().code != Code::kTimeout &&
               response.error().code != Code::kUnavailable) {
      co_return std::unexpected(response.error());
    }
    stalled_attempts = file_size_or_zero(file) > size_before ? 0 : stalled_attempts + 1;
    if (stalled_attempts >= max_attempts)
      co_return response ? fail(response_error(*response, request.method, request.url))
                         : std::unexpected(response.error());
    CO_TRY(const Duration delay, client_.retry_delay(response, 1s * std::max(1, stalled_attempts)));
    log::debug("retrying a layer download", {{"digest", digest},
                                             {"stalled_attempts", stalled_attempts},
                                             {"error", response ? "status " + std::to_string(response->status)
                                                                : response.error().message}});
    job.report_status(id, retrying_text(delay));
    CO_TRYV(co_await client_.sleep_before_retry(session, delay));
  }
}

static ProgressLine pull_summary(bool newer, const std::string& name) {
  return {.status =
              (newer ? "Status: Downloaded newer image for " : "Status: Image is up to date for ") + name};
}

// Pulls one tag or digest. The caller reports the summary.
Task<Result<>> ImagePuller::run(Job& job) {
  log::debug("pulling an image", {{"image", job.ref.familiar()}, {"platform", job.options.platform.text()}});
  std::function<Task<Result<>>(RegistrySession&)> work = [this,
                                                          &job](RegistrySession& session) -> Task<Result<>> {
    job.session = &session;
    Result<> fetched = co_await fetch(session, job);
    job.session = nullptr;
    co_return fetched;
  };
  CO_TRYV(
      co_await client_.try_endpoints(job.ref, /*push=*/false, job.options.auth, job.options.cancel, work));
  job.report_status("", "Digest: " + job.top.digest);
  events_.publish("image", "pull", job.ref.familiar(), {{"name", job.ref.familiar_name()}});
  log::info("pulled image",
            {{"image", job.ref.familiar()}, {"digest", job.top.digest}, {"newer", job.newer}});
  co_return Result<>{};
}

Task<Result<std::string>> ImagePuller::pull(ImageRef ref, PullOptions options, ProgressCallback report) {
  Job job{.ref = std::move(ref), .options = std::move(options), .report = std::move(report)};
  CO_TRYV(co_await run(job));
  if (job.report) job.report(pull_summary(job.newer, job.ref.familiar()));
  co_return job.id;
}

Task<Result<>> ImagePuller::pull_all(ImageRef ref, PullOptions options, ProgressCallback report) {
  std::vector<std::string> tags;
  std::function<Task<Result<>>(RegistrySession&)> work = [this,
                                                          &tags](RegistrySession& session) -> Task<Result<>> {
    CO_TRY(tags, co_await client_.list_tags(session));
    co_return Result<>{};
  };
  auto listed = co_await client_.try_endpoints(ref, /*push=*/false, options.auth, options.cancel, work);
  if (!listed) co_return std::unexpected(to_pull_error(ref, listed.error(), options.auth));
  bool newer = false;
  for (const auto& tag : tags) {
    ref.tag = tag;
    ref.digest.clear();
    Job job{.ref = ref, .options = options, .report = report};
    CO_TRYV(co_await run(job));
    newer |= job.newer;
  }
  report(pull_summary(newer, ref.familiar_name()));
  co_return Result<>{};
}

// Pulls without progress. If the tag exists locally, resolving it has a deadline, but the download has none.
Task<Result<std::string>> ImagePuller::pull_with_timeout(ImageRef ref, PullOptions options) {
  if (!ref.digest.empty() || !images_.find(ref.familiar()))
    co_return co_await pull(std::move(ref), std::move(options), {});
  Job job{.ref = std::move(ref), .options = std::move(options)};
  ResolveDeadline deadline(loop_, job.options.cancel,
                           [&job] { return job.session && job.session->responded; });
  job.options.cancel = deadline.token();
  // kPullStarted is reported once the manifest is resolved.
  job.report = [&deadline](const ProgressLine& line) {
    if (line.kind == ProgressLine::Kind::kPullStarted) deadline.stop();
  };
  const Result<> pulled = co_await run(job);
  if (const auto limit = deadline.exceeded_limit())
    co_return fail(Code::kTimeout, "registry " + job.ref.domain + " did not respond within " +
                                       std::to_string(limit->count()) + " seconds");
  CO_TRYV(pulled);
  co_return job.id;
}

Task<Result<std::string>> ImagePuller::pull_for_task(std::string reference, std::string auth,
                                                     std::shared_ptr<CancelToken> cancel) {
  CO_TRY(ImageRef ref, parse_tagged_reference(reference));
  PullOptions options;
  options.cancel = std::move(cancel);
  options.for_tasks = true;
  CO_TRY(options.auth, parse_registry_auth(auth));
  CO_TRY(const std::string id, co_await pull_with_timeout(ref, std::move(options)));
  if (!ref.tag.empty() && !ref.digest.empty()) {  // a pinned image also gets its tag
    // `id` identifies the image of one platform. If the store has other variants of the same index, the
    // reference resolves to their multi-platform image, and that image must get the tag.
    const auto pinned = images_.resolve(ref.familiar());
    const std::string pinned_id = pinned ? pinned->id() : id;
    ref.digest.clear();
    const auto tagged = images_.resolve(ref.familiar());
    if (!tagged || tagged->id() != pinned_id)
      CO_TRYV(images_.tag(pinned_id, ref.familiar(), Images::TaggedBy::kSwarm));
  }
  co_return id;
}

// Fetches the config that `manifest` refers to, and returns the image's metadata without storing anything.
Task<Result<Image>> ImagePuller::fetch_config_of(RegistrySession& session, std::string manifest) {
  CO_TRY(const ManifestInfo manifest_info, parse_manifest(manifest));
  CO_TRY(const std::string text, co_await fetch_config(session, manifest_info));
  CO_TRY(Image image, image_from_config(text, manifest_info.config_digest, layers_));
  image.layer_digests = manifest_info.layer_digests;
  image.manifest_digest = layers_.sha256(manifest);
  image.manifest = std::move(manifest);
  co_return image;
}

Task<Result<std::vector<Image>>> ImagePuller::fetch_configs(ImageRef ref, RegistryAuth auth,
                                                            std::shared_ptr<CancelToken> cancel) {
  static constexpr size_t kMaxIndexEntries = 256;
  std::vector<Image> out;
  std::function<Task<Result<>>(RegistrySession&)> work = [&](RegistrySession& session) -> Task<Result<>> {
    out.clear();
    auto top = co_await fetch_manifest(session, ref.digest.empty() ? ref.tag : ref.digest);
    if (!top) co_return std::unexpected(to_pull_error(ref, top.error(), auth));
    CO_TRY(const auto entries, parse_index(top->text));
    if (!entries) {
      CO_TRY(out.emplace_back(), co_await fetch_config_of(session, top->text));
      co_return Result<>{};
    }
    if (entries->size() > kMaxIndexEntries)
      co_return fail(Code::kTooLarge, "the image index has more than 256 entries");
    for (const auto& entry : *entries) {
      CO_TRY(auto fetched, co_await fetch_manifest(session, entry.digest));
      CO_TRY(out.emplace_back(), co_await fetch_config_of(session, std::move(fetched.text)));
    }
    co_return Result<>{};
  };
  // `work` runs again for each endpoint that is tried.
  CO_TRYV(co_await client_.try_endpoints(ref, /*push=*/false, auth, cancel, work));
  co_return out;
}

Task<Result<DistributionInfo>> ImagePuller::describe(ImageRef ref, RegistryAuth auth,
                                                     std::shared_ptr<CancelToken> cancel) {
  Job job{.ref = ref, .options = {.auth = auth, .cancel = cancel}};
  DistributionInfo out;
  std::function<Task<Result<>>(RegistrySession&)> work = [this, &job,
                                                          &out](RegistrySession& session) -> Task<Result<>> {
    auto top = co_await fetch_manifest(session, job.reference());
    if (!top) co_return std::unexpected(to_pull_error(job.ref, top.error(), job.options.auth));
    out = {top->digest, top->media_type, top->text.size(), {}};
    CO_TRY(const auto entries, parse_index(top->text));
    if (entries) {
      for (const auto& e : *entries) out.platforms.push_back(e.platform);
      co_return Result<>{};
    }
    CO_TRY(const ManifestInfo manifest_info, parse_manifest(top->text));
    CO_TRY(const std::string text, co_await fetch_config(session, manifest_info));
    CO_TRY(const Image image, image_from_config(text, manifest_info.config_digest, layers_));
    out.platforms.push_back(platform_of(image));
    co_return Result<>{};
  };
  auto result = co_await client_.try_endpoints(ref, /*push=*/false, auth, cancel, work);
  if (!result) co_return std::unexpected(result.error());
  co_return out;
}

}  // namespace panal
