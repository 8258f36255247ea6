// Normalizes the fields whose values are lists or maps of strings.
#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "compose/normalize/merge.h"
#include "compose/normalize/spelling.h"
#include "compose/normalize/values.h"
#include "compose/spec/map_index.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

// Turns a scalar into a list of one item, and moves the scalar's tag to the list. Fails for a map or a null.
Result<> wrap_in_list(YamlNode& node, const FieldContext& ctx) {
  if (node.is_list()) return {};
  if (node.is_map() || node.is_null()) return ctx.invalid(node, "must be a list");
  YamlNode list = YamlNode::list(node.mark);
  list.tag = std::exchange(node.tag, "");
  list.items.push_back(std::move(node));
  node = std::move(list);
  return {};
}

bool is_stack(const FieldContext& ctx) { return ctx.paths.dialect == Dialect::kStack; }

// For Compose, the groups 1001 and "1001" are two items, so numbers keep their type until the files are
// merged. Panal up to 0.6.1 (kPanal06) treated them as one.
bool distinguishes_numbers(const FieldContext& ctx) {
  return ctx.field.name == "group_add" && !is_stack(ctx) && ctx.paths.merge_rules != MergeRules::kPanal06;
}

// Fails unless every item is a string. If the field accepts numbers, other scalars are converted to strings.
Result<> check_string_items(YamlNode& list, const FieldContext& ctx) {
  for (YamlNode& item : list.items) {
    if (item.is_string()) continue;
    if (!item.is_scalar() || item.is_null()) return ctx.invalid(item, "must contain only strings");
    if (!ctx.field.accepts_numbers)
      return ctx.invalid(item, "must contain only strings: put " + item.text + " in quotes");
    // Before the merge (`is_partial`), a number keeps its type if the field distinguishes it from a string.
    if (!ctx.paths.is_partial || !distinguishes_numbers(ctx)) item.kind = Kind::kString;
  }
  return {};
}

// Keeps only the last of the equal items in a string set, at the position of the first. In `tmpfs`,
// "/run:size=2m" replaces "/run:size=1m": Compose compares the text before the equals sign.
void drop_duplicates(YamlNode& list, const FieldContext& ctx) {
  // Under Compose 5's rules, a file keeps its duplicates until the merge compares their spellings. In the
  // merged model, numbers become strings, so 1001 and "1001" would wrongly count as duplicates.
  if (ctx.paths.records_spellings || (!ctx.paths.is_partial && distinguishes_numbers(ctx))) return;
  drop_replaced(list.items, [&](const YamlNode& item) {
    return ctx.field.name == "tmpfs" ? item.text.substr(0, item.text.find('=')) : scalar_identity(item);
  });
}

// Replaces a command string with the list of its shell words.
Result<> split_command(YamlNode& node, const FieldContext& ctx) {
  auto args = split_shell_words(node.text, is_stack(ctx) ? ShellSyntax::kStack : ShellSyntax::kCompose);
  if (!args) return ctx.invalid(node, "has an unterminated quote or an unquoted parenthesis: " + node.text);
  YamlNode list = YamlNode::list(node.mark);
  list.tag = node.tag;
  for (std::string& arg : *args) list.items.push_back(YamlNode::string(std::move(arg), node.mark));
  node = std::move(list);
  return {};
}

Result<> normalize_command(YamlNode& node, const FieldContext& ctx) {
  if (node.is_null()) return {};
  if (node.is_string()) return split_command(node, ctx);
  TRYV(wrap_in_list(node, ctx));
  return check_string_items(node, ctx);
}

// A health check is ["CMD", args...], ["CMD-SHELL", line] or ["NONE"]. A string is short for the second form.
Result<> normalize_health_test(YamlNode& node, const FieldContext& ctx) {
  if (node.is_string()) {
    YamlNode list = YamlNode::list(node.mark);
    list.tag = std::exchange(node.tag, "");
    list.items = {YamlNode::string("CMD-SHELL", node.mark), std::move(node)};
    node = std::move(list);
  }
  TRYV(wrap_in_list(node, ctx));
  TRYV(check_string_items(node, ctx));
  const std::string first = node.items.empty() ? "NONE" : node.items[0].text;
  // Only Compose's rules restrict the first item.
  if (is_stack(ctx) || first == "CMD" || first == "CMD-SHELL" || first == "NONE") return {};
  return ctx.invalid(node.items[0], "must start either by \"CMD\", \"CMD-SHELL\" or \"NONE\"");
}

// Converts "name:address", "name=address" or a map to a list of "name=address", which is unambiguous for IPv6
// addresses.
Result<> normalize_extra_hosts(YamlNode& node, const FieldContext& ctx) {
  YamlNode list = YamlNode::list(node.mark);
  list.tag = node.tag;
  const auto add = [&](const std::string& name, const YamlNode& address) {
    std::string bare_address = address.text;
    if (bare_address.starts_with('[') && bare_address.ends_with(']'))
      bare_address = bare_address.substr(1, bare_address.size() - 2);
    list.items.push_back(YamlNode::string(name + "=" + bare_address, address.mark));
  };
  // The colon gives the order of the "name:address" strings, in which "db2" comes before "db".
  std::ranges::sort(node.entries, {}, [](const YamlEntry& entry) { return entry.key + ":"; });
  for (const YamlEntry& entry : node.entries) {
    if (entry.value.is_null() && is_stack(ctx)) continue;
    if (entry.value.is_scalar()) add(entry.key, entry.value);
    for (const YamlNode& address : entry.value.items) add(entry.key, address);
  }
  // The loop above has handled the map form, and the loop below handles the list form. One item of the list
  // may have several addresses, separated by commas.
  if (!node.is_map()) TRYV(wrap_in_list(node, ctx));
  for (YamlNode& item : node.items) {
    const size_t separator = std::min(item.text.find('='), item.text.find(':'));
    if (separator == std::string::npos || separator == 0)
      return ctx.invalid(item, "must have the form HOST:IP, not \"" + item.text + "\"");
    const std::string addresses = item.text.substr(separator + 1);
    for (const std::string& address : addresses.empty() ? std::vector{addresses} : split(addresses, ','))
      add(item.text.substr(0, separator), YamlNode::string(address, item.mark));
  }
  // A stack keeps the order of the list, which becomes the order of the lines in /etc/hosts.
  if (!is_stack(ctx)) std::ranges::sort(list.items, {}, &YamlNode::text);
  node = std::move(list);
  return {};
}

