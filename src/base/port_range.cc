#include "base/port_range.h"

#include "base/go_number.h"

namespace panal {

std::optional<PortRange> PortRange::parse(std::string_view text) {
  const size_t dash = text.find('-');
  const auto first = parse_go_decimal(text.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : parse_go_decimal(text.substr(dash + 1));
  if (!first || !last || *first < 0 || *first > *last || *last > 65535) return std::nullopt;
  return PortRange{static_cast<int>(*first), static_cast<int>(*last)};
}

}  // namespace panal
