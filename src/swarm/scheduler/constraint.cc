#include "swarm/scheduler/constraint.h"

#include <algorithm>

#include "base/text.h"
#include "network/subnet.h"
#include "swarm/spec/image_platforms.h"

namespace panal {

Result<std::vector<Constraint>> parse_constraints(const std::vector<std::string>& expressions) {
  std::vector<Constraint> out;
  for (const auto& text : expressions) {
    // The operator is the first "==" or "!=" in the expression.
    size_t position = text.find("==");
    const size_t not_equal = text.find("!=");
    Constraint constraint;
    if (not_equal != std::string::npos && (position == std::string::npos || not_equal < position)) {
      position = not_equal;
      constraint.equal = false;
    }
    if (position == std::string::npos)
      return fail(Code::kInvalid,
                  "rpc error: code = InvalidArgument desc = constraint expected one operator from ==, !=");
    constraint.key = std::string(trim(text.substr(0, position)));
    constraint.value = std::string(trim(text.substr(position + 2)));
    const std::string key = lower(constraint.key);
    const bool is_known = key == "node.id" || key == "node.hostname" || key == "node.role" ||
                          key == "node.platform.os" || key == "node.platform.arch" || key == "node.ip" ||
                          key.starts_with("node.labels.") || key.starts_with("engine.labels.");
    if (!is_known)
      return fail(Code::kInvalid,
                  "rpc error: code = InvalidArgument desc = key '" + constraint.key + "' is invalid");
    if (constraint.value.empty())
      return fail(Code::kInvalid,
                  "rpc error: code = InvalidArgument desc = value '" + constraint.value + "' is invalid");
    out.push_back(std::move(constraint));
  }
  return out;
}

std::string node_attribute(const std::string& attribute, const Node& node) {
  const std::string key = lower(attribute);
  if (key == "node.id") return node.meta.id;
  if (key == "node.hostname") return node.description.hostname;
  if (key == "node.role") return std::string(name_of(node.spec.role));
  if (key == "node.platform.os") return node.description.os;
  if (key == "node.platform.arch") return canonical_architecture(node.description.architecture);
  if (key == "node.ip") return node.address;
  const auto label = [&](const Labels& labels, size_t prefix_length) {
    auto it = labels.find(attribute.substr(prefix_length));
    return it == labels.end() ? std::string() : it->second;
  };
  // 12 and 14 are the lengths of the prefixes. The label's own name is case-sensitive.
  if (key.starts_with("node.labels.")) return label(node.spec.labels, 12);
  if (key.starts_with("engine.labels.")) return label(node.description.engine_labels, 14);
  return {};
}

// `expected` is an address, a subnet or a glob pattern.
static bool matches_address(const std::string& address, const std::string& expected) {
  const auto ip = parse_ip(address);
  const auto subnet = parse_subnet(expected);
  if (ip && subnet) return subnet->contains(*ip);
  const auto other = parse_ip(expected);
  return ip && other ? *ip == *other : glob_match(lower(expected), lower(address));
}

bool matches(const Constraint& constraint, const Node& node) {
  if (lower(constraint.key) == "node.ip")
    return matches_address(node.address, constraint.value) == constraint.equal;
  // Values are compared as case-insensitive glob patterns, and architectures by their canonical names.
  std::string value = node_attribute(constraint.key, node), expected = constraint.value;
  if (lower(constraint.key) == "node.platform.arch") expected = canonical_architecture(expected);
  const bool is_match = glob_match(lower(expected), lower(value));
  return is_match == constraint.equal;
}

bool matches_all(const Result<std::vector<Constraint>>& constraints, const Node& node) {
  return constraints && std::ranges::all_of(*constraints, [&](const Constraint& constraint) {
           return matches(constraint, node);
         });
}

}  // namespace panal