// Makes the paths in "ID=PATH[,PATH...]" absolute.
Result<> resolve_ssh_paths(YamlNode& item, const FieldContext& ctx) {
  const size_t equals = item.text.find('=');
  if (equals == std::string::npos || (ctx.paths.skip_interpolation && item.text.contains('$'))) return {};
  std::vector<std::string> paths = split(item.text.substr(equals + 1), ',');
  for (std::string& path : paths) {
    if (path.empty()) continue;
    TRY(path, ctx.paths.resolve(path, item.mark, ctx.sources));
  }
  item.text = item.text.substr(0, equals + 1) + join(paths, ",");
  return {};
}

// Converts `build.ssh` to a list of "default" or "id=path" items.
Result<> normalize_ssh_keys(YamlNode& node, const FieldContext& ctx) {
  if (node.is_map()) {
    YamlNode list = YamlNode::list(node.mark);
    list.tag = node.tag;
    for (const YamlEntry& entry : node.entries) {
      const std::string path = entry.value.text.empty() ? "" : "=" + entry.value.text;
      list.items.push_back(YamlNode::string(entry.key + path, entry.mark));
    }
    node = std::move(list);
  }
  TRYV(wrap_in_list(node, ctx));
  TRYV(check_string_items(node, ctx));
  for (YamlNode& item : node.items) TRYV(resolve_ssh_paths(item, ctx));
  return {};
}

}  // namespace

Result<> normalize_string_list(YamlNode& node, const FieldContext& ctx) {
  const FieldType form = ctx.field.type;
  if (form == FieldType::kCommand) return normalize_command(node, ctx);
  if (form == FieldType::kHealthTest) return normalize_health_test(node, ctx);
  if (form == FieldType::kExtraHosts) return normalize_extra_hosts(node, ctx);
  if (form == FieldType::kSshKeys) return normalize_ssh_keys(node, ctx);
  TRYV(wrap_in_list(node, ctx));
  TRYV(check_string_items(node, ctx));
  for (YamlNode& item : node.items) {
    // Compose 5's merge compares items as they are written, so the text is recorded before it is resolved.
    if (ctx.paths.records_spellings) record_spelling(item, item);
    if (form == FieldType::kPathList) {
      TRY(item.text, ctx.paths.resolve(item.text, item.mark, ctx.sources));
    }
  }
  if (ctx.field.name == "dns")
    std::erase_if(node.items, [](const YamlNode& item) { return item.text.empty(); });
  if (!is_stack(ctx) && form == FieldType::kStringSet) drop_duplicates(node, ctx);
  return {};
}

Result<> normalize_mapping(YamlNode& node, const FieldContext& ctx) {
  if (!node.is_map() && !node.is_list()) return ctx.invalid(node, "must be a mapping");
  // A null variable takes its value from the client's environment, and before the merge any null may still
  // matter. Every other value becomes a string, and null becomes "".
  const bool keeps_nulls = ctx.field.type == FieldType::kEnvMapping || ctx.paths.is_partial;
  YamlNode map = YamlNode::map(node.mark);
  map.tag = node.tag;
  MapIndex index(map);
  // The input is a list of "name=value" items or a map, so only one of the next two loops has any work.
  for (const YamlNode& item : node.items) {
    if (!item.is_string()) return ctx.invalid(item, "must contain strings such as \"name=value\"");
    const size_t equals = item.text.find('=');
    YamlNode& value = index.at(item.text.substr(0, equals));
    value = equals == std::string::npos ? YamlNode() : YamlNode::string(item.text.substr(equals + 1));
    value.mark = item.mark;
  }
  for (YamlEntry& entry : node.entries) {
    if (!entry.value.is_scalar())
      return ctx.sources.invalid(entry.mark,
                                 ctx.path + "." + entry.key + " must be a boolean, null, number or string");
    map.entries.push_back(std::move(entry));
  }
  for (YamlEntry& entry : map.entries) {
    YamlNode& value = entry.value;
    // A value with a tag is `!reset` or `!override`, which the merge has yet to apply.
    if (value.tag.empty() && ctx.field.type == FieldType::kBuildContexts && !is_remote_context(value.text)) {
      TRY(value.text, ctx.paths.resolve(value.text, value.mark, ctx.sources));
    }
    if (!value.is_null() || (!keeps_nulls && value.tag.empty())) value.kind = Kind::kString;
  }
  std::ranges::sort(map.entries, {}, &YamlEntry::key);
  node = std::move(map);
  return {};
}

}  // namespace panal::compose
