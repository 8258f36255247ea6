#include "compose/normalize/spelling.h"

#include <algorithm>
#include <functional>
#include <unordered_set>

#include "base/path.h"
#include "base/text.h"
#include "compose/spec/scalars.h"
#include "compose/spec/short_syntax.h"

namespace panal::compose {
namespace {

constexpr std::string_view kSpellingKey = "x-panal-spelling";

// Calls `visit` for each item of each list field in `object` and in its nested objects. It does not descend
// into the items.
void for_each_list_item(YamlNode& object, Fields fields,
                        const std::function<void(YamlNode& item, const Field& list)>& visit) {
  for (YamlEntry& entry : object.entries) {
    const Field* field = find_field(fields, entry.key);
    if (!field) continue;
    if (field->type == FieldType::kObject) for_each_list_item(entry.value, field->fields, visit);
    if (field->type == FieldType::kObjectMap) {
      for (YamlEntry& named : entry.value.entries) for_each_list_item(named.value, field->fields, visit);
    }
    for (YamlNode& item : entry.value.items) visit(item, *field);
  }
}

// Two nodes have the same key if they have the same types and values. The order of map entries is ignored.
std::string comparison_key(const YamlNode& node) {
  std::vector<std::string> children;
  children.reserve(node.entries.size() + node.items.size());
  for (const YamlEntry& entry : node.entries)
    children.push_back(std::to_string(entry.key.size()) + ":" + entry.key + comparison_key(entry.value));
  std::ranges::sort(children);
  for (const YamlNode& item : node.items) children.push_back(comparison_key(item));
  return "(" + std::to_string(std::to_underlying(node.kind)) + " " + std::to_string(node.text.size()) + ":" +
         node.text + join(children, "") + ")";
}

// Converts the recorded spelling of one item of the field `list` to the long syntax.
void expand_spelling(YamlNode& spelling, const Field& list) {
  const ShortSyntax syntax = list.short_syntax;
  if (spelling.is_scalar() && syntax != ShortSyntax::kNone) {
    auto expanded = expand_short_syntax(syntax, spelling);
    if (expanded) spelling = std::move(expanded->front());
    // The expansion writes the count as -1, but a spelling in the long syntax has "all".
    if (syntax == ShortSyntax::kGpus) spelling.at("count") = YamlNode::string("all");
  }
  if (syntax == ShortSyntax::kEnvFile && !spelling.find("required"))
    spelling.at("required") = YamlNode::boolean(true);
  for (YamlEntry& entry : spelling.entries) {
    // In `develop.watch`, a single pattern is short for a list of one.
    const bool is_pattern_list = list.name == "watch" && (entry.key == "include" || entry.key == "ignore");
    if (!is_pattern_list || !entry.value.is_string()) continue;
    YamlNode patterns = YamlNode::list();
    patterns.items.push_back(std::move(entry.value));
    entry.value = std::move(patterns);
  }
}

// Returns the path that leads from `dir` to `path`. Both are absolute.
std::string path_relative_to(const std::string& dir, const std::string& path) {
  const auto components = [](const std::string& absolute) {
    std::vector<std::string> names = split(clean_path(absolute), '/');
    std::erase(names, "");
    return names;
  };
  const std::vector<std::string> from = components(dir);
  const std::vector<std::string> to = components(path);
  const auto [from_rest, to_rest] = std::ranges::mismatch(from, to);
  std::vector<std::string> steps(static_cast<size_t>(from.end() - from_rest), "..");
  steps.insert(steps.end(), to_rest, to.end());
  return steps.empty() ? "." : join(steps, "/");
}

}  // namespace

void record_spelling(YamlNode& item, YamlNode original) { item.at(kSpellingKey) = std::move(original); }

void drop_repeated_spellings(const YamlNode& base, YamlNode& overlay) {
  std::unordered_set<std::string> seen;
  const auto is_repeated = [&](const YamlNode& item) {
    const YamlNode* spelling = item.find(kSpellingKey);
    return spelling && !seen.insert(comparison_key(*spelling)).second;
  };
  // The calls only add the spellings of `base` to `seen`.
  for (const YamlNode& item : base.items) is_repeated(item);
  std::vector<YamlNode> kept;
  for (YamlNode& item : overlay.items) {
    if (!is_repeated(item)) kept.push_back(std::move(item));
  }
  overlay.items = std::move(kept);
}

void expand_spellings(YamlNode& file) {
  for_each_list_item(file, kFileSchema, [](YamlNode& item, const Field& list) {
    if (YamlNode* spelling = item.find(kSpellingKey)) expand_spelling(*spelling, list);
  });
}

void rebase_spellings(YamlNode& file, const std::string& from_dir, const std::string& to_dir,
                      const std::string& home_dir) {
  const auto rebase = [&](std::string& path) {
    const std::string absolute = resolve_path(from_dir, path, home_dir);
    // An absolute path, or one in the home directory, does not depend on the file's directory.
    path = absolute == path || path.starts_with('~') ? absolute : path_relative_to(to_dir, absolute);
  };
  for_each_list_item(file, kFileSchema, [&](YamlNode& item, const Field& list) {
    // An env file keeps its written path in `text`, even without a recorded spelling.
    if (list.short_syntax == ShortSyntax::kEnvFile && item.is_map()) rebase(item.text);
    YamlNode* spelling = item.find(kSpellingKey);
    if (!spelling) return;
    if (list.type == FieldType::kPathList) rebase(spelling->text);
    for (YamlEntry& entry : spelling->entries) {
      const Field* field = find_field(list.fields, entry.key);
      if (field && field->type == FieldType::kPath) rebase(entry.value.text);
    }
  });
}

}  // namespace panal::compose
