#include "compose/print/config_hash.h"

#include <algorithm>

#include "base/json.h"
#include "base/path.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

bool is_zero_value(const YamlNode& node) {
  switch (node.kind) {
    case Kind::kNull:
      return true;
    case Kind::kBool:
      return node.text == "false";
    case Kind::kInteger:
    case Kind::kFloat:
      return node.text == "0";
    case Kind::kString:
      return node.text.empty();
    case Kind::kList:
      return node.items.empty();
    case Kind::kMap:
      return node.entries.empty();
  }
  return true;
}

// Unlike format_go_number(), Go's JSON has an exponent only below 1e-6, and does not pad it with a zero.
std::string write_float(std::string text) {
  const size_t exponent_at = text.find("e-0");
  if (exponent_at == text.npos) return text;
  const auto exponent = static_cast<size_t>(text.back() - '0');
  if (exponent > 6) return text.erase(exponent_at + 2, 1);
  text.resize(exponent_at);
  std::erase(text, '.');
  return text.insert(text.starts_with('-') ? 1 : 0, "0." + std::string(exponent - 1, '0'));
}

// Writes a value that has no field table. Maps keep their order, which is sorted by key.
std::string write_untyped(const YamlNode& node) {
  std::string out;
  const auto add = [&](const std::string& text) { out += (out.empty() ? "" : ",") + text; };
  switch (node.kind) {
    case Kind::kNull:
      return "null";
    case Kind::kString:
      return go_json_string(node.text);
    case Kind::kFloat:
      return write_float(node.text);
    case Kind::kList:
      for (const YamlNode& item : node.items) add(write_untyped(item));
      return "[" + out + "]";
    case Kind::kMap:
      for (const YamlEntry& entry : node.entries)
        add(go_json_string(entry.key) + ":" + write_untyped(entry.value));
      return "{" + out + "}";
    default:
      return node.text;
  }
}

// Returns the JSON of an absent field that is always written.
std::string zero_value(FieldType form) {
  if (form == FieldType::kString) return R"("")";
  if (form == FieldType::kSize) return R"("0")";
  return form == FieldType::kInteger ? "0" : "null";
}

// Compose omits a ulimit of zero: `core: 0` is written as {}.
YamlNode without_zero_ulimits(YamlNode limits) {
  for (YamlEntry& limit : limits.entries) {
    if (limit.value.text == "0") limit.value = YamlNode::map();
    std::erase_if(limit.value.entries, [](const YamlEntry& bound) { return bound.value.text == "0"; });
  }
  return limits;
}

class HashInputWriter {
 public:
  explicit HashInputWriter(HashVariant variant) : variant_(variant) {}

  std::string write_object(const YamlNode& node, Fields fields) const {
    std::string out;
    for (const Field& field : fields) {
      const YamlNode* member = node.find(field.name);
      if (!should_write(member, field)) continue;
      const std::string_view name = field.hash_name.empty() ? field.name : field.hash_name;
      out += (out.empty() ? "" : ",") + go_json_string(name) + ":" + write_value(member, field);
    }
    return "{" + out + "}";
  }

 private:
  // Returns whether the field is part of the hash input. `member` is its value, or null if it is absent. As
  // in Go's encoding/json, kAlways is a field without `omitempty`, kIfSet is written even if it is zero, and
  // any other field is omitted if it is zero, unless it is an object.
  bool should_write(const YamlNode* member, const Field& field) const {
    // Compose 5 differs in two fields: it also hashes `ipam.options`, and it writes `create_host_path` when
    // it is false instead of when it is true.
    const bool is_compose5 = variant_ == HashVariant::kCompose5;
    if (!field.is_hashed && !(is_compose5 && field.name == "options")) return false;
    if (field.name == "create_host_path") return member && member->text == (is_compose5 ? "false" : "true");
    if (field.emit == Emit::kAlways) return true;
    if (!member) return false;
    return field.emit == Emit::kIfSet || (field.type == FieldType::kObject && member->is_map()) ||
           !is_zero_value(*member);
  }

  // Returns the JSON of one field's value. `node` is null for an absent field that is always written.
  std::string write_value(const YamlNode* node, const Field& field) const {
    if (field.type == FieldType::kObject) return write_object(node ? *node : YamlNode::map(), field.fields);
    if (!node) return zero_value(field.type);
    const bool is_list = field.type == FieldType::kPathList || field.type == FieldType::kStringList ||
                         field.type == FieldType::kObjectList;
    if (is_list) return write_list(*node, field);
    if (field.type == FieldType::kUlimits) return write_untyped(without_zero_ulimits(*node));
    std::string out;
    const auto add = [&](const std::string& text) { out += (out.empty() ? "" : ",") + text; };
    if (field.type != FieldType::kObjectMap) return write_untyped(*node);
    for (const YamlEntry& entry : node->entries)
      add(go_json_string(entry.key) + ":" +
          (entry.value.is_null() ? "null" : write_object(entry.value, field.fields)));
    return "{" + out + "}";
  }

  std::string write_list(const YamlNode& node, const Field& field) const {
    std::string out;
    for (const YamlNode& item : node.items) {
      std::string text = item.is_map() ? write_object(item, field.fields) : write_untyped(item);
      // Compose writes a required env file as its path alone.
      if (field.name == "env_file" && item.text_of("required") == "true")
        text = go_json_string(item.text_of("path"));
      out += (out.empty() ? "" : ",") + text;
    }
    return "[" + out + "]";
  }

  HashVariant variant_;
};

// Rewrites the mounts as `HashVariant::kPanal05` describes.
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

std::string service_hash_input(const YamlNode& service, HashVariant variant) {
  if (variant == HashVariant::kPanal05)
    return HashInputWriter(variant).write_object(with_normalized_mounts(service), kServiceSchema);
  return HashInputWriter(variant).write_object(service, kServiceSchema);
}
std::string network_hash_input(const YamlNode& network, HashVariant variant) {
  return HashInputWriter(variant).write_object(network, kNetworkSchema);
}
std::string volume_hash_input(const YamlNode& volume) {
  YamlNode with_driver = volume;
  // Docker Compose fills in the default driver before it hashes a volume.
  if (!with_driver.find("driver")) with_driver.at("driver") = YamlNode::string("local");
  return HashInputWriter(HashVariant::kCompose2).write_object(with_driver, kVolumeSchema);
}

std::string go_json_string(std::string_view text) {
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
