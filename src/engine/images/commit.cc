// Creates an image with one new layer, for `docker import`, `docker commit` and build steps.
#include <filesystem>

#include "base/text.h"
#include "dockerfile/config.h"
#include "engine/images/images.h"
#include "image/config.h"
#include "image/reference.h"
#include "model/image_json.h"

namespace panal {

namespace {

// Connects a producer that writes to a Sink with a consumer that reads from a Source. It buffers at most one
// chunk.
class ChunkPipe {
 public:
  explicit ChunkPipe(Loop& loop) : loop_(loop) {}
  Task<Result<>> write(std::string_view chunk) {
    while (full_ && !abandoned_) (void)co_await changed_.wait(loop_);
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
  void abandon() {
    abandoned_ = true;
    changed_.notify(loop_);
  }
  Task<Result<std::string>> read() {
    while (!full_ && !closed_) (void)co_await changed_.wait(loop_);
    if (full_) {
      full_ = false;
      changed_.notify(loop_);
      co_return std::move(chunk_);
    }
    if (!result_) co_return std::unexpected(result_.error());
    co_return std::string();
  }
  // Waits for the first chunk. Returns false if the stream ended successfully without one.
  Task<bool> has_data() {
    while (!full_ && !closed_) (void)co_await changed_.wait(loop_);
    co_return full_ || !result_;
  }

 private:
  Loop& loop_;
  std::string chunk_;
  bool full_ = false, closed_ = false, abandoned_ = false;
  Result<> result_;
  Event changed_;
};

}  // namespace

struct Images::NewLayer {
  ArchiveFile blob;
  std::string diff_id, chain_id;
  std::unique_ptr<Pin> pin;
};

// A client's stream is untrusted, so a process without other privileges stores it before it is unpacked.
Task<Result<StoredLayer>> Images::store_layer(Source source, std::string file, int64_t number,
                                              LayerOrigin origin) {
  if (origin == LayerOrigin::kEngine) co_return co_await layers_.save_layer(std::move(source), file, number);
  StoredLayer out;
  CO_TRY(out.blob, co_await layers_.save_blob(std::move(source), file));
  CO_TRY(out.unpacked, co_await layers_.unpack(out.blob.file, out.blob.digest, number, {}));
  co_return out;
}

Task<Result<Images::NewLayer>> Images::create_layer(Source source, std::string dir,
                                                    std::string parent_chain_id, LayerOrigin origin) {
  NewLayer out;
  const int64_t number = next_layer_number_++;
  CO_TRY(StoredLayer stored, co_await store_layer(std::move(source), dir + "/layer", number, origin));
  out.blob = std::move(stored.blob);
  out.diff_id = stored.unpacked.diff_id;
  out.chain_id = parent_chain_id.empty() ? out.diff_id : layers_.sha256(parent_chain_id + " " + out.diff_id);
  out.pin = std::make_unique<Pin>(*this, std::vector<std::string>{out.chain_id});
  if (layer_records_.contains(out.chain_id) || unpacking_.contains(out.chain_id)) {
    (void)co_await layers_.remove_layer(number);
    co_return out;
  }
  const Layer record{out.chain_id, out.diff_id, out.blob.digest, number, stored.unpacked.size_bytes,
                     boot_id_};
  if (auto stored = co_await store(record); !stored) {
    (void)co_await layers_.remove_layer(number);
    co_return std::unexpected(stored.error());
  }
  layer_records_[record.chain_id] = record;
  schedule_sync(unsynced_layers_, record.chain_id);
  co_return out;
}

Task<Result<std::string>> Images::import(Source source, ImportOptions options) {
  std::vector<std::string> tags;
  if (!options.reference.empty()) {
    CO_TRY(const ImageRef ref, parse_tagged_reference(options.reference));
    tags.push_back(ref.familiar());
  }
  ImageDraft draft;
  CO_TRYV(apply_changes(draft, options.changes));
  const std::string dir = layers_.new_ingest_dir();
  std::vector<std::string> chain;
  auto work = [&]() -> Task<Result<std::string>> {
    CO_TRY(const NewLayer layer, co_await create_layer(std::move(source), dir, "", LayerOrigin::kClient));
    chain = {layer.chain_id};
    const std::string config = make_import_config(layer.diff_id, draft.config, options.message,
                                                  rfc3339(loop_.wall_now()), options.platform);
    CO_TRY(Image image, image_from_config(config, layers_.sha256(config), layers_));
    image.layer_digests = {layer.blob.digest};
    image.manifest =
        make_manifest(image.id, config.size(),
                      {describe_layer_blob(layer.blob.file, layer.blob.digest, layer.blob.size_bytes)});
    image.manifest_digest = layers_.sha256(image.manifest);
    if (!tags.empty()) image.tagged_at = loop_.wall_now();
    std::vector<ArchiveFile> layers = {layer.blob};
    co_return co_await store_and_add(std::move(image), config, std::move(layers), tags);
  };
  auto id = co_await work();
  co_await layers_.remove_ingest_dir(dir);
  if (!id)
    co_await remove_unreferenced(chain, {});
  else
    publish_event("import", *id, *id);
  co_return id;
}

// Returns the history, platform and diff IDs that a new image inherits, and appends the inherited blobs to
// `layers`.
Result<CommitConfigInput> Images::inherit_from_parent(const CommitOptions& commit,
                                                      std::vector<LayerBlob>& layers) const {
  CommitConfigInput input{.platform = commit.platform.value_or(host_platform())};
  for (const auto& id : commit.chain_ids) {
    const Layer* record = layer(id);
    if (!record || !layers_.has_blob(record->blob_digest))
      return fail(Code::kInternal, "a layer of the container's image is missing");
    std::error_code error;
    const std::string file = layers_.blob_path(record->blob_digest);
    const auto size = static_cast<int64_t>(std::filesystem::file_size(file, error));
    input.diff_ids.push_back(record->diff_id);
    layers.push_back(describe_layer_blob(file, record->blob_digest, size));
  }
  if (const auto parent = images_.find(commit.parent); parent != images_.end()) {
    input.history = parent->second.history;
    input.platform = platform_of(parent->second);
  }
  input.history.insert(input.history.end(), commit.preceding_history.begin(), commit.preceding_history.end());
  return input;
}

Task<Result<std::string>> Images::commit(CommitOptions options,
                                         std::function<Task<Result<>>(Sink)> write_layer) {
  std::vector<std::string> tags;
  if (!options.reference.empty()) {
    CO_TRY(const ImageRef ref, parse_tagged_reference(options.reference));
    tags.push_back(ref.familiar());
  }
  ImageDraft draft{.config = options.config, .author = options.author};
  CO_TRYV(apply_changes(draft, options.changes));
  const std::string dir = layers_.new_ingest_dir();
  std::vector<std::string> chain = options.chain_ids;
  const Pin parent_pin(*this, chain);
  ChunkPipe pipe(loop_);
  Scope scope;
  auto produce = [&]() -> Task<void> {
    const Sink sink = [&pipe](std::string_view chunk) { return pipe.write(chunk); };
    pipe.close(co_await write_layer(sink));
  };
  auto work = [&]() -> Task<Result<std::string>> {
    std::vector<LayerBlob> blobs;
    CO_TRY(CommitConfigInput input, inherit_from_parent(options, blobs));
    input.config = draft.config;
    std::vector<ArchiveFile> layers;
    std::optional<NewLayer> new_layer;
    if (co_await pipe.has_data()) {
      const Source source = [&pipe] { return pipe.read(); };
      CO_TRY(new_layer,
             co_await create_layer(source, dir, chain.empty() ? "" : chain.back(), LayerOrigin::kEngine));
      chain.push_back(new_layer->chain_id);
      input.diff_ids.push_back(new_layer->diff_id);
      blobs.push_back(
          describe_layer_blob(new_layer->blob.file, new_layer->blob.digest, new_layer->blob.size_bytes));
      layers.push_back(new_layer->blob);
    }
    input.entry = {rfc3339(options.created.value_or(loop_.wall_now())), options.created_by, draft.author,
                   options.comment, !new_layer && !options.layer_in_chain};
    const std::string config = make_commit_config(std::move(input));
    CO_TRY(Image image, image_from_config(config, layers_.sha256(config), layers_));
    for (const auto& blob : blobs) image.layer_digests.push_back(blob.digest);
    image.manifest = make_manifest(image.id, config.size(), blobs);
    image.manifest_digest = layers_.sha256(image.manifest);
    image.parent = options.parent;
    image.build_key = options.build_key;
    image.build_step = !options.build_key.empty();
    image.used_at = loop_.wall_now();
    if (!tags.empty()) image.tagged_at = image.used_at;
    co_return co_await store_and_add(std::move(image), config, std::move(layers), tags);
  };
  scope.spawn(produce());
  auto id = co_await work();
  pipe.abandon();
  co_await scope.join();
  co_await layers_.remove_ingest_dir(dir);
  if (!id) co_await remove_unreferenced(chain, {});
  if (id && !options.build_key.empty()) publish_event("create", *id, *id);
  co_return id;
}

}  // namespace panal
