#include <algorithm>

#include "base/text.h"
#include "compose/normalize/merge.h"
#include "compose/normalize/values.h"
#include "compose/spec/map_index.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

Result<> make_list(YamlNode& node, const Place& place) {
  if (node.is_list()) return {};
  if (node.is_map() || node.is_null()) return place.bad(node, "must be a list");
  YamlNode list = YamlNode::list(node.mark);
  list.tag = std::exchange(node.tag, "");
  list.items.push_back(std::move(node));
  node = std::move(list);
  return {};
}

Result<> check_items(YamlNode& list, const Place& place) {
  for (YamlNode& item : list.items) {
    if (item.is_text()) continue;
    if (!item.is_single() || item.is_null()) return place.bad(item, "must contain only strings");
    if (!place.field.takes_numbers)
      return place.bad(item, "must contain only strings: put " + item.text + " in quotes");
    item.kind = Kind::kText;
  }
  return {};
}

bool is_stack(const Place& place) { return place.folders.dialect == Dialect::kStack; }

// In `tmpfs`, "/run:size=2m" replaces "/run:size=1m": Compose compares the text before the equals sign.
void drop_equal(YamlNode& list, const Field& field) {
  drop_replaced(list.items, [&](const YamlNode& item) {
    return field.name == "tmpfs" ? item.text.substr(0, item.text.find('=')) : item.text;
  });
}

Result<> split_command(YamlNode& node, const Place& place) {
  auto words = is_stack(place) ? stack_words(node.text) : shell_words(node.text);
  if (!words) return place.bad(node, "has an unterminated quote or an unquoted parenthesis: " + node.text);
  YamlNode list = YamlNode::list(node.mark);
  list.tag = node.tag;
  for (std::string& word : *words) list.items.push_back(YamlNode::of(std::move(word), node.mark));
  node = std::move(list);
  return {};
}

Result<> as_command(YamlNode& node, const Place& place) {
  if (node.is_null()) return {};
  if (node.is_text()) return split_command(node, place);
  TRYV(make_list(node, place));
  return check_items(node, place);
}

// The health check's command: CMD and words, CMD-SHELL and a line, or NONE.
Result<> as_test(YamlNode& node, const Place& place) {
  if (node.is_text()) {
    YamlNode list = YamlNode::list(node.mark);
    list.tag = std::exchange(node.tag, "");
    list.items = {YamlNode::of("CMD-SHELL", node.mark), std::move(node)};
    node = std::move(list);
  }
  TRYV(make_list(node, place));
  TRYV(check_items(node, place));
  const std::string first = node.items.empty() ? "NONE" : node.items[0].text;
  if (is_stack(place) || first == "CMD" || first == "CMD-SHELL" || first == "NONE") return {};
  return place.bad(node.items[0], "must start either by \"CMD\", \"CMD-SHELL\" or \"NONE\"");
}

// "name:address", "name=address" or a map; the last so that it can be told apart from IPv6 addresses.
Result<> as_hosts(YamlNode& node, const Place& place) {
  YamlNode list = YamlNode::list(node.mark);
  list.tag = node.tag;
  const auto add = [&](const std::string& name, const YamlNode& address) {
    std::string plain = address.text;
    if (plain.starts_with('[') && plain.ends_with(']')) plain = plain.substr(1, plain.size() - 2);
    list.items.push_back(YamlNode::of(name + "=" + plain, address.mark));
  };
  std::ranges::sort(node.entries, {}, [](const YamlEntry& entry) { return entry.key + ":"; });
  for (const YamlEntry& entry : node.entries) {
    if (entry.value.is_null() && is_stack(place)) continue;
    if (entry.value.is_single()) add(entry.key, entry.value);
    for (const YamlNode& address : entry.value.items) add(entry.key, address);
  }
  if (!node.is_map()) TRYV(make_list(node, place));
  for (YamlNode& item : node.items) {
    const size_t mark = std::min(item.text.find('='), item.text.find(':'));
    if (mark == std::string::npos || mark == 0)
      return place.bad(item, "must have the form HOST:IP, not \"" + item.text + "\"");
    const std::string addresses = item.text.substr(mark + 1);
    for (const std::string& address : addresses.empty() ? std::vector{addresses} : split(addresses, ','))
      add(item.text.substr(0, mark), YamlNode::of(address, item.mark));
  }
  // A stack keeps the order of the list, which becomes the order of the lines in /etc/hosts.
  if (!is_stack(place)) std::ranges::sort(list.items, {}, &YamlNode::text);
  node = std::move(list);
  return {};
}

// ssh: "default", "id=path", or a map of them.
Result<> as_keys(YamlNode& node, const Place& place) {
  if (!node.is_map()) {
    TRYV(make_list(node, place));
    return check_items(node, place);
  }
  YamlNode list = YamlNode::list(node.mark);
  for (const YamlEntry& entry : node.entries) {
    const std::string path = entry.value.text.empty() ? "" : "=" + entry.value.text;
    list.items.push_back(YamlNode::of(entry.key + path, entry.mark));
  }
  node = std::move(list);
  return {};
}

}  // namespace

Result<> shape_texts(YamlNode& node, const Place& place) {
  const Form form = place.field.form;
  if (form == Form::kCommand) return as_command(node, place);
  if (form == Form::kTest) return as_test(node, place);
  if (form == Form::kHosts) return as_hosts(node, place);
  if (form == Form::kKeys) return as_keys(node, place);
  TRYV(make_list(node, place));
  TRYV(check_items(node, place));
  if (form == Form::kList) return {};
  for (YamlNode& item : node.items) {
    if (form == Form::kPaths) item.text = place.folders.whole(item.text);
  }
  if (place.field.name == "dns")
    std::erase_if(node.items, [](const YamlNode& item) { return item.text.empty(); });
  if (!is_stack(place) && form != Form::kPaths) drop_equal(node, place.field);
  return {};
}

Result<> shape_pairs(YamlNode& node, const Place& place) {
  if (!node.is_map() && !node.is_list()) return place.bad(node, "must be a mapping");
  const bool keeps_nulls = place.field.form == Form::kVariables || place.folders.is_partial;
  YamlNode map = YamlNode::map(node.mark);
  map.tag = node.tag;
  MapIndex index(map);
  for (const YamlNode& item : node.items) {
    if (!item.is_text()) return place.bad(item, "must contain strings such as \"name=value\"");
    const size_t equals = item.text.find('=');
    YamlNode& value = index.at(item.text.substr(0, equals));
    value = equals == std::string::npos ? YamlNode() : YamlNode::of(item.text.substr(equals + 1));
    value.mark = item.mark;
  }
  for (YamlEntry& entry : node.entries) {
    if (!entry.value.is_single())
      return place.sources.bad(entry.mark,
                               place.path + "." + entry.key + " must be a boolean, null, number or string");
    map.entries.push_back(std::move(entry));
  }
  for (YamlEntry& entry : map.entries) {
    YamlNode& value = entry.value;
    if (value.tag.empty() && place.field.form == Form::kContexts && !is_remote(value.text))
      value.text = place.folders.whole(value.text);
    if (!value.is_null() || (!keeps_nulls && value.tag.empty())) value.kind = Kind::kText;
  }
  std::ranges::sort(map.entries, {}, &YamlEntry::key);
  node = std::move(map);
  return {};
}

}  // namespace panal::compose
