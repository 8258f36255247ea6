// Keeps the image store consistent across a host crash without making writes wait for the disk.
//
// A record is stored as soon as its files are written, and carries the current boot ID. Shortly afterwards,
// one syncfs flushes the files of all such records, and their boot IDs are cleared. The database may lose its
// last writes, but keeps their order. After a crash, there are therefore four cases:
//  - A record without a boot ID refers to complete files.
//  - A record of an earlier boot may refer to corrupted files. Its layer is unpacked again from the blob,
//    whose digest is verified. An image with a corrupted or missing blob is removed and logged.
//  - A deleted layer record may reappear. Layers::remove_layer() removes a directory atomically, so the
//    layer is unpacked again or its image is removed.
//  - Files without a record are garbage, which collect_garbage() removes.
//
// Killing only the daemon corrupts nothing, because the kernel still has the data.
#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "engine/images/images.h"
#include "model/image_json.h"

namespace panal {

// Build steps and layers arrive in bursts, and the delay lets one sync cover many of them.
static constexpr auto kSyncDelay = 2s;

Task<Result<>> Images::store(const Layer& record) {
  co_return db_.put("layer", record.chain_id, encode_json(record));
}

void Images::schedule_sync(std::set<std::string>& unsynced, const std::string& name) {
  unsynced.insert(name);
  if (!std::exchange(syncing_, true)) scope_.spawn(sync_to_disk());
}

Task<void> Images::sync_to_disk() {
  while (!unsynced_layers_.empty() || !unsynced_images_.empty()) {
    co_await loop_.sleep(kSyncDelay);
    const auto layers = std::exchange(unsynced_layers_, {}), images = std::exchange(unsynced_images_, {});
    if (auto result = co_await layers_.sync(); !result) {  // the records keep their boot ID
      log::error(
          "msg=\"failed to sync image data to disk; recent images may be lost if the host crashes\" "
          "error=\"{}\"",
          result.error().message);
      continue;
    }
    // A record that cannot be stored keeps its boot ID, so its files are verified after a reboot.
    for (const auto& chain : layers)
      if (const auto it = layer_records_.find(chain);
          it != layer_records_.end() && !unsynced_layers_.contains(chain)) {
        it->second.boot_id.clear();
        (void)co_await store(it->second);
      }
    for (const auto& id : images)
      if (const auto it = images_.find(id); it != images_.end() && !unsynced_images_.contains(id)) {
        it->second.boot_id.clear();
        (void)co_await store(it->second);
      }
  }
  syncing_ = false;
}

// Unpacks a layer again. Returns false if it is lost, and true if it is usable or a later attempt may
// succeed.
Task<bool> Images::recover_layer(Layer record) {
  Result<> result = fail(Code::kInvalid, "its blob is missing");
  const int64_t number = next_layer_number_++, old_number = record.number;
  if (layers_.has_blob(record.blob_digest)) {
    auto unpacked =
        co_await layers_.unpack(layers_.blob_path(record.blob_digest), record.blob_digest, number, {});
    result = !unpacked ? fail(unpacked.error())
             : unpacked->diff_id != record.diff_id
                 ? fail(Code::kInvalid, "its content does not match its digest")
                 : Result<>();
  }
  if (result) {
    record.number = number;
    record.boot_id = boot_id_;
    layer_records_[record.chain_id] = record;
    const auto stored = co_await store(record);
    schedule_sync(unsynced_layers_, record.chain_id);
    // Until the record is stored, it refers to the old directory. The next startup removes what is unused.
    if (stored) (void)co_await layers_.remove_layer(old_number);
    co_return true;
  }
  (void)co_await layers_.remove_layer(number);
  log::warn("msg=\"failed to recover an image layer after a host crash\" layer={} error=\"{}\"",
            record.chain_id, result.error().message);
  // for example, a full disk; the blob may be intact
  if (result.error().code != Code::kInvalid) co_return true;
  layer_records_.erase(record.chain_id);
  (void)db_.erase("layer", record.chain_id);
  (void)co_await layers_.remove_layer(old_number);
  co_return false;
}

Task<void> Images::recover() {
  const auto is_unverified = [this](const std::string& boot) { return !boot.empty() && boot != boot_id_; };
  const auto dirs = layers_.stored_layers();
  for (const int64_t number : dirs) next_layer_number_ = std::max(next_layer_number_, number + 1);
  std::vector<Layer> layers;
  for (const auto& [chain, record] : layer_records_)
    if (is_unverified(record.boot_id) || std::ranges::find(dirs, record.number) == dirs.end())
      layers.push_back(record);
    else if (!record.boot_id.empty())
      schedule_sync(unsynced_layers_, chain);
  std::set<std::string> corrupted;
  for (auto& record : layers)
    if (const std::string chain = record.chain_id; !co_await recover_layer(std::move(record)))
      corrupted.insert(chain);
  std::vector<Image> images;
  for (const auto& [id, image] : images_)
    if (is_unverified(image.boot_id) ||
        std::ranges::any_of(image.chain_ids, [&](const auto& c) { return corrupted.contains(c); }))
      images.push_back(image);
    else if (!image.boot_id.empty())
      schedule_sync(unsynced_images_, id);
  for (const auto& image : images) {
    bool intact = std::ranges::none_of(image.chain_ids, [&](const auto& c) { return corrupted.contains(c); });
    std::vector<std::string> blobs = image.layer_digests;
    blobs.insert(blobs.end(), {image.id, image.manifest_digest});
    for (const auto& digest : blobs) intact = intact && co_await layers_.verify_blob(digest);
    if (intact) {
      images_[image.id].boot_id = boot_id_;
      (void)co_await store(images_[image.id]);
      schedule_sync(unsynced_images_, image.id);
      continue;
    }
    log::error(
        "msg=\"removed an image that was corrupted by a host crash; pull or build it again\" image={} "
        "tags={}",
        image.id, join(image.tags, ","));
    (void)co_await erase(image.id);
  }
}

}  // namespace panal
