#include "cli/container/ports.h"

#include <algorithm>
#include <map>
#include <vector>

#include "client/client.h"

namespace panal::cli {

namespace {

struct Port {
  int64_t inside = 0, outside = 0;
  std::string ip, protocol;
};

struct Range {
  int64_t first = 0, last = 0;
};

std::string address_text(const std::string& ip) { return ip.contains(':') ? "[" + ip + "]" : ip; }

std::string range_text(const std::string& group, Range range) {
  const size_t slash = group.rfind('/');
  const std::string ip = group.substr(0, slash), protocol = group.substr(slash);
  std::string text = std::to_string(range.first);
  if (range.last != range.first) text += "-" + std::to_string(range.last);
  return (ip.empty() ? text : address_text(ip) + ":" + text + "->" + text) + protocol;
}

}  // namespace

std::string ports_text(const JsonArray& given) {
  std::vector<Port> ports;
  for (const auto& p : given)
    ports.push_back({number_at(p, {"PrivatePort"}), number_at(p, {"PublicPort"}), text_at(p, {"IP"}),
                     text_at(p, {"Type"})});
  std::ranges::stable_sort(ports, [](const Port& a, const Port& b) {
    return std::tie(a.inside, a.ip, a.outside, a.protocol) < std::tie(b.inside, b.ip, b.outside, b.protocol);
  });
  std::vector<std::string> out, others;
  std::map<std::string, Range> open;
  std::vector<std::string> order;
  for (const Port& p : ports) {
    if (p.outside != 0 && p.outside != p.inside) {
      others.push_back((p.ip.empty() ? "" : address_text(p.ip) + ":") + std::to_string(p.outside) + "->" +
                       std::to_string(p.inside) + "/" + p.protocol);
      continue;
    }
    const std::string group = (p.outside ? p.ip : "") + "/" + p.protocol;
    const auto [at, is_new] = open.try_emplace(group, p.inside, p.inside);
    if (is_new) {
      order.push_back(group);
    } else if (p.inside == at->second.last + 1) {
      at->second.last = p.inside;
    } else if (p.inside != at->second.last) {
      out.push_back(range_text(group, at->second));
      at->second = {p.inside, p.inside};
    }
  }
  for (const auto& group : order) out.push_back(range_text(group, open[group]));
  out.insert(out.end(), others.begin(), others.end());
  return join(out, ", ");
}

}  // namespace panal::cli
