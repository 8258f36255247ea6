#include "engine/images/push.h"

#include <algorithm>
#include <filesystem>

#include "engine/images/registry/request.h"
#include "image/reference.h"

namespace panal {

struct ImagePusher::Job {
  ImageRef ref;
  PushContent content;
  std::shared_ptr<CancelToken> cancel;
  ProgressCallback report;
  std::vector<BlobUpload> uploads;  // one for each layer
  std::vector<LayerBlob> sent;      // as the registry stores them
  Result<> result;
  std::string manifest;

  void report_layer(size_t layer_index, ProgressLine line) const {
    line.id = short_digest(content.layers[layer_index].diff_id);
    if (report) report(std::move(line));
  }
};

// Maps blob digests to other repositories of the same registry that are known to have them.
std::map<std::string, std::string> ImagePusher::mount_sources(const ImageRef& ref) const {
  std::map<std::string, std::string> out;
  for (const auto& [id, image] : images_.all())
    for (const auto& repo_digest : image.repo_digests) {
      const auto other = parse_reference(repo_digest);
      if (!other || other->domain != ref.domain || other->path == ref.path) continue;
      for (const auto& digest : image.layer_digests) out.emplace(digest, other->path);
      if (image.pushed_manifest.empty()) continue;
      if (const auto manifest_info = parse_manifest(image.pushed_manifest))
        for (const auto& digest : manifest_info->layer_digests) out.emplace(digest, other->path);
    }
  return out;
}

// Fills in `job.uploads`: for each layer, its file, whether to compress it, and a repository to mount it
// from.
Result<> ImagePusher::prepare(Job& job) const {
  const auto sources = mount_sources(job.ref);
  for (const auto& layer : job.content.layers) {
    if (!layers_.has_blob(layer.blob))
      return fail(Code::kInternal,
                  "blob " + layer.blob + " is missing from the content store: pull or build the image again");
    const std::string file = layers_.blob_path(layer.blob);
    std::error_code error;
    const auto size = static_cast<int64_t>(std::filesystem::file_size(file, error));
    BlobUpload upload{.blob = describe_layer_blob(file, layer.blob, size), .file = file, .file_bytes = size};
    if (upload.blob.compression.empty() && !job.content.as_stored) {
      upload.blob = images_.layers().find_pushed(layer.diff_id);
      upload.gzip_of = layer.diff_id;
    }
    if (const auto found = sources.find(upload.blob.digest); found != sources.end())
      upload.mount_from = found->second;
    job.uploads.push_back(std::move(upload));
  }
  return {};
}

// The first request selects the endpoint and obtains one token for all layers. That token also covers the
// repositories to mount from. If the token service rejects those scopes, the probe is repeated without them.
Task<Result<>> ImagePusher::probe_registry(RegistrySession& session, Job& job) {
  const std::vector<std::string> own_scopes = session.scopes;
  for (const auto& upload : job.uploads)
    if (const std::string scope = repository_scope(upload.mount_from, false);
        !upload.mount_from.empty() && std::ranges::find(session.scopes, scope) == session.scopes.end())
      session.scopes.push_back(scope);
  for (;;) {
    // The probe asks for the empty blob. Both 200 and 404 show that the registry has accepted the request.
    HttpClientRequest probe{.method = "HEAD", .url = session.url("/blobs/" + layers_.sha256(""))};
    auto response = co_await client_.call(session, probe);
    if (response && response->status >= 500) {
      probe.method = "GET";  // the response to HEAD has no message
      response = co_await client_.call(session, probe, 1);
    }
    if (response && (response->status == 200 || response->status == 404)) co_return Result<>{};
    const Error error = response ? response_error(*response, probe.method, probe.url) : response.error();
    const bool rejected = error.code != Code::kUnavailable && error.code != Code::kCancelled;
    if (!rejected || session.scopes.size() == own_scopes.size()) {
      // The upload is rejected for the same reason, and that response contains the registry's message.
      if (response && response->status < 500) co_return Result<>{};
      co_return fail(error);
    }
    session.scopes = own_scopes;
    session.authorization.clear();
    session.redirect_authorizations.clear();
    for (auto& upload : job.uploads) upload.mount_from.clear();
  }
}

Task<void> ImagePusher::send_layer(RegistrySession& session, Job& job, size_t layer_index) {
  if (!slots_.has_free_slot()) job.report_layer(layer_index, {.status = "Waiting"});
  co_await slots_.acquire(loop_);
  if (!session.cancel->is_cancelled()) {
    const ProgressCallback on_status = [&job, layer_index](ProgressLine line) {
      job.report_layer(layer_index, std::move(line));
    };
    BlobUploader uploader(client_, session);
    auto sent = co_await uploader.send(job.uploads[layer_index], on_status);
    if (sent) {
      job.sent[layer_index] = *sent;
    } else if (job.result) {
      job.result = std::unexpected(sent.error());
      session.cancel->cancel();  // stops the other layers
    }
  }
  slots_.release(loop_);
}

Task<Result<>> ImagePusher::send(RegistrySession& session, Job& job) {
  session.on_status = [&job](const std::string& status) {
    if (job.report) job.report({.id = job.ref.tag, .status = status});
  };
  CO_TRYV(co_await probe_registry(session, job));
  job.result = {};
  job.sent.assign(job.uploads.size(), {});
  const auto layers_cancel = std::make_shared<CancelToken>();
  job.cancel->on_cancel(layers_cancel.get(), [layers_cancel] { layers_cancel->cancel(); });
  session.cancel = layers_cancel;
  Scope scope;
  for (size_t i = 0; i < job.uploads.size(); ++i) scope.spawn(send_layer(session, job, i));
  co_await scope.join();
  job.cancel->remove_callback(layers_cancel.get());
  session.cancel = job.cancel;
  if (job.cancel->is_cancelled()) co_return fail(Code::kCancelled, "context canceled");
  CO_TRYV(job.result);
  for (size_t i = 0; i < job.uploads.size(); ++i)
    if (!job.uploads[i].gzip_of.empty()) images_.layers().record_pushed(job.uploads[i].gzip_of, job.sent[i]);
  CO_TRY(PushContent::Documents documents, job.content.documents(job.sent));
  BlobUploader uploader(client_, session);
  for (auto& text : documents.blobs) {
    BlobUpload upload{.blob = {layers_.sha256(text), static_cast<int64_t>(text.size()), ""}};
    upload.text = std::move(text);
    CO_TRYV(co_await uploader.send(std::move(upload)));
  }
  job.manifest = std::move(documents.manifest);
  co_return co_await uploader.send_manifest(job.ref.tag.empty() ? layers_.sha256(job.manifest) : job.ref.tag,
                                            job.manifest);
}

Task<Result<std::string>> ImagePusher::push_content(ImageRef ref, PushContent content, RegistryAuth auth,
                                                    std::shared_ptr<CancelToken> cancel,
                                                    ProgressCallback report) {
  Job job{.ref = ref, .content = std::move(content), .cancel = cancel, .report = std::move(report)};
  std::vector<std::string> blobs;
  blobs.reserve(job.content.layers.size());
  for (const auto& layer : job.content.layers) blobs.push_back(layer.blob);
  const Images::Pin pin(images_, blobs);
  CO_TRYV(prepare(job));
  for (size_t i = job.content.layers.size(); i-- > 0;) job.report_layer(i, {.status = "Preparing"});
  std::function<Task<Result<>>(RegistrySession&)> work = [this, &job](RegistrySession& session) {
    return send(session, job);
  };
  CO_TRYV(co_await client_.try_endpoints(ref, true, std::move(auth), cancel, work));
  co_return std::move(job.manifest);
}

// Records that `repository`, such as "localhost:5000/app", has the image with this manifest.
static Result<> record_push(ImageCatalog& catalog, const std::string& id, const std::string& repository,
                            const std::string& manifest, const std::string& digest) {
  if (!catalog.get(id)) return {};  // removed during the push
  return catalog.update(id, [&](Image& image) {
    const std::string repo_digest = repository + "@" + digest;
    const bool is_new_name = std::ranges::find(image.repo_digests, repo_digest) == image.repo_digests.end();
    const bool is_new_manifest = digest != image.manifest_digest && digest != image.pushed_digest;
    if (is_new_name) {
      image.repo_digests.push_back(repo_digest);
      std::ranges::sort(image.repo_digests);
    }
    if (is_new_manifest) {
      image.pushed_manifest = manifest;
      image.pushed_digest = digest;
    }
    return is_new_name || is_new_manifest;
  });
}

// A manifest from a registry is pushed unchanged, because users refer to the image by its digest.
static bool has_registry_manifest(const Image& image) {
  return !image.index.empty() || std::ranges::any_of(image.repo_digests, [&](const std::string& repo_digest) {
    return repo_digest.ends_with("@" + image.manifest_digest);
  });
}

Task<Result<std::string>> ImagePusher::push_image(std::string id, ImageRef ref, RegistryAuth auth,
                                                  std::shared_ptr<CancelToken> cancel,
                                                  ProgressCallback report) {
  CO_TRY(const Image* found, images_.find(id));
  const Image image = *found;
  PushContent content{.as_stored = has_registry_manifest(image)};
  for (size_t i = 0; i < image.layer_digests.size(); ++i)
    content.layers.push_back({image.layer_digests[i], image.diff_ids[i]});
  content.documents = [&image](const std::vector<LayerBlob>& sent) -> Result<PushContent::Documents> {
    TRY(std::string manifest, manifest_with_layers(image.manifest, sent));
    TRY(manifest, manifest_with_annotations(manifest, image.annotations));
    return PushContent::Documents{{image.config_json}, std::move(manifest)};
  };
  CO_TRY(const std::string manifest, co_await push_content(ref, std::move(content), std::move(auth),
                                                           std::move(cancel), std::move(report)));
  CO_TRYV(record_push(images_.catalog(), image.id, ref.familiar_name(), manifest, layers_.sha256(manifest)));
  co_return manifest;
}

Task<Result<std::string>> ImagePusher::push_index(std::vector<PlatformImage> images, ImageRef ref,
                                                  RegistryAuth auth, std::shared_ptr<CancelToken> cancel,
                                                  ProgressCallback report,
                                                  std::map<std::string, std::string> annotations) {
  ImageRef by_digest = ref;
  by_digest.tag.clear();
  std::vector<IndexEntry> entries;
  for (const auto& image : images) {
    CO_TRY(const std::string manifest, co_await push_image(image.id, by_digest, auth, cancel, report));
    entries.push_back(make_index_entry(manifest, layers_.sha256(manifest), image.platform));
  }
  PushContent index;
  index.documents = [&](const std::vector<LayerBlob>&) -> Result<PushContent::Documents> {
    TRY(std::string text, manifest_with_annotations(make_index(entries), annotations));
    return PushContent::Documents{{}, std::move(text)};
  };
  co_return co_await push_content(ref, std::move(index), std::move(auth), std::move(cancel),
                                  std::move(report));
}

Task<Result<>> ImagePusher::push(ImageRef ref, std::optional<ImagePlatform>, RegistryAuth auth,
                                 std::shared_ptr<CancelToken> cancel, ProgressCallback report) {
  if (!ref.digest.empty()) co_return fail(Code::kInvalid, "cannot push a digest reference");
  report({.status = "The push refers to repository [" + ref.domain + "/" + ref.path + "]"});
  std::vector<ImageRef> refs;
  bool has_repository = false;
  for (const auto& [id, image] : images_.all())
    for (const auto& tag : image.tags)
      if (auto local_ref = parse_reference(tag);
          local_ref && local_ref->domain == ref.domain && local_ref->path == ref.path) {
        has_repository = true;
        if (ref.tag.empty() || local_ref->tag == ref.tag) refs.push_back(*local_ref);
      }
  if (refs.empty())
    co_return fail(Code::kNotFound,
                   has_repository ? "tag does not exist: " + ref.familiar()
                                  : "An image does not exist locally with the tag: " + ref.familiar_name());
  std::ranges::sort(refs, {}, &ImageRef::tag);
  for (const auto& local_ref : refs) {
    CO_TRY(const Image* image, images_.find(local_ref.familiar()));
    CO_TRY(const std::string manifest, co_await push_image(image->id, local_ref, auth, cancel, report));
    const std::string digest = layers_.sha256(manifest);
    const auto size = static_cast<int64_t>(manifest.size());
    report({.status = local_ref.tag + ": digest: " + digest + " size: " + std::to_string(size)});
    report({.tag = local_ref.tag, .digest = digest, .size_bytes = size});
    events_.publish("image", "push", local_ref.familiar(), {{"name", local_ref.familiar_name()}});
  }
  co_return Result<>{};
}

}  // namespace panal
