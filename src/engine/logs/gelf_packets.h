// Prepares GELF messages for UDP: compresses them and splits those that exceed one datagram into chunks.
#pragma once
#include <string>
#include <vector>

#include "container/logs/forwarding_options.h"

namespace panal {

std::string compress_gelf(const std::string& entry, const GelfOptions& options);
// All chunks carry `id`, which must be unique per message. Returns nothing if the message needs more chunks
// than GELF allows.
std::vector<std::string> split_gelf_message(const std::string& compressed, uint64_t id);

}  // namespace panal
