#include "engine/images/layer_table.h"

#include <algorithm>

#include "base/log.h"
#include "engine/images/layer_blobs.h"
#include "engine/images/records.h"

namespace panal {

Result<bool> LayerTable::load() {
  TRY(const bool all_readable, load_image_records(db_, "layer", layers_));
  for (const auto& [chain_id, layer] : layers_) next_number_ = std::max(next_number_, layer.number + 1);
  return all_readable;
}

const Layer* LayerTable::find(const std::string& chain_id) const {
  const auto it = layers_.find(chain_id);
  return it == layers_.end() ? nullptr : &it->second;
}

std::vector<int64_t> LayerTable::numbers(const Image& image) const {
  std::vector<int64_t> result;
  for (const auto& chain_id : image.chain_ids)
    if (const Layer* layer = find(chain_id)) result.push_back(layer->number);
  return result;
}

int64_t LayerTable::total_bytes() const {
  int64_t total = 0;
  for (const auto& [chain_id, layer] : layers_) total += layer.size_bytes;
  return total;
}

Result<> LayerTable::store(const Layer& record) {
  return db_.put("layer", record.chain_id, encode_json(record));
}

// Stores a new record. Its boot ID marks the files as not synced, until schedule_sync() clears it.
Result<> LayerTable::add(const Layer& record) {
  TRYV(store(record));
  layers_[record.chain_id] = record;
  schedule_sync(record.chain_id);
  return {};
}

// Clears the layer's boot ID once its files are on disk; see deferred_sync.h.
void LayerTable::schedule_sync(const std::string& chain_id) {
  sync_.schedule(DeferredSync::Record::kLayer, chain_id, [this, chain_id] {
    const auto it = layers_.find(chain_id);
    if (it == layers_.end()) return;
    it->second.boot_id.clear();
    // A record that cannot be stored keeps its boot ID, so its files are verified after a reboot.
    (void)store(it->second);
  });
}

Task<void> LayerTable::remove_dir(int64_t number) {
  // A directory that remains has no record, so the next startup removes it.
  (void)co_await files_.remove_layer(number);
}

Task<Result<>> LayerTable::unpack(const Image& image, size_t index, BlobVerification verification,
                                  std::function<void(int64_t)> progress) {
  const std::string chain_id = image.chain_ids[index];
  const std::string diff_id = image.diff_ids[index];
  const std::string digest = image.layer_digests[index];
  while (unpacking_.contains(chain_id)) (void)co_await unpack_finished_.wait(loop_);
  // If the layer exists, another blob of it is unpacked only to check its diff ID.
  const bool exists = layers_.contains(chain_id);
  if (exists && (digest == diff_id || digest == layers_.at(chain_id).blob_digest)) co_return Result<>{};

  unpacking_.insert(chain_id);
  const int64_t number = next_number_++;
  log::debug("unpacking a layer", {{"digest", digest}, {"chain_id", chain_id}, {"number", number}});
  auto unpacked =
      co_await files_.unpack(files_.blob_path(digest), digest, verification, number, std::move(progress));
  if (unpacked && unpacked->diff_id != diff_id)
    unpacked = fail(Code::kInvalid, "layer " + digest + " has the diff ID " + unpacked->diff_id +
                                        ", but the image config lists " + diff_id);
  Result<> result;
  if (!unpacked) {
    const bool is_wrong = exists && unpacked.error().code == Code::kInvalid;
    result = fail(is_wrong ? with_reason(kWrongLayerBlob, unpacked.error()) : unpacked.error());
  } else if (!exists) {
    result = add({chain_id, diff_id, digest, number, unpacked->size_bytes, sync_.boot_id()});
  } else if (!files_.has_blob(layers_.at(chain_id).blob_digest)) {
    set_blob(chain_id, digest);
  }
  if (exists || !unpacked) co_await remove_dir(number);
  unpacking_.erase(chain_id);
  unpack_finished_.notify(loop_);
  co_return result;
}

Task<Result<LayerTable::Staged>> LayerTable::stage(Source source, std::string blob_file,
                                                   std::string parent_chain_id, Origin origin) {
  const int64_t number = next_number_++;
  StoredLayer stored;
  if (origin == Origin::kEngine) {
    CO_TRY(stored, co_await files_.save_and_unpack_layer(std::move(source), blob_file, number));
  } else {
    // A client's stream is untrusted, so a process without other privileges stores it before it is unpacked.
    CO_TRY(stored.blob, co_await files_.save_blob(std::move(source), blob_file));
    CO_TRY(stored.unpacked,
           co_await files_.unpack(stored.blob.file, stored.blob.digest, BlobVerification::kSkip, number, {}));
  }
  const std::string& diff_id = stored.unpacked.diff_id;
  // The OCI image spec defines a chain ID as the digest of the parent's chain ID, a space and the diff ID.
  const std::string chain_id =
      parent_chain_id.empty() ? diff_id : files_.sha256(parent_chain_id + " " + diff_id);
  Layer record{chain_id, diff_id, stored.blob.digest, number, stored.unpacked.size_bytes, sync_.boot_id()};
  co_return Staged{std::move(stored.blob), std::move(record)};
}

Task<Result<>> LayerTable::commit(Layer record) {
  // If the same layer exists or is being unpacked, that copy is used, and the staged directory is dropped.
  const bool is_duplicate = layers_.contains(record.chain_id) || unpacking_.contains(record.chain_id);
  const Result<> added = is_duplicate ? Result<>{} : add(record);
  if (is_duplicate || !added) co_await remove_dir(record.number);
  co_return added;
}

Task<void> LayerTable::remove(std::string chain_id) {
  const auto it = layers_.find(chain_id);
  if (it == layers_.end() || unpacking_.contains(chain_id)) co_return;
  const int64_t number = it->second.number;
  layers_.erase(it);
  // recover() handles a record that has outlived its directory.
  (void)db_.erase("layer", chain_id);
  co_await remove_dir(number);
}

// Lists the layer directories, and ensures that a new layer does not reuse one of their numbers.
std::vector<int64_t> LayerTable::scan_dirs() {
  auto dirs = files_.stored_layers();
  for (const int64_t number : dirs) next_number_ = std::max(next_number_, number + 1);
  return dirs;
}

std::vector<int64_t> LayerTable::find_orphaned_dirs() {
  std::set<int64_t> known;
  for (const auto& [chain_id, layer] : layers_) known.insert(layer.number);
  auto dirs = scan_dirs();
  std::erase_if(dirs, [&known](int64_t number) { return known.contains(number); });
  return dirs;
}

void LayerTable::set_blob(const std::string& chain_id, const std::string& digest) {
  const auto it = layers_.find(chain_id);
  if (it == layers_.end()) return;
  it->second.blob_digest = digest;
  // Images::load() repairs a record whose blob is missing.
  (void)store(it->second);
}

LayerBlob LayerTable::find_pushed(const std::string& diff_id) const {
  for (const auto& [chain_id, layer] : layers_)
    if (layer.diff_id == diff_id && !layer.pushed_digest.empty())
      return {layer.pushed_digest, layer.pushed_bytes, "+gzip"};
  return {};
}

void LayerTable::record_pushed(const std::string& diff_id, const LayerBlob& blob) {
  for (auto& [chain_id, layer] : layers_) {
    if (layer.diff_id != diff_id || layer.pushed_digest == blob.digest) continue;
    layer.pushed_digest = blob.digest;
    layer.pushed_bytes = blob.size_bytes;
    // Without the record, a push after a restart only compresses the layer again.
    (void)store(layer);
  }
}

// Unpacks a layer again. Returns false if it is lost, and true if it is usable or a later attempt may
// succeed.
Task<bool> LayerTable::recover_layer(Layer record) {
  // The layer is unpacked into a new directory, and the old one is removed only afterwards.
  const int64_t old_number = std::exchange(record.number, next_number_++);
  Result<UnpackedLayer> unpacked = fail(Code::kInvalid, "its blob is missing");
  if (files_.has_blob(record.blob_digest))
    unpacked = co_await files_.unpack(files_.blob_path(record.blob_digest), record.blob_digest,
                                      BlobVerification::kVerify, record.number, {});
  if (unpacked && unpacked->diff_id != record.diff_id)
    unpacked = fail(Code::kInvalid, "its content does not match its digest");

  if (unpacked) {
    record.boot_id = sync_.boot_id();
    layers_[record.chain_id] = record;
    const Result<> stored = store(record);
    schedule_sync(record.chain_id);
    // Until the record is stored, it refers to the old directory. The next startup removes what is unused.
    if (stored) co_await remove_dir(old_number);
    co_return true;
  }

  co_await remove_dir(record.number);
  log::warn("failed to recover an image layer after a host crash",
            {{"layer", record.chain_id}, {"error", unpacked.error().message}});
  // After any other error, such as a full disk, the blob may be intact.
  if (unpacked.error().code != Code::kInvalid) co_return true;
  co_await remove(record.chain_id);
  co_return false;
}

Task<std::set<std::string>> LayerTable::recover() {
  const auto dirs = scan_dirs();
  std::vector<Layer> suspect;
  for (const auto& [chain_id, layer] : layers_) {
    // A record has a boot ID until its files are synced. After a reboot, those files may be corrupted. Within
    // the same boot, only the sync is still due.
    if (sync_.is_unverified(layer.boot_id) || std::ranges::find(dirs, layer.number) == dirs.end())
      suspect.push_back(layer);
    else if (!layer.boot_id.empty())
      schedule_sync(chain_id);
  }

  std::set<std::string> lost;
  for (const Layer& layer : suspect)
    if (!co_await recover_layer(layer)) lost.insert(layer.chain_id);
  co_return lost;
}

}  // namespace panal
