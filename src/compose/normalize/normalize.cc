#include "compose/normalize/normalize.h"

#include <algorithm>

#include "base/path.h"
#include "base/suggest.h"
#include "compose/normalize/merge.h"
#include "compose/normalize/values.h"
#include "compose/spec/map_index.h"
#include "compose/spec/nested_fields.h"
#include "compose/spec/scalars.h"
#include "compose/spec/short_syntax.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

bool is_name(std::string_view key) {
  return !key.empty() && std::ranges::all_of(key, [](unsigned char c) {
    return isalnum(c) || c == '.' || c == '_' || c == '-';
  });
}

class Shaper {
 public:
  Shaper(const Folders& folders, Sources& sources) : folders_(folders), sources_(sources) {}

  Result<> object(YamlNode& node, Fields fields, const std::string& path) {
    if (!node.is_map())
      return sources_.bad(node.mark, (path.empty() ? "the file" : path) + " must be a mapping");
    if (is_stack() && fields.data() == kService.data()) ignore_key(node, "cgroupns_mode", path);
    std::erase_if(node.entries, [&](const YamlEntry& entry) { return is_absent(entry, fields); });
    bool is_sorted = true;
    const Field* previous = fields.data();
    for (YamlEntry& entry : node.entries) {
      const Field* field = field_named(fields, entry.key);
      is_sorted = is_sorted && field && field >= previous;
      previous = field;
      if (!field && entry.key.starts_with("x-")) continue;
      if (!field) return unknown(entry, fields, path);
      TRYV(value(entry.value, *field, path.empty() ? entry.key : path + "." + entry.key));
    }
    for (const Field& field : fields) {
      if (field.is_needed && !node.find(field.name))
        return sources_.bad(node.mark, path + " needs " + std::string(field.name));
    }
    if (is_sorted) return {};
    const auto place = [&](const YamlEntry& entry) {
      const Field* field = field_named(fields, entry.key);
      return field ? field - fields.data() : std::ssize(fields);
    };
    std::ranges::stable_sort(node.entries, [&](const YamlEntry& a, const YamlEntry& b) {
      const auto x = place(a);
      const auto y = place(b);
      return x != y ? x < y : x == std::ssize(fields) && a.key < b.key;
    });
    return {};
  }

 private:
  bool is_stack() const { return folders_.dialect == Dialect::kStack; }

  static bool is_absent(const YamlEntry& entry, Fields fields) {
    if (!entry.value.is_null() || !entry.value.tag.empty()) return false;
    const Field* field = field_named(fields, entry.key);
    return field && field->is_nullable;
  }

  void ignore_key(YamlNode& node, const std::string& key, const std::string& path) {
    if (!node.find(key)) return;
    sources_.warn("Ignoring unsupported option " + path + "." + key);
    node.erase(key);
  }

  void ignore_unknown_keys(YamlNode& node, const Field& field, const std::string& path) {
    if (!is_stack() || !field.is_open_in_stacks) return;
    std::erase_if(node.entries, [&](const YamlEntry& entry) {
      if (entry.key.starts_with("x-") || field_named(field.fields, entry.key)) return false;
      sources_.warn("Ignoring unsupported option " + path + "." + entry.key);
      return true;
    });
  }

  std::unexpected<Error> unknown(const YamlEntry& entry, Fields fields, const std::string& path) const {
    std::vector<std::string> words;
    for (const Field& field : fields) words.emplace_back(field.name);
    return sources_.bad(entry.mark, path + (path.empty() ? "" : " ") + "additional properties '" + entry.key +
                                        "' not allowed" + did_you_mean(entry.key, words));
  }

  bool is_open(const YamlNode& node) const {
    return folders_.keeps_variables && node.is_text() && node.text.contains('$');
  }

