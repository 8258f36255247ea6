#include "api/system/disk_usage_summary.h"

#include "base/json_path.h"

namespace panal {

namespace {

struct ItemUsage {
  bool is_active = false;
  int64_t size_bytes = 0;
  int64_t unshared_bytes = 0;  // what removing the item would free
};

ItemUsage image_item_usage(const Json& image) {
  const int64_t size = int_at(image, {"Size"});
  return {int_at(image, {"Containers"}) > 0, size, size - int_at(image, {"SharedSize"})};
}

ItemUsage container_item_usage(const Json& container) {
  const std::string state = string_at(container, {"State"});
  const int64_t size = int_at(container, {"SizeRw"});
  return {state == "running" || state == "paused" || state == "restarting", size, size};
}

ItemUsage volume_item_usage(const Json& volume) {
  const int64_t size = int_at(volume, {"UsageData", "Size"});
  return {int_at(volume, {"UsageData", "RefCount"}) > 0, size, size};
}

// A build cache record with "Shared" set frees no space when it is removed.
ItemUsage cache_item_usage(const Json& record) {
  const int64_t size = int_at(record, {"Size"});
  return {bool_at(record, {"InUse"}), size, bool_at(record, {"Shared"}) ? 0 : size};
}

struct UsageSection {
  const char* list_key;
  const char* key;
  ItemUsage (*usage_of)(const Json& item);
  const char* total_key = nullptr;  // holds the total size if items share data
};
constexpr UsageSection kUsageSections[] = {{"Images", "ImageUsage", image_item_usage, "LayersSize"},
                                           {"Containers", "ContainerUsage", container_item_usage},
                                           {"Volumes", "VolumeUsage", volume_item_usage},
                                           {"BuildCache", "BuildCacheUsage", cache_item_usage}};

// Returns the counts and sizes of one section. Only inactive items count as reclaimable.
JsonObject summarize(const JsonArray& items, const UsageSection& section) {
  int64_t active_count = 0, total_bytes = 0, reclaimable_bytes = 0;
  for (const Json& item : items) {
    const ItemUsage usage = section.usage_of(item);
    active_count += usage.is_active ? 1 : 0;
    total_bytes += usage.size_bytes;
    reclaimable_bytes += usage.is_active ? 0 : usage.unshared_bytes;
  }
  return {{"ActiveCount", active_count},
          {"TotalCount", items.size()},
          {"Reclaimable", reclaimable_bytes},
          {"TotalSize", total_bytes}};
}

}  // namespace

JsonObject add_usage_summaries(JsonObject lists, DiskUsageItems placement) {
  JsonObject out;
  for (const UsageSection& section : kUsageSections) {
    Json& items = lists.at(section.list_key);
    if (items.is_null()) continue;
    JsonObject summary = summarize(items.get_array(), section);
    // Images share layers, so their total is not the sum of their sizes.
    if (section.total_key) summary["TotalSize"] = lists.at(section.total_key);

    if (placement == DiskUsageItems::kInSections) {
      summary["Items"] = std::move(items);
    } else if (placement == DiskUsageItems::kAtTopLevel) {
      out[section.list_key] = std::move(items);
      if (section.total_key) out[section.total_key] = lists.at(section.total_key);
    }
    out[section.key] = std::move(summary);
  }
  return out;
}

}  // namespace panal
