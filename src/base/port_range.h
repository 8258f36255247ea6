// An inclusive range of TCP, UDP or SCTP ports, as written in flags, Compose files and API filters.
#pragma once
#include <optional>
#include <string_view>

namespace panal {

struct PortRange {
  // Parses "80" or "8000-8002". Port 0 is accepted; the caller decides what it means.
  static std::optional<PortRange> parse(std::string_view text);

  size_t size() const { return static_cast<size_t>(last - first) + 1; }

  int first = 0;
  int last = 0;
};

}  // namespace panal
