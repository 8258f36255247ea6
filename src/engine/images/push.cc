#include "engine/images/push.h"

#include <algorithm>
#include <filesystem>

#include "engine/images/registry/request.h"
#include "image/reference.h"

namespace panal {

struct ImagePush::Job {
  ImageRef ref;
  PushSet set;
  std::shared_ptr<Halt> halt;
  Report report;
  std::vector<Upload> uploads;    // of the layers
  std::vector<PackedLayer> sent;  // as the registry has them
  Result<> outcome;
  std::string manifest;

  void say(size_t at, const std::string& status, int64_t current = 0, int64_t total = 0) const {
    if (report)
      report(
          {.id = short_digest(set.layers[at].diff_id), .status = status, .current = current, .total = total});
  }
};

// Repositories of the same registry that have a blob, as far as this node knows.
std::map<std::string, std::string> ImagePush::repositories(const ImageRef& ref) const {
  std::map<std::string, std::string> out;
  for (const auto& [id, image] : images_.all())
    for (const auto& known : image.repo_digests) {
      const auto other = parse_reference(known);
      if (!other || other->domain != ref.domain || other->path == ref.path) continue;
      for (const auto& digest : image.layer_digests) out.emplace(digest, other->path);
      if (image.pushed.empty()) continue;
      if (const auto parts = parse_manifest(image.pushed))
        for (const auto& digest : parts->layer_digests) out.emplace(digest, other->path);
    }
  return out;
}

Result<> ImagePush::prepare(Job& job) const {
  const auto known = repositories(job.ref);
  for (const auto& layer : job.set.layers) {
    if (!layers_.has_blob(layer.blob))
      return fail(Code::kInternal,
                  "blob " + layer.blob + " is missing from the content store: pull or build the image again");
    const std::string file = layers_.blob_path(layer.blob);
    std::error_code error;
    const auto size = static_cast<int64_t>(std::filesystem::file_size(file, error));
    Upload upload{.blob = packed_layer(file, layer.blob, size), .file = file, .file_bytes = size};
    if (upload.blob.packing.empty() && !job.set.as_stored) {
      upload.blob = images_.sent_layer(layer.diff_id);
      upload.gzip_of = layer.diff_id;
    }
    if (const auto found = known.find(upload.blob.digest); found != known.end())
      upload.elsewhere = found->second;
    job.uploads.push_back(std::move(upload));
  }
  return {};
}

// The first answer decides about the endpoint and brings the token: the layers do not ask for one each. It is
// for the repositories to mount from, too, unless who gives tokens has something against that.
Task<Result<>> ImagePush::reach(RegistrySession& session, Job& job) {
  const std::vector<std::string> own = session.scopes;
  for (const auto& upload : job.uploads)
    if (const std::string scope = repository_scope(upload.elsewhere, false);
        !upload.elsewhere.empty() && std::ranges::find(session.scopes, scope) == session.scopes.end())
      session.scopes.push_back(scope);
  for (;;) {
    HttpCall probe{.method = "HEAD", .url = session.url("/blobs/" + layers_.sha256(""))};
    auto response = co_await client_.call(session, probe);
    if (response && response->status >= 500) {
      probe.method = "GET";  // the response to HEAD has no message
      response = co_await client_.call(session, probe, 1);
    }
    if (response && (response->status == 200 || response->status == 404)) co_return Result<>{};
    const Error error = response ? response_error(*response, probe.method, probe.url) : response.error();
    const bool refused = error.code != Code::kUnavailable && error.code != Code::kCancelled;
    if (!refused || session.scopes.size() == own.size()) {
      // The upload is rejected for the same reason, and that response contains the registry's message.
      if (response && response->status < 500) co_return Result<>{};
      co_return fail(error);
    }
    session.scopes = own;
    session.authorization.clear();
    session.redirect_authorizations.clear();
    for (auto& upload : job.uploads) upload.elsewhere.clear();
  }
}

Task<void> ImagePush::send_layer(RegistrySession& session, Job& job, size_t at) {
  if (!slots_.free()) job.say(at, "Waiting");
  co_await slots_.take(loop_);
  if (!session.halt->halted()) {
    const Uploads::Say say = [&job, at](const std::string& status, int64_t now, int64_t total) {
      job.say(at, status, now, total);
    };
    Uploads uploads(client_, session);
    auto sent = co_await uploads.send(job.uploads[at], say);
    if (sent) {
      job.sent[at] = *sent;
    } else if (job.outcome) {
      job.outcome = std::unexpected(sent.error());
      session.halt->halt();  // the other layers are for nothing
    }
  }
  slots_.give(loop_);
}

Task<Result<>> ImagePush::send(RegistrySession& session, Job& job) {
  session.say = [&job](const std::string& status) {
    if (job.report) job.report({.id = job.ref.tag, .status = status});
  };
  CO_TRYV(co_await reach(session, job));
  job.outcome = {};
  job.sent.assign(job.uploads.size(), {});
  const auto inner = std::make_shared<Halt>();
  job.halt->on_halt(inner.get(), [inner] { inner->halt(); });
  session.halt = inner;
  Scope scope;
  for (size_t i = 0; i < job.uploads.size(); ++i) scope.spawn(send_layer(session, job, i));
  co_await scope.join();
  job.halt->forget(inner.get());
  session.halt = job.halt;
  if (job.halt->halted()) co_return fail(Code::kCancelled, "context canceled");
  CO_TRYV(job.outcome);
  for (size_t i = 0; i < job.uploads.size(); ++i)
    if (!job.uploads[i].gzip_of.empty()) co_await images_.note_sent(job.uploads[i].gzip_of, job.sent[i]);
  CO_TRY(PushSet::Documents documents, job.set.documents(job.sent));
  Uploads uploads(client_, session);
  for (auto& text : documents.blobs) {
    Upload upload{.blob = {layers_.sha256(text), static_cast<int64_t>(text.size()), ""}};
    upload.text = std::move(text);
    CO_TRYV(co_await uploads.send(std::move(upload)));
  }
  job.manifest = std::move(documents.manifest);
  co_return co_await uploads.send_manifest(job.ref.tag.empty() ? layers_.sha256(job.manifest) : job.ref.tag,
                                           job.manifest);
}

Task<Result<std::string>> ImagePush::push_set(ImageRef ref, PushSet set, RegistryAuth auth,
                                              std::shared_ptr<Halt> halt, Report report) {
  Job job{.ref = ref, .set = std::move(set), .halt = halt, .report = std::move(report)};
  std::vector<std::string> blobs;
  for (const auto& layer : job.set.layers) blobs.push_back(layer.blob);
  const Images::Pin pin(images_, blobs);
  CO_TRYV(prepare(job));
  for (size_t i = job.set.layers.size(); i-- > 0;) job.say(i, "Preparing");
  std::function<Task<Result<>>(RegistrySession&)> work = [this, &job](RegistrySession& session) {
    return send(session, job);
  };
  CO_TRYV(co_await client_.on_endpoints(ref, true, std::move(auth), halt, work));
  co_return std::move(job.manifest);
}

// A manifest that came from a registry goes back as it came: people know the image by its digest.
static bool has_a_registrys_manifest(const Image& image) {
  return !image.index.empty() || std::ranges::any_of(image.repo_digests, [&](const std::string& known) {
    return known.ends_with("@" + image.manifest_digest);
  });
}

Task<Result<std::string>> ImagePush::push_image(std::string id, ImageRef ref, RegistryAuth auth,
                                                std::shared_ptr<Halt> halt, Report report) {
  CO_TRY(const Image* found, images_.find(id));
  const Image image = *found;
  PushSet set{.as_stored = has_a_registrys_manifest(image)};
  for (size_t i = 0; i < image.layer_digests.size(); ++i)
    set.layers.push_back({image.layer_digests[i], image.diff_ids[i]});
  set.documents = [&image](const std::vector<PackedLayer>& sent) -> Result<PushSet::Documents> {
    TRY(std::string manifest, repacked_manifest(image.manifest, sent));
    TRY(manifest, annotated_manifest(manifest, image.annotations));
    return PushSet::Documents{{image.config_json}, std::move(manifest)};
  };
  CO_TRY(const std::string manifest,
         co_await push_set(ref, std::move(set), std::move(auth), std::move(halt), std::move(report)));
  CO_TRYV(co_await images_.note_pushed(image.id, ref.familiar_name(), manifest));
  co_return manifest;
}

Task<Result<std::string>> ImagePush::push_index(std::vector<PlatformImage> images, ImageRef ref,
                                                RegistryAuth auth, std::shared_ptr<Halt> halt, Report report,
                                                std::map<std::string, std::string> annotations) {
  ImageRef by_digest = ref;
  by_digest.tag.clear();
  std::vector<IndexEntry> entries;
  for (const auto& image : images) {
    CO_TRY(const std::string manifest, co_await push_image(image.id, by_digest, auth, halt, report));
    entries.push_back(index_entry(manifest, layers_.sha256(manifest), image.platform));
  }
  PushSet index;
  index.documents = [&](const std::vector<PackedLayer>&) -> Result<PushSet::Documents> {
    TRY(std::string text, annotated_manifest(make_index(entries), annotations));
    return PushSet::Documents{{}, std::move(text)};
  };
  co_return co_await push_set(ref, std::move(index), std::move(auth), std::move(halt), std::move(report));
}

Task<Result<>> ImagePush::push(ImageRef ref, RegistryAuth auth, std::shared_ptr<Halt> halt, Report report) {
  if (!ref.digest.empty()) co_return fail(Code::kInvalid, "cannot push a digest reference");
  report({.status = "The push refers to repository [" + ref.domain + "/" + ref.path + "]"});
  std::vector<ImageRef> wanted;
  bool known = false;
  for (const auto& [id, image] : images_.all())
    for (const auto& tag : image.tags)
      if (auto own = parse_reference(tag); own && own->domain == ref.domain && own->path == ref.path) {
        known = true;
        if (ref.tag.empty() || own->tag == ref.tag) wanted.push_back(*own);
      }
  if (wanted.empty())
    co_return fail(Code::kNotFound,
                   known ? "tag does not exist: " + ref.familiar()
                         : "An image does not exist locally with the tag: " + ref.familiar_name());
  std::ranges::sort(wanted, {}, &ImageRef::tag);
  for (const auto& own : wanted) {
    CO_TRY(const Image* image, images_.find(own.familiar()));
    CO_TRY(const std::string manifest, co_await push_image(image->id, own, auth, halt, report));
    const std::string digest = layers_.sha256(manifest);
    const auto size = static_cast<int64_t>(manifest.size());
    report({.status = own.tag + ": digest: " + digest + " size: " + std::to_string(size)});
    report({.tag = own.tag, .digest = digest, .size_bytes = size});
    events_.publish("image", "push", own.familiar(), {{"name", own.familiar_name()}});
  }
  co_return Result<>{};
}

}  // namespace panal
