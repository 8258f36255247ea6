#include "engine/images/push.h"

#include <algorithm>
#include <filesystem>

#include "base/text.h"
#include "engine/images/multi_platform_store.h"
#include "engine/images/registry/request.h"
#include "image/index_entries.h"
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

// Where a document is pushed to, and for whom.
struct ImagePusher::Target {
  ImageRef ref;
  RegistryAuth auth;
  std::shared_ptr<CancelToken> cancel;
  ProgressCallback report;

  // The same repository, for a document that is pushed by digest.
  Target untagged() const {
    Target copy = *this;
    copy.ref.tag.clear();
    return copy;
  }
};

// Maps blob digests to other repositories of the same registry that are known to have them.
std::map<std::string, std::string> ImagePusher::mount_sources(const ImageRef& ref) const {
  std::map<std::string, std::string> out;
  for (const NamedImage& named : images_.catalog().list())
    for (const auto& repo_digest : named.repo_digests()) {
      const auto other = parse_reference(repo_digest);
      if (!other || other->domain != ref.domain || other->path == ref.path) continue;
      for (const NamedImage& variant : images_.catalog().variants_of(named)) {
        const Image image = stored_content(variant, layers_);
        for (const auto& digest : image.layer_digests) out.emplace(digest, other->path);
        if (image.pushed_manifest.empty()) continue;
        if (const auto manifest_info = parse_manifest(image.pushed_manifest))
          for (const auto& digest : manifest_info->layer_digests) out.emplace(digest, other->path);
      }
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
    // The layer is compressed during the upload. If an earlier push has recorded the resulting digest, the
    // uploader can check for the blob or mount it without compressing anything.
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

// Sends a first request, which tests the endpoint and obtains one token for all layers. That token also
// covers the repositories to mount from. If the token service rejects those scopes, the probe is repeated
// without them, and no blob is mounted.
Task<Result<>> ImagePusher::probe_registry(RegistrySession& session, Job& job) {
  const std::vector<std::string> own_scopes = session.scopes;
  // Mounting a blob needs only pull access to the repository that has it.
  for (const auto& upload : job.uploads)
    if (const std::string scope = repository_scope(upload.mount_from, /*push=*/false);
        !upload.mount_from.empty() && std::ranges::find(session.scopes, scope) == session.scopes.end())
      session.scopes.push_back(scope);
  for (;;) {
    // The probe asks for the empty blob. Both 200 and 404 show that the registry has accepted the request.
    HttpClientRequest probe{.method = "HEAD", .url = session.url("/blobs/" + layers_.sha256(""))};
    auto response = co_await client_.call(session, probe);
    if (response && response->status >= 500) {
      probe.method = "GET";  // the response to HEAD has no message
      response = co_await client_.call(session, probe, /*attempts=*/1);
    }
    if (response && (response->status == 200 || response->status == 404)) co_return Result<>{};
    const Error error = response ? response_error(*response, probe.method, probe.url) : response.error();
    const bool rejected = error.code != Code::kUnavailable && error.code != Code::kCancelled;
    // Another attempt can help only if the request was rejected and still had the additional scopes.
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

// Uploads one layer once a transfer slot is free. It stores the outcome in `job.sent`, or in `job.result` if
// this is the first layer that fails.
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

// Pushes the job's content to one endpoint: the layers concurrently, then the other blobs, and the manifest
// last.
Task<Result<>> ImagePusher::send(RegistrySession& session, Job& job) {
  session.on_status = [&job](const std::string& status) {
    if (job.report) job.report({.id = job.ref.tag, .status = status});
  };
  CO_TRYV(co_await probe_registry(session, job));
  job.result = {};
  job.sent.assign(job.uploads.size(), {});
  // The layers get their own token: a failed layer cancels the others, but not the caller's operation.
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
  // The pin keeps garbage collection from deleting the blobs during the push.
  const Images::Pin pin(images_, blobs);
  CO_TRYV(prepare(job));
  // Docker lists the layers from the top down.
  for (size_t i = job.content.layers.size(); i-- > 0;) job.report_layer(i, {.status = "Preparing"});
  std::function<Task<Result<>>(RegistrySession&)> work = [this, &job](RegistrySession& session) {
    return send(session, job);
  };
  CO_TRYV(co_await client_.try_endpoints(ref, /*push=*/true, std::move(auth), cancel, work));
  co_return std::move(job.manifest);
}

// Inserts `name` into a sorted list. Returns false if the list has it already.
static bool insert_name(std::vector<std::string>& names, const std::string& name) {
  const auto position = std::ranges::lower_bound(names, name);
  if (position != names.end() && *position == name) return false;
  names.insert(position, name);
  return true;
}

// Records the form in which a registry has the image. `repo_digest` is empty if it is there only as a
// variant.
static Result<> record_push(ImageCatalog& catalog, const std::string& id, const std::string& repo_digest,
                            const std::string& manifest, const std::string& digest) {
  if (!catalog.get(id)) return {};  // removed during the push
  return catalog.update(id, [&](Image& image) {
    const bool is_new_name = !repo_digest.empty() && insert_name(image.repo_digests, repo_digest);
    const bool is_new_manifest = digest != image.manifest_digest && digest != image.pushed_digest;
    if (is_new_manifest) {
      image.pushed_manifest = manifest;
      image.pushed_digest = digest;
    }
    return is_new_name || is_new_manifest;
  });
}

// Records the form in which a registry has a multi-platform image, and gives the image its repository digest.
// `manifests` are the pushed manifests of the variants, by the digests under which the record lists them.
static Result<> record_index_push(ImageCatalog& catalog, const std::string& id, const std::string& repository,
                                  const std::string& index, const std::string& digest,
                                  const std::map<std::string, std::string>& manifests) {
  const auto found = catalog.multi_platform().find(id);
  if (found == catalog.multi_platform().end()) return {};  // removed during the push
  MultiPlatformImage record = found->second;
  insert_name(record.repo_digests, repository + "@" + digest);
  // The record's ID is the digest of its stored index, so only an index that differs needs to be kept.
  if (digest != id) {
    record.pushed_index = index;
    record.pushed_digest = digest;
  }
  for (ImageVariant& variant : record.variants)
    if (const auto pushed = manifests.find(variant.digest);
        pushed != manifests.end() && pushed->second != variant.manifest)
      variant.pushed_manifest = pushed->second;
  return catalog.put(std::move(record));
}

// Returns whether the layers must be pushed as they are stored, without compressing any of them. A manifest
// or an index from a registry is pushed unchanged, because users refer to the image by its digest. So is an
// index with attestations, which refer to the digests of its manifests.
static bool keeps_compression(const NamedImage& named) {
  if (named.multi ? !named.multi->attestations.empty() : !named.image->index.empty()) return true;
  return std::ranges::any_of(named.repo_digests(), [&](const std::string& repo_digest) {
    return repo_digest.ends_with("@" + named.local_digest());
  });
}

// Pushes the layers, config and manifest of one platform, and returns the manifest.
Task<Result<std::string>> ImagePusher::push_variant(Image image, bool as_stored, Target target) {
  PushContent content{.as_stored = as_stored};
  for (size_t i = 0; i < image.layer_digests.size(); ++i)
    content.layers.push_back({image.layer_digests[i], image.diff_ids[i]});
  content.documents = [&image](const std::vector<LayerBlob>& sent) -> Result<PushContent::Documents> {
    TRY(std::string manifest, manifest_with_layers(image.manifest, sent));
    TRY(manifest, manifest_with_annotations(manifest, image.annotations));
    return PushContent::Documents{{image.config_json}, std::move(manifest)};
  };
  co_return co_await push_content(target.ref, std::move(content), target.auth, target.cancel, target.report);
}

Task<Result<>> ImagePusher::push_attestation(ImageAttestation attestation, Target target) {
  PushContent content{.as_stored = true};
  // The blobs are uploaded like layers. They have no diff ID, so the digest labels their progress lines.
  for (const auto& digest : attestation.blobs) content.layers.push_back({digest, digest});
  content.documents = [&attestation](const std::vector<LayerBlob>&) -> Result<PushContent::Documents> {
    return PushContent::Documents{{}, attestation.manifest};
  };
  CO_TRYV(co_await push_content(target.ref, std::move(content), target.auth, target.cancel, target.report));
  co_return Result<>{};
}

// Pushes an index whose manifests the registry already has.
Task<Result<std::string>> ImagePusher::push_document(std::string text, Target target) {
  PushContent content;
  content.documents = [&text](const std::vector<LayerBlob>&) -> Result<PushContent::Documents> {
    return PushContent::Documents{{}, text};
  };
  co_return co_await push_content(target.ref, std::move(content), target.auth, target.cancel, target.report);
}

// Pushes the variants and attestations by digest and then the index, which it returns. A registry rejects an
// index whose manifests it lacks, so the platforms that are missing here are left out.
Task<Result<std::string>> ImagePusher::push_multi_platform(std::string id, Target target) {
  CO_TRY(const NamedImage named, images_.resolve(id));
  const MultiPlatformImage record = *named.multi;
  const bool as_stored = keeps_compression(named);
  std::vector<Image> contents;
  for (const NamedImage& variant : images_.catalog().variants_of(named))
    contents.push_back(stored_content(variant, layers_));
  const Images::Pin pin(images_, record.blobs());

  std::map<std::string, std::string> manifests;
  std::map<std::string, IndexEntry> pushed;
  for (size_t i = 0; i < contents.size(); ++i) {
    CO_TRY(const std::string manifest, co_await push_variant(contents[i], as_stored, target.untagged()));
    const std::string digest = layers_.sha256(manifest);
    CO_TRYV(record_push(images_.catalog(), contents[i].id, /*repo_digest=*/"", manifest, digest));
    manifests[record.variants[i].digest] = manifest;
    pushed[record.variants[i].digest] = make_index_entry(manifest, digest, {});
  }
  for (const ImageAttestation& attestation : record.attestations) {
    CO_TRYV(co_await push_attestation(attestation, target.untagged()));
    pushed[attestation.digest] = make_index_entry(attestation.manifest, attestation.digest, {});
  }

  std::vector<std::string> missing;
  for (const IndexEntry& entry : list_images(record.index))
    if (!pushed.contains(entry.digest)) missing.push_back(entry.platform.text());
  if (!missing.empty() && target.report)
    target.report({.status = "Not pushing platforms that are not stored here: " + join(missing, ", ")});
  CO_TRY(const std::string index, rewrite_index(record.index, pushed));
  CO_TRYV(co_await push_document(index, target));
  CO_TRYV(record_index_push(images_.catalog(), id, target.ref.familiar_name(), index, layers_.sha256(index),
                            manifests));
  co_return index;
}

Task<Result<std::string>> ImagePusher::push_image(std::string id, ImageRef ref, RegistryAuth auth,
                                                  std::shared_ptr<CancelToken> cancel,
                                                  ProgressCallback report) {
  Target target{ref, std::move(auth), std::move(cancel), std::move(report)};
  CO_TRY(const NamedImage named, images_.resolve(id));
  id = named.id();
  if (named.multi) co_return co_await push_multi_platform(id, std::move(target));
  CO_TRY(const std::string manifest, co_await push_variant(*named.image, keeps_compression(named), target));
  const std::string digest = layers_.sha256(manifest);
  CO_TRYV(record_push(images_.catalog(), id, ref.familiar_name() + "@" + digest, manifest, digest));
  co_return manifest;
}

Task<Result<std::string>> ImagePusher::push_index(std::vector<PlatformImage> images, ImageRef ref,
                                                  RegistryAuth auth, std::shared_ptr<CancelToken> cancel,
                                                  ProgressCallback report) {
  const Target target{std::move(ref), auth, cancel, report};
  const ImageRef by_digest = target.untagged().ref;
  std::vector<IndexEntry> entries;
  for (const auto& image : images) {
    CO_TRY(const std::string manifest, co_await push_image(image.id, by_digest, auth, cancel, report));
    entries.push_back(make_index_entry(manifest, layers_.sha256(manifest), image.platform));
  }
  co_return co_await push_document(make_index(entries), target);
}

// Pushes the image that has the target's tag, and returns the document that the tag then refers to.
Task<Result<std::string>> ImagePusher::push_tag(std::optional<ImagePlatform> platform, Target target) {
  const std::string name = target.ref.familiar();
  CO_TRY(const NamedImage named, images_.resolve(name));
  const auto selected = platform ? images_.catalog().select_platform(named, *platform) : named;
  if (!selected) co_return missing_platform_error(name, named, *platform);
  // The image is pushed as a whole, unless `platform` selects one variant of a multi-platform image.
  if (!named.multi || !platform)
    co_return co_await push_image(named.id(), target.ref, target.auth, target.cancel, target.report);
  co_return co_await push_variant(stored_content(*selected, layers_), keeps_compression(named), target);
}

Task<Result<>> ImagePusher::push(ImageRef ref, std::optional<ImagePlatform> platform, RegistryAuth auth,
                                 std::shared_ptr<CancelToken> cancel, ProgressCallback report) {
  if (!ref.digest.empty()) co_return fail(Code::kInvalid, "cannot push a digest reference");
  report({.status = "The push refers to repository [" + ref.domain + "/" + ref.path + "]"});
  std::vector<ImageRef> refs;
  bool has_repository = false;
  for (const NamedImage& image : images_.catalog().list())
    for (const auto& tag : image.tags())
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
    Target target{local_ref, auth, cancel, report};
    CO_TRY(const std::string manifest, co_await push_tag(platform, std::move(target)));
    const std::string digest = layers_.sha256(manifest);
    const auto size = static_cast<int64_t>(manifest.size());
    report({.status = local_ref.tag + ": digest: " + digest + " size: " + std::to_string(size)});
    // This repeats the result in structured form, for programs that read the progress stream.
    report({.tag = local_ref.tag, .digest = digest, .size_bytes = size});
    events_.publish("image", "push", local_ref.familiar(), {{"name", local_ref.familiar_name()}});
  }
  co_return Result<>{};
}

}  // namespace panal
