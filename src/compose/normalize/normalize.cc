#include "compose/normalize/normalize.h"

#include <algorithm>

#include "base/path.h"
#include "base/suggest.h"
#include "compose/normalize/merge.h"
#include "compose/normalize/spelling.h"
#include "compose/normalize/values.h"
#include "compose/spec/map_index.h"
#include "compose/spec/nested_fields.h"
#include "compose/spec/scalars.h"
#include "compose/spec/short_syntax.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

bool is_resource_name(std::string_view key) {
  return !key.empty() && std::ranges::all_of(key, [](unsigned char c) {
    return isalnum(c) || c == '.' || c == '_' || c == '-';
  });
}

class Normalizer {
 public:
  Normalizer(const NormalizeContext& paths, SourceFiles& sources) : paths_(paths), sources_(sources) {}

  // Validates and normalizes each entry of a map, then sorts the entries into the order of `fields`.
  // Extensions come last, sorted by key.
  Result<> normalize_fields(YamlNode& node, Fields fields, const std::string& path) {
    if (!node.is_map())
      return sources_.invalid(node.mark, (path.empty() ? "the file" : path) + " must be a mapping");
    // The field tables lack this key, so a stack drops it with a warning instead of failing on it.
    if (is_stack() && fields.data() == kServiceSchema.data()) ignore_key(node, "cgroupns_mode", path);
    std::erase_if(node.entries, [&](const YamlEntry& entry) { return is_absent(entry, fields); });
    bool is_sorted = true;
    const Field* previous = fields.data();
    for (YamlEntry& entry : node.entries) {
      const Field* field = find_field(fields, entry.key);
      // `fields` is an array in the output order, so comparing the pointers compares the positions.
      is_sorted = is_sorted && field && field >= previous;
      previous = field;
      if (!field && entry.key.starts_with("x-")) continue;
      if (!field) return unknown_field_error(entry, fields, path);
      TRYV(normalize_value(entry.value, *field, path.empty() ? entry.key : path + "." + entry.key));
    }
    for (const Field& field : fields) {
      if (field.is_required && !node.find(field.name))
        return sources_.invalid(node.mark, path + " needs " + std::string(field.name));
    }
    if (is_sorted) return {};
    const auto position_of = [&](const YamlEntry& entry) {
      const Field* field = find_field(fields, entry.key);
      return field ? field - fields.data() : std::ssize(fields);
    };
    std::ranges::stable_sort(node.entries, [&](const YamlEntry& a, const YamlEntry& b) {
      const auto x = position_of(a);
      const auto y = position_of(b);
      return x != y ? x < y : x == std::ssize(fields) && a.key < b.key;
    });
    return {};
  }

 private:
  bool is_stack() const { return paths_.dialect == Dialect::kStack; }

  // Returns whether the entry is an untagged null in a field where null means that the field is not set.
  static bool is_absent(const YamlEntry& entry, Fields fields) {
    if (!entry.value.is_null() || !entry.value.tag.empty()) return false;
    const Field* field = find_field(fields, entry.key);
    return field && field->is_nullable;
  }

  void ignore_key(YamlNode& node, const std::string& key, const std::string& path) {
    if (!node.find(key)) return;
    sources_.warn("Ignoring unsupported option " + path + "." + key);
    node.erase(key);
  }

  // Removes the unknown keys of an object with a warning if Docker tolerates them there. Compose does not
  // validate `include`.
  void ignore_unknown_keys(YamlNode& node, const Field& field, const std::string& path) {
    const bool is_lenient =
        field.short_syntax == ShortSyntax::kInclude || (is_stack() && field.is_lenient_in_stacks);
    if (!is_lenient) return;
    std::erase_if(node.entries, [&](const YamlEntry& entry) {
      if (entry.key.starts_with("x-") || find_field(field.fields, entry.key)) return false;
      sources_.warn("Ignoring unsupported option " + path + "." + entry.key);
      return true;
    });
  }

