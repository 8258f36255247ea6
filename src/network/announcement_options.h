// Parses the network options that say how often a new interface announces its addresses to its neighbors.
// This code does no I/O.
#pragma once
#include <map>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace panal {

struct AnnouncementOptions {
  int count = 3;
  Duration interval = 1s;
};

bool is_announcement_option(const std::string& key);
// Ignores all other options.
Result<AnnouncementOptions> parse_announcement_options(const std::map<std::string, std::string>& options);

}  // namespace panal
