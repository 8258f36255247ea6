#include "compose/print/config_hash.h"

#include <algorithm>
#include <unordered_set>

#include "base/json.h"
#include "base/path.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

bool says_nothing(const YamlNode& node) {
  switch (node.kind) {
    case Kind::kNull:
      return true;
    case Kind::kBool:
      return node.text == "false";
    case Kind::kInteger:
    case Kind::kFloat:
      return node.text == "0";
    case Kind::kText:
      return node.text.empty();
    case Kind::kList:
      return node.items.empty();
    case Kind::kMap:
      return node.entries.empty();
  }
  return true;
}

// What has no fields of its own: maps by key.
std::string any(const YamlNode& node) {
  std::string out;
  const auto add = [&](const std::string& text) { out += (out.empty() ? "" : ",") + text; };
  switch (node.kind) {
    case Kind::kNull:
      return "null";
    case Kind::kText:
      return go_json_text(node.text);
    case Kind::kList:
      for (const YamlNode& item : node.items) add(any(item));
      return "[" + out + "]";
    case Kind::kMap:
      for (const YamlEntry& entry : node.entries) add(go_json_text(entry.key) + ":" + any(entry.value));
      return "{" + out + "}";
    default:
      return node.text;
  }
}

std::string zero_value(Form form) {
  if (form == Form::kText) return R"("")";
  if (form == Form::kSize) return R"("0")";
  return form == Form::kWhole ? "0" : "null";
}

// Compose omits a limit of zero: `core: 0` is written as {}.
YamlNode without_zero_limits(YamlNode limits) {
  for (YamlEntry& limit : limits.entries) {
    if (limit.value.text == "0") limit.value = YamlNode::map();
    std::erase_if(limit.value.entries, [](const YamlEntry& bound) { return bound.value.text == "0"; });
  }
  return limits;
}

class Writer {
 public:
  explicit Writer(HashedAs way) : way_(way) {}

  std::string object(const YamlNode& node, Fields fields) const {
    std::string out;
    for (const Field& field : fields) {
      const YamlNode* there = node.find(field.name);
      if (!is_written(there, field)) continue;
      const std::string_view name = field.written.empty() ? field.name : field.written;
      out += (out.empty() ? "" : ",") + go_json_text(name) + ":" + value(there, field);
    }
    return "{" + out + "}";
  }

 private:
  bool is_written(const YamlNode* there, const Field& field) const {
    const bool is_compose5 = way_ == HashedAs::kCompose5;
    if (!field.is_hashed && !(is_compose5 && field.name == "options")) return false;
    if (field.name == "create_host_path") return there && there->text == (is_compose5 ? "false" : "true");
    if (field.kept == Kept::kAlways) return true;
    if (!there) return false;
    return field.kept == Kept::kGiven || (field.form == Form::kObject && there->is_map()) ||
           !says_nothing(*there);
  }

  std::string value(const YamlNode* node, const Field& field) const {
    if (field.form == Form::kObject) return object(node ? *node : YamlNode::map(), field.fields);
    if (!node) return zero_value(field.form);
    const bool is_list =
        field.form == Form::kPaths || field.form == Form::kList || field.form == Form::kObjects;
    if (is_list) return list(*node, field);
    if (field.form == Form::kLimits) return any(without_zero_limits(*node));
    std::string out;
    const auto add = [&](const std::string& text) { out += (out.empty() ? "" : ",") + text; };
    if (field.form != Form::kNamed) return any(*node);
    for (const YamlEntry& entry : node->entries)
      add(go_json_text(entry.key) + ":" +
          (entry.value.is_null() ? "null" : object(entry.value, field.fields)));
    return "{" + out + "}";
  }

  // When Compose 5 merges files, it drops the items that a list already has.
  std::string list(const YamlNode& node, const Field& field) const {
    std::string out;
    std::unordered_set<std::string> written;
    for (const YamlNode& item : node.items) {
      std::string text = item.is_map() ? object(item, field.fields) : any(item);
      if (field.name == "env_file" && item.text_of("required") == "true")
        text = go_json_text(item.text_of("path"));
      if (way_ == HashedAs::kCompose5 && !written.insert(text).second) continue;
      out += (out.empty() ? "" : ",") + text;
    }
    return "[" + out + "]";
  }

  HashedAs way_;
};

YamlNode with_normalized_mounts(YamlNode service) {
  YamlNode* mounts = service.find("volumes");
  if (!mounts) return service;
  for (YamlNode& mount : mounts->items) {
    const bool is_bind = mount.text_of("type") == "bind";
    mount.erase(is_bind ? "volume" : "bind");
    YamlNode* source = mount.find("source");
    if (is_bind && source) source->text = "/" + clean_path(source->text);
  }
  return service;
}

}  // namespace

std::string hashed_service(const YamlNode& service, HashedAs way) {
  if (way == HashedAs::kPanal05) return Writer(way).object(with_normalized_mounts(service), kService);
  return Writer(way).object(service, kService);
}
std::string hashed_network(const YamlNode& network, HashedAs way) {
  return Writer(way).object(network, kNetwork);
}
std::string hashed_volume(const YamlNode& volume) {
  YamlNode whole = volume;
  if (!whole.find("driver")) whole.at("driver") = YamlNode::of("local");
  return Writer(HashedAs::kCompose2).object(whole, kVolume);
}

std::string go_json_text(std::string_view text) {
  static constexpr std::pair<std::string_view, std::string_view> kEscaped[] = {
      {"<", "\\u003c"}, {">", "\\u003e"}, {"&", "\\u0026"}, {"\u2028", "\\u2028"}, {"\u2029", "\\u2029"}};
  const std::string json = dump(Json(text));
  std::string out;
  for (std::string_view rest = json; !rest.empty();) {
    const auto* special =
        std::ranges::find_if(kEscaped, [&](const auto& pair) { return rest.starts_with(pair.first); });
    const bool is_special = special != std::end(kEscaped);
    out += is_special ? special->second : rest.substr(0, 1);
    rest.remove_prefix(is_special ? special->first.size() : 1);
  }
  return out;
}

}  // namespace panal::compose
