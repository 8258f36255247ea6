#include "engine/images/commit.h"

#include <filesystem>

#include "base/text.h"
#include "dockerfile/config_instructions.h"
#include "image/reference.h"

namespace panal {

namespace {

// Connects a producer that writes to a Sink with a consumer that reads from a Source. It buffers at most one
// chunk.
class ChunkPipe {
 public:
  explicit ChunkPipe(Loop& loop) : loop_(loop) {}
  Task<Result<>> write(std::string_view chunk) {
    co_await changed_.wait_until(loop_, [this] { return !full_ || abandoned_; });
    if (abandoned_) co_return fail(Code::kCancelled, "the receiver closed the stream");
    chunk_ = chunk;
    full_ = true;
    changed_.notify(loop_);
    co_return Result<>{};
  }
  void close(Result<> result) {
    result_ = std::move(result);
    closed_ = true;
    changed_.notify(loop_);
  }
  // The consumer calls this to make pending and later writes fail.
  void abandon() {
    abandoned_ = true;
    changed_.notify(loop_);
  }
  Task<Result<std::string>> read() {
    co_await changed_.wait_until(loop_, [this] { return full_ || closed_; });
    if (full_) {
      full_ = false;
      changed_.notify(loop_);
      co_return std::move(chunk_);
    }
    if (!result_) co_return std::unexpected(result_.error());
    co_return std::string();
  }

