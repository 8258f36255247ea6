#include "api/system/event_stream_format.h"

#include <charconv>

#include "base/text.h"

namespace panal {

// In the order of preference. RFC 7464 starts each record with the ASCII record separator.
static constexpr EventStreamFormat kEventStreamFormats[] = {
    {"application/jsonl", ""}, {"application/x-ndjson", ""}, {"application/json-seq", "\x1e"}};

// Returns the q parameter of the media type in `accept`, 1 if it has none, and 0 if the type is not listed.
static double accept_weight(std::string_view accept, std::string_view media_type) {
  for (const std::string& entry : split(accept, ',')) {
    const std::vector<std::string> parts = split(entry, ';');
    if (parts.empty() || lower(trim(parts[0])) != media_type) continue;
    double weight = 1;
    for (const std::string& part : parts)
      if (const std::string_view parameter = trim(part); parameter.starts_with("q="))
        std::from_chars(parameter.data() + 2, parameter.data() + parameter.size(), weight);
    return weight;
  }
  return 0;
}

EventStreamFormat choose_event_stream_format(std::string_view accept) {
  EventStreamFormat best = kEventStreamFormats[0];
  double best_weight = 0;
  for (const EventStreamFormat& format : kEventStreamFormats) {
    if (const double weight = accept_weight(accept, format.media_type); weight > best_weight) {
      best = format;
      best_weight = weight;
    }
  }
  return best;
}

}  // namespace panal