  std::unexpected<Error> unknown_field_error(const YamlEntry& entry, Fields fields,
                                             const std::string& path) const {
    std::vector<std::string> known_names;
    for (const Field& field : fields) known_names.emplace_back(field.name);
    return sources_.invalid(entry.mark, path + (path.empty() ? "" : " ") + "additional properties '" +
                                            entry.key + "' not allowed" +
                                            did_you_mean(entry.key, known_names));
  }

  bool has_unresolved_variable(const YamlNode& node) const {
    return paths_.skip_interpolation && node.is_string() && node.text.contains('$');
  }

  Result<> normalize_value(YamlNode& node, const Field& field, const std::string& path) {
    // The value of a `!reset` is discarded, and a variable's value is unknown, so neither can be validated.
    if (node.tag == "!reset" || has_unresolved_variable(node)) return {};
    if (paths_.is_partial && node.is_null()) return {};
    const FieldContext ctx{field, path, paths_, sources_};
    switch (field.type) {
      case FieldType::kStringSet:
      case FieldType::kStringList:
      case FieldType::kPathList:
      case FieldType::kSshKeys:
      case FieldType::kExtraHosts:
      case FieldType::kHealthTest:
        return normalize_string_list(node, ctx);
      case FieldType::kCommand:
        return unless_replaceable(node, normalize_string_list(node, ctx));
      case FieldType::kMapping:
      case FieldType::kEnvMapping:
      case FieldType::kBuildContexts:
        return normalize_mapping(node, ctx);
      case FieldType::kUlimits:
        return normalize_ulimits(node, ctx);
      case FieldType::kExternal:
        return normalize_external(node, ctx);
      case FieldType::kObject:
        return normalize_single_object(node, ctx);
      case FieldType::kObjectList:
        return normalize_object_list(node, ctx);
      case FieldType::kObjectMap:
        return normalize_object_map(node, ctx);
      case FieldType::kAny:
        return {};
      default:
        return unless_replaceable(node, normalize_scalar(node, ctx));
    }
  }

  // Returns `result`, but suppresses the error for a scalar in a file that is not merged yet. The merged
  // model is normalized again, which reports an invalid value unless a later file has replaced it.
  Result<> unless_replaceable(const YamlNode& node, const Result<>& result) const {
    return paths_.is_partial && node.is_scalar() ? Result<>() : result;
  }

  Result<> normalize_ulimits(YamlNode& node, const FieldContext& ctx) {
    static constexpr Field kSingleLimit{.name = "limit", .type = FieldType::kInteger};
    static constexpr Field kLimit[] = {
        {.name = "soft", .type = FieldType::kInteger, .emit = Emit::kAlways, .is_required = true},
        {.name = "hard", .type = FieldType::kInteger, .emit = Emit::kAlways, .is_required = true}};
    if (!node.is_map()) return ctx.invalid(node, "must be a mapping");
    for (YamlEntry& entry : node.entries) {
      const std::string path = ctx.path + "." + entry.key;
      TRYV(entry.value.is_map() ? normalize_fields(entry.value, kLimit, path)
                                : normalize_value(entry.value, kSingleLimit, path));
    }
    std::ranges::sort(node.entries, {}, &YamlEntry::key);
    return {};
  }

  static Result<> normalize_external(YamlNode& node, const FieldContext& ctx) {
    static constexpr Field kExternalFlag{.name = "external", .type = FieldType::kBool};
    if (!node.is_map()) return normalize_scalar(node, {kExternalFlag, ctx.path, ctx.paths, ctx.sources});
    // The only valid map is the deprecated `external: {name: NAME}`.
    if (node.entries.size() != 1 || node.text_of("name").empty())
      return ctx.invalid(node, "must be true or false");
    return {};
  }

  Result<> normalize_single_object(YamlNode& node, const FieldContext& ctx) {
    const ShortSyntax syntax = ctx.field.short_syntax;
    if (node.is_string() && syntax != ShortSyntax::kNone) {
      TRY(const std::vector<YamlNode> expanded, expand_short_syntax(syntax, node));
      const std::string tag = node.tag;
      node = expanded[0];
      node.tag = tag;
    }
    ignore_unknown_keys(node, ctx.field, ctx.path);
    return normalize_fields(node, ctx.field.fields, ctx.path);
  }