  Result<> value(YamlNode& node, const Field& field, const std::string& path) {
    if (node.tag == "!reset" || is_open(node)) return {};
    if (folders_.is_partial && node.is_null()) return {};
    const Place place{field, path, folders_, sources_};
    switch (field.form) {
      case Form::kTexts:
      case Form::kList:
      case Form::kPaths:
      case Form::kKeys:
      case Form::kHosts:
      case Form::kTest:
        return shape_texts(node, place);
      case Form::kCommand:
        return unless_replaceable(node, shape_texts(node, place));
      case Form::kPairs:
      case Form::kVariables:
      case Form::kContexts:
        return shape_pairs(node, place);
      case Form::kLimits:
        return limits(node, place);
      case Form::kExternal:
        return external(node, place);
      case Form::kObject:
        return single_object(node, place);
      case Form::kObjects:
        return objects(node, place);
      case Form::kNamed:
        return named(node, place);
      case Form::kAny:
        return {};
      default:
        return unless_replaceable(node, shape_single(node, place));
    }
  }

  // The merged model is shaped again, which reports an invalid value unless a later file has replaced it.
  Result<> unless_replaceable(const YamlNode& node, const Result<>& shaped) const {
    return folders_.is_partial && node.is_single() ? Result<>() : shaped;
  }

  Result<> limits(YamlNode& node, const Place& place) {
    static constexpr Field kWholeLimit{.name = "limit", .form = Form::kWhole};
    static constexpr Field kLimit[] = {
        {.name = "soft", .form = Form::kWhole, .kept = Kept::kAlways, .is_needed = true},
        {.name = "hard", .form = Form::kWhole, .kept = Kept::kAlways, .is_needed = true}};
    if (!node.is_map()) return place.bad(node, "must be a mapping");
    for (YamlEntry& entry : node.entries) {
      const std::string path = place.path + "." + entry.key;
      TRYV(entry.value.is_map() ? object(entry.value, kLimit, path) : value(entry.value, kWholeLimit, path));
    }
    std::ranges::sort(node.entries, {}, &YamlEntry::key);
    return {};
  }

  static Result<> external(YamlNode& node, const Place& place) {
    static constexpr Field kTruth{.name = "external", .form = Form::kBool};
    if (!node.is_map()) return shape_single(node, {kTruth, place.path, place.folders, place.sources});
    if (node.entries.size() != 1 || node.text_of("name").empty())
      return place.bad(node, "must be true or false");
    return {};
  }

  Result<> single_object(YamlNode& node, const Place& place) {
    const Short form = place.field.short_form;
    if (node.is_text() && form != Short::kNone) {
      TRY(const std::vector<YamlNode> made, long_forms(form, node));
      const std::string tag = node.tag;
      node = made[0];
      node.tag = tag;
    }
    ignore_unknown_keys(node, place.field, place.path);
    return object(node, place.field.fields, place.path);
  }

  Result<> objects(YamlNode& node, const Place& place) {
    const Field& field = place.field;
    if (node.is_text() && field.short_form != Short::kNone) {
      YamlNode list = YamlNode::list(node.mark);
      list.tag = std::exchange(node.tag, "");
      list.items.push_back(std::move(node));
      node = std::move(list);
    }
    if (!node.is_list()) return place.bad(node, "must be a list");
    std::vector<YamlNode> all;
    for (YamlNode& item : node.items) {
      if (item.is_map() || is_open(item)) {
        all.push_back(std::move(item));
      } else if (!item.is_single() || item.is_null() || field.short_form == Short::kNone) {
        return place.bad(item, "must contain only mappings");
      } else {
        auto made = long_forms(field.short_form, item);
        if (!made) return place.bad(item, "has an " + made.error().message);
        if (made->size() > 1) TRYV(charge_range(*made, item.mark));
        if (is_stack() && field.short_form == Short::kEnvFile)
          made->front().at("format") = YamlNode::of("raw", item.mark);
        std::ranges::move(*made, std::back_inserter(all));
      }
    }
    for (size_t i = 0; i < all.size(); ++i) {
      if (!all[i].is_map()) continue;
      const std::string path = place.path + "." + std::to_string(i);
      ignore_unknown_keys(all[i], field, path);
      // For Compose, "a.env" and "./a.env" are two files, and the later one is read later.
      if (field.short_form == Short::kEnvFile && all[i].text.empty()) all[i].text = all[i].text_of("path");
      TRYV(object(all[i], field.fields, path));
      const size_t size_before = all[i].entries.size();
      TRYV(complete(all[i], field, path));
      if (all[i].entries.size() != size_before) TRYV(object(all[i], field.fields, path));
    }
    node.items = std::move(all);
    Field keyed = field;
    if (is_stack() && field.short_form == Short::kPort) keyed.same = "mode host_ip published target protocol";
    drop_replaced(node.items, keyed);
    return {};
  }

