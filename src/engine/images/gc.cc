// Garbage collection of the image store: pins, removal of unreferenced layers and blobs, and cleanup after a
// crash.
#include <algorithm>

#include "base/log.h"
#include "engine/images/images.h"
#include "model/image_json.h"

namespace panal {

Images::Pin::Pin(Images& images, std::vector<std::string> names) : images_(images), names_(std::move(names)) {
  images_.pinned_.insert(names_.begin(), names_.end());
}
Images::Pin::~Pin() {
  for (const auto& name : names_) images_.pinned_.erase(images_.pinned_.find(name));
}

bool Images::is_referenced(const std::string& name) const {
  if (pinned_.contains(name)) return true;
  return std::ranges::any_of(images_, [&](const auto& entry) {
    const Image& image = entry.second;
    return image.id == name || image.manifest_digest == name ||
           std::ranges::find(image.chain_ids, name) != image.chain_ids.end() ||
           std::ranges::find(image.layer_digests, name) != image.layer_digests.end();
  });
}

void Images::repoint_layer_blob(Layer& record) {
  for (const auto& [id, image] : images_) {
    const auto found = std::ranges::find(image.chain_ids, record.chain_id);
    if (found == image.chain_ids.end()) continue;
    record.blob_digest = image.layer_digests[static_cast<size_t>(found - image.chain_ids.begin())];
    (void)db_.put("layer", record.chain_id, encode_json(record));
    return;
  }
}

// References are checked again before each removal, because an image with the same layers may be added
// meanwhile.
Task<void> Images::remove_unreferenced(std::vector<std::string> chain_ids, std::vector<std::string> digests) {
  if (has_unreadable_records_) co_return;
  for (auto it = chain_ids.rbegin(); it != chain_ids.rend(); ++it) {
    auto record = layer_records_.find(*it);
    if (record == layer_records_.end() || is_referenced(*it) || unpacking_.contains(*it)) continue;
    const int64_t number = record->second.number;
    layer_records_.erase(record);
    (void)db_.erase("layer", *it);
    (void)co_await layers_.remove_layer(number);
  }
  for (const auto& digest : digests) {
    if (is_referenced(digest)) continue;
    for (auto& [chain, record] : layer_records_)
      if (record.blob_digest == digest) repoint_layer_blob(record);
    layers_.remove_blob(digest);
  }
}

Task<void> Images::collect_garbage() {
  if (has_unreadable_records_) co_return;
  const auto dirs = layers_.stored_layers();
  const auto blobs = layers_.stored_blobs();
  std::vector<std::string> records;
  std::set<int64_t> known_numbers;
  for (const auto& [chain, layer] : layer_records_) {
    records.push_back(chain);
    known_numbers.insert(layer.number);
  }
  for (const int64_t number : dirs) next_layer_number_ = std::max(next_layer_number_, number + 1);
  const size_t count_before = layer_records_.size();
  // Removing blobs does not suspend, so no new image can start to use them.
  co_await remove_unreferenced({}, blobs);
  co_await remove_unreferenced(std::move(records), {});
  size_t removed = count_before - layer_records_.size();
  for (const int64_t number : dirs)
    if (!known_numbers.contains(number)) {
      (void)co_await layers_.remove_layer(number);
      ++removed;
    }
  if (removed)
    log::info("msg=\"removed layers left over from an interrupted image load or removal\" count={}", removed);
}

}  // namespace panal
