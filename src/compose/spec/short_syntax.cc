#include "compose/spec/short_syntax.h"

#include <algorithm>

#include "base/host_port.h"
#include "base/port_range.h"
#include "base/text.h"
#include "compose/spec/scalars.h"

namespace panal::compose {

YamlNode make_string_map(const YamlMark& mark,
                         std::initializer_list<std::pair<std::string_view, std::string>> members) {
  YamlNode out = YamlNode::map(mark);
  for (const auto& [name, text] : members) {
    if (!text.empty()) out.at(name) = YamlNode::string(text, mark);
  }
  return out;
}

namespace {

using Nodes = std::vector<YamlNode>;

YamlNode make_port(const YamlMark& mark, const std::string& host, int target, const std::string& published,
                   const std::string& protocol) {
  YamlNode out = make_string_map(mark, {{"mode", "ingress"}, {"host_ip", host}});
  out.at("target") = YamlNode::number(std::to_string(target), mark);
  if (!published.empty()) out.at("published") = YamlNode::string(published, mark);
  out.at("protocol") = YamlNode::string(protocol, mark);
  return out;
}

// Expands [HOST:][PUBLISHED:]TARGET[/PROTOCOL], where HOST may be an IPv6 address, usually in brackets.
Result<Nodes> expand_ports(const YamlNode& node) {
  std::string_view text = node.text;
  const auto invalid = [&](const std::string& reason) {
    return fail(Code::kInvalid, "invalid port \"" + node.text + "\": " + reason);
  };
  const size_t slash = text.find('/');
  const bool has_protocol = slash != std::string_view::npos && slash + 1 < text.size();
  const std::string protocol = has_protocol ? lower(text.substr(slash + 1)) : "tcp";
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp")
    return invalid("the protocol must be tcp, udp or sctp, not " + protocol);
  text = text.substr(0, slash);

  const size_t before_target = text.rfind(':');
  const auto target =
      PortRange::parse(before_target == std::string_view::npos ? text : text.substr(before_target + 1));
  if (!target || target->first == 0)
    return invalid("the container port must be a number from 1 to 65535, or a range");
  text = before_target == std::string_view::npos ? "" : text.substr(0, before_target);
  const size_t before_published = text.rfind(':');
  const std::string published(
      text.substr(before_published == std::string_view::npos ? 0 : before_published + 1));
  std::string host(before_published == std::string_view::npos ? "" : text.substr(0, before_published));
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  else if (host.contains(':') && !is_ip(host))
    return invalid("an IPv6 address must be enclosed in brackets");

  const auto published_range = PortRange::parse(published);
  if (!published.empty() && !published_range)
    return invalid("the published port must be a number up to 65535, or a range");
  // A published range with a single target stays one entry, because the daemon picks one port from it.
  if (published_range && target->size() == 1 && published_range->size() > 1)
    return Nodes{make_port(
        node.mark, host, target->first,
        std::to_string(published_range->first) + "-" + std::to_string(published_range->last), protocol)};
  if (published_range && published_range->size() != target->size())
    return invalid("the published and container port ranges must have the same length");
  Nodes out;
  for (int i = 0; target->first + i <= target->last; ++i) {
    const std::string published_port = published_range ? std::to_string(published_range->first + i) : "";
    out.push_back(make_port(node.mark, host, target->first + i, published_port, protocol));
  }
  // Docker orders a range as text (100, 101, 99), and the order is part of the config hash.
  const bool has_equal_digits = std::to_string(target->first).size() == std::to_string(target->last).size();
  if (!has_equal_digits)
    std::ranges::sort(out, {},
                      [](const YamlNode& published_port) { return published_port.text_of("target"); });
  return out;
}

// Applies the comma-separated options of a short mount, such as "ro,z". Unknown options are ignored.
void apply_mount_options(YamlNode& out, const std::string& options) {
  const auto group = [&](std::string_view name) -> YamlNode& {
    YamlNode& found = out.at(name);
    if (found.is_null()) found = YamlNode::map(out.mark);
    return found;
  };
  for (const std::string& option : split(options, ',')) {
    const auto is_one_of = [&](std::initializer_list<std::string_view> candidates) {
      return std::ranges::find(candidates, option) != candidates.end();
    };
    if (option == "ro") out.at("read_only") = YamlNode::boolean(true, out.mark);
    if (option == "rw") out.erase("read_only");
    if (option == "nocopy") group("volume").at("nocopy") = YamlNode::boolean(true, out.mark);
    if (is_one_of({"z", "Z"})) group("bind").at("selinux") = YamlNode::string(option, out.mark);
    if (is_one_of({"shared", "rshared", "slave", "rslave", "private", "rprivate"}))
      group("bind").at("propagation") = YamlNode::string(option, out.mark);
  }
}

// Expands SOURCE:TARGET[:OPTIONS] or TARGET. A leading letter and colon is a Windows drive, unless only one
// path follows; then it is a volume with a one-letter name.
Result<Nodes> expand_volume(const YamlNode& node) {
  const std::string& text = node.text;
  if (text.empty()) return fail(Code::kInvalid, "invalid empty volume spec");
  const bool has_drive =
      is_windows_path(text) && (text[2] == '\\' || text.find(":/", 2) != std::string::npos);
  const size_t after_source = text.find(':', has_drive ? 2 : 0);
  if (after_source == std::string::npos) {
    YamlNode out = make_string_map(node.mark, {{"type", "volume"}, {"target", text}});
    // Docker Compose omits `volume` for a target of up to two characters, which affects the config hash.
    if (text.size() > 2) out.at("volume") = YamlNode::map(node.mark);
    return Nodes{out};
  }
  const std::string source = text.substr(0, after_source);
  const size_t after_target = text.find(':', after_source + 1);
  const std::string target = text.substr(after_source + 1, after_target - after_source - 1);
  if (source.empty() || target.empty())
    return fail(Code::kInvalid, "invalid spec: " + text + ": empty section between colons");
  const bool is_bind =
      has_drive || source[0] == '.' || source[0] == '/' || source[0] == '~' || source[0] == '\\';
  YamlNode out = make_string_map(
      node.mark, {{"type", is_bind ? "bind" : "volume"}, {"source", source}, {"target", target}});
  out.at(is_bind ? "bind" : "volume") = YamlNode::map(node.mark);
  if (is_bind) out.at("bind").at("create_host_path") = YamlNode::boolean(true, node.mark);
  if (after_target != std::string::npos) apply_mount_options(out, text.substr(after_target + 1));
  return Nodes{out};
}

// Expands SOURCE[:TARGET][:PERMISSIONS]. The target defaults to the source, and the permissions to "rwm".
Result<Nodes> expand_device(const YamlNode& node) {
  const std::vector<std::string> parts = split(node.text, ':');
  if (parts.size() > 3 || parts[0].empty())
    return fail(Code::kInvalid, "invalid device mapping: " + node.text);
  const bool is_mode =
      parts.size() == 2 && !parts[1].empty() && parts[1].find_first_not_of("rwm") == std::string::npos;
  const std::string target = parts.size() > 1 && !is_mode && !parts[1].empty() ? parts[1] : parts[0];
  const std::string permissions = is_mode ? parts[1] : parts.size() > 2 ? parts[2] : "rwm";
  return Nodes{
      make_string_map(node.mark, {{"source", parts[0]}, {"target", target}, {"permissions", permissions}})};
}

// Expands `gpus: all` to one device request with a count of -1, which means all devices.
Result<Nodes> expand_gpus(const YamlNode& node) {
  if (node.text != "all") return fail(Code::kInvalid, "must be \"all\" or a list, not " + node.text);
  YamlNode out = YamlNode::map(node.mark);
  out.at("count") = YamlNode::number("-1", node.mark);
  return Nodes{out};
}

}  // namespace

Result<Nodes> expand_short_syntax(ShortSyntax syntax, const YamlNode& text) {
  const YamlMark& mark = text.mark;
  switch (syntax) {
    case ShortSyntax::kBuild:
      return Nodes{make_string_map(mark, {{"context", text.text}})};
    case ShortSyntax::kDependency:
      return Nodes{make_string_map(mark, {{"condition", "service_started"}})};
    case ShortSyntax::kDevice:
      return expand_device(text);
    case ShortSyntax::kEnvFile:
      return Nodes{make_string_map(mark, {{"path", text.text}})};
    case ShortSyntax::kExtends:
      return Nodes{make_string_map(mark, {{"service", text.text}})};
    case ShortSyntax::kGpus:
      return expand_gpus(text);
    case ShortSyntax::kInclude:
      return Nodes{make_string_map(mark, {{"path", text.text}})};
    case ShortSyntax::kName:
    case ShortSyntax::kSecret:
      return Nodes{make_string_map(mark, {{"source", text.text}})};
    case ShortSyntax::kPort:
      return expand_ports(text);
    case ShortSyntax::kVolume:
      return expand_volume(text);
    case ShortSyntax::kNone:
      break;
  }
  return fail(Code::kInvalid, "must be a mapping");
}

}  // namespace panal::compose