  // Normalizes a list of objects, such as `ports` or `volumes`. It expands the short syntax, normalizes each
  // item and fills in its defaults, and drops the items that a later one with the same merge key replaces.
  Result<> normalize_object_list(YamlNode& node, const FieldContext& ctx) {
    const Field& field = ctx.field;
    if (node.is_string() && field.short_syntax != ShortSyntax::kNone) {
      YamlNode list = YamlNode::list(node.mark);
      list.tag = std::exchange(node.tag, "");
      list.items.push_back(std::move(node));
      node = std::move(list);
    }
    if (!node.is_list()) return ctx.invalid(node, "must be a list");
    std::vector<YamlNode> items;
    for (YamlNode& item : node.items) {
      if (item.is_map() || has_unresolved_variable(item)) {
        if (paths_.records_spellings) record_spelling(item, item);
        items.push_back(std::move(item));
      } else if (!item.is_scalar() || item.is_null() || field.short_syntax == ShortSyntax::kNone) {
        return ctx.invalid(item, "must contain only mappings");
      } else {
        auto expanded = expand_short_syntax(field.short_syntax, item);
        if (!expanded) return ctx.invalid(item, "has an " + expanded.error().message);
        if (expanded->size() > 1) TRYV(charge_range(*expanded, item.mark));
        if (paths_.records_spellings && expanded->size() == 1) record_spelling(expanded->front(), item);
        // `docker stack deploy` reads env files with the syntax of `docker run --env-file`, which is "raw".
        if (is_stack() && field.short_syntax == ShortSyntax::kEnvFile)
          expanded->front().at("format") = YamlNode::string("raw", item.mark);
        std::ranges::move(*expanded, std::back_inserter(items));
      }
    }
    for (size_t i = 0; i < items.size(); ++i) {
      if (!items[i].is_map()) continue;
      const std::string path = ctx.path + "." + std::to_string(i);
      ignore_unknown_keys(items[i], field, path);
      // For Compose, "a.env" and "./a.env" are two files. The path as written is therefore kept in the map's
      // `text`, which is part of the merge key, before normalize_fields() resolves it.
      if (field.short_syntax == ShortSyntax::kEnvFile && items[i].text.empty())
        items[i].text = items[i].text_of("path");
      TRYV(normalize_fields(items[i], field.fields, path));
      const size_t size_before = items[i].entries.size();
      TRYV(fill_item_defaults(items[i], field, path));
      // The defaults were appended, so the fields must be sorted again.
      if (items[i].entries.size() != size_before) TRYV(normalize_fields(items[i], field.fields, path));
    }
    node.items = std::move(items);
    // In a stack, ports that differ only in their mode are distinct.
    Field keyed = field;
    if (is_stack() && field.short_syntax == ShortSyntax::kPort)
      keyed.merge_key = "mode host_ip published target protocol";
    // With recorded spellings, repeated items stay until the merge has compared them.
    if (!paths_.records_spellings) drop_replaced(node.items, keyed);
    return {};
  }

  // Counts the ports of an expanded range toward the project's memory limit.
  Result<> charge_range(const std::vector<YamlNode>& ports, const YamlMark& mark) {
    for (const YamlNode& port : ports) TRYV(sources_.charge(mark, port));
    return {};
  }

  // Fills in the defaults of a list item. This happens before merging, because the defaults are part of the
  // item's merge key.
  Result<> fill_item_defaults(YamlNode& node, const Field& field, const std::string& path) const {
    const auto fill = [&](std::string_view name, const std::string& text) {
      if (!node.find(name)) node.at(name) = YamlNode::string(text, node.mark);
    };
    if (field.short_syntax == ShortSyntax::kPort) {
      if (!node.find("target")) return sources_.invalid(node.mark, path + " requires a target");
      fill("mode", "ingress");
      fill("protocol", "tcp");
    }
    // Only Compose fills in a secret's target and, below, cleans a mount's target. A stack keeps both as
    // written.
    if (field.short_syntax == ShortSyntax::kSecret && !is_stack())
      fill("target", "/run/secrets/" + node.text_of("source"));
    if (field.short_syntax == ShortSyntax::kEnvFile && !node.find("required"))
      node.at("required") = YamlNode::boolean(true, node.mark);
    const bool is_device_request = field.fields.data() == std::data(kDeviceRequest);
    if (is_device_request && !node.find("count") && !node.find("device_ids"))
      // A count of -1 requests all devices.
      node.at("count") = YamlNode::number("-1", node.mark);
    if (field.short_syntax != ShortSyntax::kVolume) return {};
    if (YamlNode* target = node.find("target"); target && target->text.starts_with('/') && !is_stack())
      target->text = "/" + clean_path(target->text);
    if (YamlNode* source = node.find("source"); source && node.text_of("type") == "bind") {
      TRY(source->text, bind_source(*source));
    }
    return {};
  }

