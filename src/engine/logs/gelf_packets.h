// Entries for Graylog as its UDP input takes them: packed, and in pieces where one datagram does not hold
// them.
#pragma once
#include <string>
#include <vector>

#include "container/logs/log_targets.h"

namespace panal {

std::string gelf_packed(const std::string& entry, const GelfStyle& style);
/// `id`: tells the pieces of one entry from those of others. Nothing when it is longer than Graylog puts
/// together.
std::vector<std::string> gelf_packets(const std::string& packed, uint64_t id);

}  // namespace panal
