#include "cli/format/image_row.h"

#include "cli/format/values.h"

namespace panal::cli {

JsonObject image_row(const client::ImageSummary& image, const client::ImageReference& reference,
                     bool no_trunc) {
  const auto size = static_cast<double>(image.size_bytes);
  const auto shared = static_cast<double>(image.shared_bytes);
  return {
      {"Containers", image.container_count < 0 ? "N/A" : std::to_string(image.container_count)},
      {"CreatedAt", format_go_time(image.created)},
      {"CreatedSince", format_time_since(image.created) + " ago"},
      {"Digest", reference.digest},
      {"ID", no_trunc ? image.id : short_id(image.id)},
      {"Repository", reference.repository},
      {"SharedSize", shared < 0 ? "N/A" : format_size(shared, 4)},
      {"Size", format_size(size, 3)},
      {"Tag", reference.tag},
      {"UniqueSize", shared < 0 ? "N/A" : format_size(size - shared, 4)},
      {"VirtualSize", format_size(size, 4)},
  };
}

}  // namespace panal::cli