  // Resolves the source path of a bind mount. `docker stack deploy` substitutes the home directory without
  // cleaning the path. Only Compose takes an empty source for the file's directory.
  Result<std::string> bind_source(const YamlNode& source) const {
    const std::string& path = source.text;
    if (path.empty() && is_stack()) return path;
    TRY(std::string resolved, paths_.resolve(path, source.mark, sources_));
    const bool is_in_home = path.starts_with("~/") && !paths_.skip_path_resolution;
    return is_stack() && is_in_home ? paths_.home_dir + path.substr(1) : resolved;
  }

  // Normalizes a map of named objects, such as `services` or `depends_on`, and sorts it by name. If the field
  // has a short syntax, a list of names is converted to such a map first.
  Result<> normalize_object_map(YamlNode& node, const FieldContext& ctx) {
    const Field& field = ctx.field;
    if (node.is_list() && field.short_syntax != ShortSyntax::kNone) {
      YamlNode map = YamlNode::map(node.mark);
      map.tag = node.tag;
      MapIndex index(map);
      for (YamlNode& item : node.items) {
        if (!item.is_string()) return ctx.invalid(item, "must contain only names");
        YamlNode& value = index.at(item.text);
        if (field.short_syntax == ShortSyntax::kDependency)
          value = expand_short_syntax(ShortSyntax::kDependency, item).value()[0];
        value.mark = item.mark;
      }
      node = std::move(map);
    }
    if (!node.is_map()) return ctx.invalid(node, "must be a mapping");
    for (YamlEntry& entry : node.entries) {
      if (is_extension(entry, ctx)) continue;
      if (!is_resource_name(entry.key))
        return sources_.invalid(
            entry.mark,
            ctx.path + " additional properties '" + entry.key +
                "' not allowed: names may contain only letters, digits, dots, hyphens and underscores");
      // A network, volume or similar entry may be just a name. A service or a dependency may be null only
      // before the merge, because another file can still define it.
      const bool may_be_empty =
          entry.value.is_null() &&
          (paths_.is_partial || (field.name != "services" && field.name != "depends_on"));
      if (!may_be_empty && entry.value.tag != "!reset")
        TRYV(normalize_fields(entry.value, field.fields, ctx.path + "." + entry.key));
    }
    std::ranges::sort(node.entries, {}, &YamlEntry::key);
    return {};
  }

  // In a map of names, `x-ui` can be a name. Outside `services`, such a key is an extension if its value is
  // not a valid definition.
  bool is_extension(const YamlEntry& entry, const FieldContext& ctx) {
    if (!entry.key.starts_with("x-") || ctx.field.name == "services") return false;
    YamlNode copy = entry.value;
    return !normalize_fields(copy, ctx.field.fields, ctx.path).has_value();
  }

  const NormalizeContext& paths_;
  SourceFiles& sources_;
};

}  // namespace

Result<std::string> NormalizeContext::resolve(std::string_view path, const YamlMark& mark,
                                              const SourceFiles& sources) const {
  return skip_path_resolution ? std::string(path) : sources.resolve(mark, base_dir, path, home_dir);
}

Result<> normalize_object(YamlNode& node, Fields fields, const std::string& path,
                          const NormalizeContext& paths, SourceFiles& sources) {
  return Normalizer(paths, sources).normalize_fields(node, fields, path);
}

}  // namespace panal::compose