  Result<> charge_range(const std::vector<YamlNode>& ports, const YamlMark& mark) {
    for (const YamlNode& port : ports) TRYV(sources_.charge(mark, port));
    return {};
  }

  // What follows from the other fields of an object that is merged as a whole.
  Result<> complete(YamlNode& node, const Field& field, const std::string& path) const {
    const auto fill = [&](std::string_view name, const std::string& text) {
      if (!node.find(name)) node.at(name) = YamlNode::of(text, node.mark);
    };
    if (field.short_form == Short::kPort) {
      if (!node.find("target")) return sources_.bad(node.mark, path + " requires a target");
      fill("mode", "ingress");
      fill("protocol", "tcp");
    }
    if (field.short_form == Short::kSecret && !is_stack())
      fill("target", "/run/secrets/" + node.text_of("source"));
    if (field.short_form == Short::kEnvFile && !node.find("required"))
      node.at("required") = YamlNode::boolean(true, node.mark);
    const bool is_device_request = field.fields.data() == std::data(kDeviceRequest);
    if (is_device_request && !node.find("count") && !node.find("device_ids"))
      node.at("count") = YamlNode::number("-1", node.mark);
    if (field.short_form != Short::kVolume) return {};
    if (YamlNode* target = node.find("target"); target && target->text.starts_with('/') && !is_stack())
      target->text = "/" + clean_path(target->text);
    if (YamlNode* source = node.find("source"); source && node.text_of("type") == "bind")
      source->text = bind_source(source->text);
    return {};
  }

  // `docker stack deploy` substitutes the home directory without cleaning the path.
  std::string bind_source(const std::string& path) const {
    if (path.empty()) return path;
    const bool is_in_home = path.starts_with("~/") && !folders_.keeps_paths;
    return is_stack() && is_in_home ? folders_.home + path.substr(1) : folders_.whole(path);
  }

  Result<> named(YamlNode& node, const Place& place) {
    const Field& field = place.field;
    if (node.is_list() && field.short_form != Short::kNone) {
      YamlNode map = YamlNode::map(node.mark);
      map.tag = node.tag;
      MapIndex index(map);
      for (YamlNode& item : node.items) {
        if (!item.is_text()) return place.bad(item, "must contain only names");
        YamlNode& value = index.at(item.text);
        if (field.short_form == Short::kDependency) value = long_forms(Short::kDependency, item).value()[0];
        value.mark = item.mark;
      }
      node = std::move(map);
    }
    if (!node.is_map()) return place.bad(node, "must be a mapping");
    for (YamlEntry& entry : node.entries) {
      if (is_extension(entry, place)) continue;
      if (!is_name(entry.key))
        return sources_.bad(
            entry.mark,
            place.path + " additional properties '" + entry.key +
                "' not allowed: names may contain only letters, digits, dots, hyphens and underscores");
      const bool may_be_empty =
          entry.value.is_null() &&
          (folders_.is_partial || (field.name != "services" && field.name != "depends_on"));
      if (!may_be_empty && entry.value.tag != "!reset")
        TRYV(object(entry.value, field.fields, place.path + "." + entry.key));
    }
    std::ranges::sort(node.entries, {}, &YamlEntry::key);
    return {};
  }

  // In a map of names, `x-ui` is a name. Outside `services`, it is an extension if it is no valid definition.
  bool is_extension(const YamlEntry& entry, const Place& place) {
    if (!entry.key.starts_with("x-") || place.field.name == "services") return false;
    YamlNode copy = entry.value;
    return !object(copy, place.field.fields, place.path).has_value();
  }

  const Folders& folders_;
  Sources& sources_;
};

}  // namespace

std::string Folders::whole(std::string_view path) const {
  return keeps_paths ? std::string(path) : whole_path(here, path, home);
}

Result<> shape_object(YamlNode& node, Fields fields, const std::string& path, const Folders& folders,
                      Sources& sources) {
  return Shaper(folders, sources).object(node, fields, path);
}

}  // namespace panal::compose
