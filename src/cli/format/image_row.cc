#include "cli/format/image_row.h"

#include "cli/format/values.h"

namespace panal::cli {

JsonObject image_row(const client::ImageSummary& image, const client::ImageReference& reference,
                     bool no_trunc) {
  // The daemon reports a negative container count or shared size if it has not computed the value.
  const auto size = static_cast<double>(image.size_bytes);
  const auto shared = static_cast<double>(image.shared_bytes);
  return {
      {"Containers", image.container_count < 0 ? "N/A" : std::to_string(image.container_count)},
      {"CreatedAt", format_go_time(image.created)},
      {"CreatedSince", format_time_since(image.created) + " ago"},
      {"Digest", reference.digest},
      {"ID", no_trunc ? image.id : short_id(image.id)},
      {"Repository", reference.repository},
      {"SharedSize", shared < 0 ? "N/A" : format_size(shared, /*digits=*/4)},
      {"Size", format_size(size, /*digits=*/3)},
      {"Tag", reference.tag},
      {"UniqueSize", shared < 0 ? "N/A" : format_size(size - shared, /*digits=*/4)},
      {"VirtualSize", format_size(size, /*digits=*/4)},
  };
}

}  // namespace panal::cli
