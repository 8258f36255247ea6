#include "lab/ui/host_alias.h"

#include "base/text.h"

namespace panal {

std::string resolve_host_alias(std::string start) {
  constexpr std::string_view kAliasSuffix = ".lab.localhost";
  constexpr std::string_view kHostHeader = "\r\nhost:";
  const size_t head_size = start.find("\r\n\r\n");
  if (head_size == std::string::npos) return start;
  const std::string head = lower(start.substr(0, head_size)) + "\r\n";
  const size_t header = head.find(kHostHeader);
  if (header == std::string::npos) return start;

  const size_t value = header + kHostHeader.size();
  const size_t value_size = head.find("\r\n", value) - value;
  const std::string authority(trim(head.substr(value, value_size)));
  const std::string name = authority.substr(0, authority.find(':'));
  if (!name.ends_with(kAliasSuffix)) return start;
  // A WebSocket keeps its connection, but sends no further requests on it.
  const std::string close = head.contains("\r\nupgrade:") ? "" : "\r\nConnection: close";
  return start.replace(value, value_size, " " + name.substr(0, name.size() - kAliasSuffix.size()) + close);
}

}  // namespace panal
