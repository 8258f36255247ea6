// Entries for Graylog as its UDP input takes them: packed, and in pieces where one datagram does not hold
// them.
#pragma once
#include <string>
#include <vector>

#include "container/logs/log_targets.h"

namespace panal {

std::string compress_gelf(const std::string& entry, const GelfOptions& options);
/// `id`: tells the pieces of one entry from those of others. Nothing when it is longer than Graylog puts
/// together.
std::vector<std::string> split_gelf_message(const std::string& compressed, uint64_t id);

}  // namespace panal
