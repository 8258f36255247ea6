#include "engine/disk/disk_warning.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr int kWarningPercent = 85;
static constexpr int64_t kPlentyOfBytes = int64_t{20} << 30;
static constexpr size_t kConsumersShown = 3;

void DiskConsumer::add(const std::string& object, int64_t bytes) {
  size_bytes += bytes;
  if (bytes <= 0) return;
  largest.insert(std::ranges::upper_bound(largest, bytes, std::greater{}, &DiskObject::size_bytes),
                 {object, bytes});
  if (largest.size() > kMaxLargest) largest.pop_back();
}

static bool lacks_bytes(const DiskSpace& space) {
  return space.bytes_percent() >= kWarningPercent && space.available_bytes < kPlentyOfBytes;
}

bool is_almost_full(const DiskSpace& space) {
  return lacks_bytes(space) || space.inodes_percent() >= kWarningPercent;
}

static std::string size_text(int64_t bytes) { return human_size(static_cast<double>(bytes)); }

static std::string describe(const DiskConsumer& consumer) {
  std::string text = consumer.name + " " + size_text(consumer.size_bytes);
  if (consumer.largest.empty()) return text;
  return fmt::format("{} (largest: {}, {})", text, consumer.largest[0].name,
                     size_text(consumer.largest[0].size_bytes));
}

std::vector<DiskConsumer> rank_disk_consumers(const DiskSpace& space, std::vector<DiskConsumer> consumers) {
  int64_t other_bytes = space.used_bytes;
  for (const DiskConsumer& consumer : consumers) other_bytes -= consumer.size_bytes;
  consumers.push_back({"other files on this disk", "Find the other files with du -x.",
                       std::max<int64_t>(other_bytes, 0), "other"});
  std::ranges::stable_sort(consumers, std::greater{}, &DiskConsumer::size_bytes);
  return consumers;
}

std::string describe_disk_consumers(const std::vector<DiskConsumer>& ranked) {
  std::vector<std::string> shown;
  for (const DiskConsumer& consumer : ranked)
    if (shown.size() < kConsumersShown && consumer.size_bytes > 0) shown.push_back(describe(consumer));
  return "Most space is used by: " + join(shown, "; ") + ".";
}

std::string disk_warning(const std::string& data_root, const DiskSpace& space,
                         std::vector<DiskConsumer> consumers) {
  // The disk is almost full, so if it has enough bytes, it is running out of inodes.
  if (!lacks_bytes(space))
    return fmt::format(
        "WARNING: The disk that holds {} has used {}% of its inodes ({} left). Find the directories with the "
        "most files with: du --inodes -x -d 2 {}",
        data_root, space.inodes_percent(), space.available_inodes, data_root);
  const std::string head = fmt::format("WARNING: The disk that holds {} is {}% full ({} left).", data_root,
                                       space.bytes_percent(), size_text(space.available_bytes));
  if (consumers.empty()) return head + " Its contents are still being measured; see docker system df.";

  const std::vector<DiskConsumer> ranked = rank_disk_consumers(space, std::move(consumers));
  return head + " " + describe_disk_consumers(ranked) + " " + ranked.front().remedy;
}

}  // namespace panal
