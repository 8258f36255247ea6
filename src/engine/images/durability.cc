// What is left of images after a crash of the machine.
//
// A row is written as soon as its files are, with the boot that this was in, and nobody waits for the disk. A
// moment later one syncfs forces out the files of all rows written until then, and the rows forget their
// boot. The database may lose its last rows but keeps their order. So after a crash
//  - a row without a boot names whole files;
//  - one of an earlier boot may name torn ones. Its layer is unpacked again from its blob, whose digest is
//    checked on the way; an image with a blob that is torn or gone is removed, and the log names it;
//  - a row of a layer may come back whose files were on their way out: its folder has gone as a whole
//    (Layers::remove_layer), so that it is made again or its image removed;
//  - files without a row are garbage (collect()).
// A kill of the daemon alone tears nothing: the kernel has the files.
#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "engine/images/images.h"
#include "model/image_json.h"

namespace panal {

// The steps of a build and the layers of an image come one after the other.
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
    if (auto result = co_await layers_.sync(); !result) {  // the rows keep their boot, which is the truth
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

/// Whether the layer can be used, or may be when it is looked at again.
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
  if (result.error().code != Code::kInvalid) co_return true;  // no room, say: nothing is known of it yet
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