 private:
  Loop& loop_;
  std::string chunk_;
  bool full_ = false, closed_ = false, abandoned_ = false;
  Result<> result_;
  Event changed_;
};

}  // namespace

struct ImageCommitter::NewLayer {
  ArchiveFile file;
  LayerBlob blob;
  std::string diff_id, chain_id;
  std::unique_ptr<Images::Pin> pin;
};

static Result<std::vector<std::string>> tags_for_reference(const std::string& reference) {
  if (reference.empty()) return std::vector<std::string>{};
  TRY(const ImageRef ref, parse_tagged_reference(reference));
  return std::vector{ref.familiar()};
}

// Stores the tar stream as a blob in the ingest directory `dir`, and unpacks and records it as a layer. The
// result's pin protects the layer until an image refers to it. If the daemon's own stream is empty, nothing
// is recorded, and the result has no pin.
Task<Result<ImageCommitter::NewLayer>> ImageCommitter::create_layer(Source source, std::string dir,
                                                                    std::string parent_chain_id,
                                                                    LayerTable::Origin origin) {
  LayerTable& table = images_.layers();
  CO_TRY(const LayerTable::Staged staged,
         co_await table.stage(std::move(source), dir + "/layer", std::move(parent_chain_id), origin));
  if (origin == LayerTable::Origin::kEngine && staged.blob.size_bytes == 0) {
    (void)co_await files_.remove_layer(staged.record.number);  // The next startup removes what is left.
    co_return NewLayer{};
  }
  NewLayer layer{staged.blob,
                 describe_layer_blob(staged.blob.file, staged.blob.digest, staged.blob.size_bytes),
                 staged.record.diff_id, staged.record.chain_id};
  layer.pin = std::make_unique<Images::Pin>(images_, std::vector{layer.chain_id});
  CO_TRYV(co_await table.commit(staged.record));
  co_return layer;
}

// Builds the record and the manifest of an image from its config JSON and its layer blobs. It stores nothing.
Result<Image> ImageCommitter::make_image(const std::string& config,
                                         const std::vector<LayerBlob>& blobs) const {
  TRY(Image image, image_from_config(config, files_.sha256(config), files_));
  for (const auto& blob : blobs) image.layer_digests.push_back(blob.digest);
  image.manifest = make_manifest(image.id, config.size(), blobs);
  image.manifest_digest = files_.sha256(image.manifest);
  return image;
}

Task<Result<std::string>> ImageCommitter::import(Source source, ImageImportOptions options) {
  CO_TRY(const auto tags, tags_for_reference(options.reference));
  ImageDraft draft;
  CO_TRYV(apply_changes(draft, options.changes));

  const std::string dir = files_.new_ingest_dir();
  std::vector<std::string> chain_ids;
  // The layer's pin ends with this lambda, so that remove_unreferenced() can remove the layer after a
  // failure.
  const auto create_image = [&]() -> Task<Result<std::string>> {
    CO_TRY(const NewLayer layer, co_await create_layer(std::move(source), dir, /*parent_chain_id=*/"",
                                                       LayerTable::Origin::kClient));
    chain_ids = {layer.chain_id};
    const std::string config = make_import_config(layer.diff_id, draft.config, options.message,
                                                  rfc3339(loop_.wall_now()), options.platform);
    CO_TRY(Image image, make_image(config, {layer.blob}));
    if (!tags.empty()) image.tagged_at = loop_.wall_now();
    std::vector<ArchiveFile> new_files = {layer.file};
    co_return co_await images_.add(std::move(image), std::move(new_files), tags);
  };
  auto id = co_await create_image();
  co_await files_.remove_ingest_dir(dir);
  if (id)
    images_.publish_event("import", *id, *id);
  else
    co_await images_.remove_unreferenced(chain_ids, /*digests=*/{});
  co_return id;
}

// Returns the history, platform and diff IDs that a new image inherits, and appends the inherited layers to
// `blobs`.
Result<CommitConfigInput> ImageCommitter::inherit_from_parent(const ImageCommitOptions& options,
                                                              std::vector<LayerBlob>& blobs) const {
  CommitConfigInput input{.platform = options.platform.value_or(host_platform())};
  for (const auto& chain_id : options.chain_ids) {
    const Layer* layer = images_.layer(chain_id);
    if (!layer || !files_.has_blob(layer->blob_digest))
      return fail(Code::kInternal, "a layer of the container's image is missing");
    std::error_code error;
    const std::string file = files_.blob_path(layer->blob_digest);
    const auto size = static_cast<int64_t>(std::filesystem::file_size(file, error));
    input.diff_ids.push_back(layer->diff_id);
    blobs.push_back(describe_layer_blob(file, layer->blob_digest, size));
  }
  if (const Image* parent = images_.catalog().get(options.parent)) {
    input.history = parent->history;
    input.platform = platform_of(*parent);
  }
  input.history.insert(input.history.end(), options.preceding_history.begin(),
                       options.preceding_history.end());
  return input;
}

Task<Result<std::string>> ImageCommitter::commit(ImageCommitOptions options, LayerProducer write_layer) {
  CO_TRY(const auto tags, tags_for_reference(options.reference));
  ImageDraft draft{.config = options.config, .author = options.author};
  CO_TRYV(apply_changes(draft, options.changes));

  const std::string dir = write_layer ? files_.new_ingest_dir() : "";
  std::vector<std::string> chain_ids = options.chain_ids;
  const Images::Pin parent_pin(images_, chain_ids);
  ChunkPipe pipe(loop_);
  const auto produce = [&]() -> Task<void> {
    const Sink sink = [&pipe](std::string_view chunk) { return pipe.write(chunk); };
    pipe.close(co_await write_layer(sink));
  };
  const auto create_image = [&]() -> Task<Result<std::string>> {
    std::vector<LayerBlob> blobs;
    CO_TRY(CommitConfigInput input, inherit_from_parent(options, blobs));
    input.config = draft.config;
    std::vector<ArchiveFile> new_files;
    NewLayer layer;
    // The unpacker does not wait for the first chunk, so that it starts at the same time as the producer.
    if (write_layer) {
      const Source source = [&pipe] { return pipe.read(); };
      const std::string parent_chain_id = chain_ids.empty() ? "" : chain_ids.back();
      CO_TRY(layer, co_await create_layer(source, dir, parent_chain_id, LayerTable::Origin::kEngine));
    }
    if (layer.pin) {
      chain_ids.push_back(layer.chain_id);
      input.diff_ids.push_back(layer.diff_id);
      blobs.push_back(layer.blob);
      new_files.push_back(layer.file);
    }
    if (options.late_step_key) {
      CO_TRY(BuildStepKey step, co_await options.late_step_key());
      options.created_by = std::move(step.created_by);
      options.build_key = std::move(step.key);
    }
    // The last field marks a history entry that has no layer.
    input.entry = {rfc3339(options.created.value_or(loop_.wall_now())), options.created_by, draft.author,
                   options.comment, !layer.pin && !options.reuses_cached_layer};
    CO_TRY(Image image, make_image(make_commit_config(std::move(input)), blobs));
    image.parent = options.parent;
    image.build_key = options.build_key;
    image.build_step = !options.build_key.empty();
    image.used_at = loop_.wall_now();
    if (!tags.empty()) image.tagged_at = image.used_at;
    co_return co_await images_.add(std::move(image), std::move(new_files), tags);
  };

  // The producer runs concurrently. If the image fails early, abandon() keeps it from blocking forever.
  Scope scope;
  if (write_layer) scope.spawn(produce());
  auto id = co_await create_image();
  pipe.abandon();
  co_await scope.join();
  if (write_layer) co_await files_.remove_ingest_dir(dir);
  if (!id) co_await images_.remove_unreferenced(chain_ids, /*digests=*/{});
  // Only a build step has a build key. For `docker commit`, the API handler publishes a container event.
  if (id && !options.build_key.empty()) images_.publish_event("create", *id, *id);
  co_return id;
}

}  // namespace panal
