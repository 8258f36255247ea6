// Chooses the media type of the event stream from the Accept header, as in API 1.52 and later.
#pragma once
#include <string_view>

namespace panal {

struct EventStreamFormat {
  std::string_view media_type;
  std::string_view record_prefix;  // Each record also ends with a newline.
};

// Returns the type with the highest weight among those that `accept` names, or JSON Lines if it names none.
// Wildcards select nothing.
EventStreamFormat choose_event_stream_format(std::string_view accept);

}  // namespace panal
