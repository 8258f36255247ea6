#include "cli/format/go_record.h"

#include <set>

#include "base/template/go_value.h"
#include "base/template/template.h"
#include "cli/format/go_schema.h"
#include "cli/format/values.h"
#include "client/client.h"

namespace panal::cli {

namespace {

Json convert(const Json& value, std::string_view type);

// Wraps a value so that a template prints it as `text`, while `json` still encodes the value itself.
Json printed_as(const Json& value, const std::string& text) {
  return JsonObject{{kTemplateValue, value}, {kTemplateText, text}};
}

// Emulates Go's time.Time with its Unix and UnixNano methods. The year 1 is Go's zero time.
Json time_value(const Json& value) {
  const std::string text = value.is_null() ? "0001-01-01T00:00:00Z" : str(value);
  if (text.starts_with("0001-")) return printed_as(Json(text), "0001-01-01 00:00:00 +0000 UTC");
  Json out = printed_as(value, rfc3339_to_go_time(text));
  const auto nanoseconds = parse_rfc3339(text).value_or(WallTime{}).time_since_epoch().count();
  out.get_object()["Unix"] = nanoseconds / 1'000'000'000;
  out.get_object()["UnixNano"] = nanoseconds;
  return out;
}

Json duration_value(int64_t nanoseconds) {
  Json out = printed_as(nanoseconds, format_go_duration(Duration(nanoseconds)));
  out.get_object()["Seconds"] = static_cast<double>(nanoseconds) / 1e9;
  return out;
}

// Emulates Go's os.FileMode, which prints as in "-r--r--r--".
Json mode_value(int64_t mode) {
  std::string text = "-rwxrwxrwx";
  for (size_t bit = 0; bit < 9; ++bit)
    if (!(mode >> bit & 1)) text[9 - bit] = '-';
  return printed_as(mode, text);
}

// Emulates Go's []byte, which is base64 in JSON and prints as a list of numbers.
Json bytes_value(const Json& value) {
  std::vector<std::string> numbers;
  for (const char byte : base64_decode(str(value)).value_or(""))
    numbers.push_back(std::to_string(uint8_t(byte)));
  Json out = printed_as(value, "[" + join(numbers, " ") + "]");
  out.get_object()["Bytes"] = base64_decode(str(value)).value_or("");
  return out;
}

// Marks a value as a non-nil Go pointer.
Json pointer_to(Json value) {
  // A pointer is true in a condition even if it points to 0 or false, so such a value needs a wrapper to
  // carry the marker.
  if (value.is_number() || value.is_bool()) value = printed_as(value, dump(value));
  if (find_at(value, {kTemplateValue})) value.get_object()[kTemplatePointer] = true;
  return value;
}

// Reports whether Go's `omitempty` leaves the field out of the JSON. It never omits a struct or a time.
bool is_omitted(const GoField& field, const Json& value) {
  if (!field.omits_empty || field.type == "time" || go_fields(field.type)) return false;
  if (field.type.starts_with('*')) return value.is_null();
  if (value.is_object()) return value.get_object().empty();
  return value.is_array() ? value.get_array().empty() : is_blank(value);
}

// Converts a JSON object to the template value of a Go struct. The fields of an embedded struct become fields
// of the outer one, and are also reachable under the embedded struct's name.
class RecordBuilder {
 public:
  RecordBuilder(const Json& value, const std::vector<GoField>& fields) : value_(value) {
    // This marker identifies a Go struct and must be the first key. finish() sets its value.
    members_[kTemplateRecord] = nullptr;
    add(fields);
  }

  // Returns the record. With `keep_unknown`, the members that the schema lacks, such as Panal's extensions,
  // follow the known fields.
  Json finish(bool keep_unknown) {
    for (const auto& [key, item] : object_at(value_, {}))
      if (keep_unknown && !known_keys_.contains(std::string_view(key))) members_[key] = item;
    keys_[kTemplateHidden] = std::move(hidden_);
    members_[kTemplateRecord] = std::move(keys_);
    return std::move(members_);
  }

 private:
  // Adds each field under its Go name, and records how `json` must rename or omit it.
  void add(const std::vector<GoField>& fields) {
    static const Json kNull;
    for (const GoField& field : fields) {
      if (field.is_embedded) {
        add(*go_fields(field.type));
        hidden_[field.name] = RecordBuilder(value_, *go_fields(field.type)).finish(/*keep_unknown=*/false);
        continue;
      }
      const Json* found = find_at(value_, {field.key});
      const Json& item = found ? *found : kNull;
      known_keys_.insert(field.key);
      members_[field.name] = convert(item, field.type);
      if (field.key != field.name) keys_[field.name] = field.key;
      // A template may also use the JSON key, except for `.Id`: as in Docker's client, that one must fail
      // here, so that inspect runs the template on the plain JSON instead.
      if (field.key != field.name && field.key != "Id") hidden_[field.key] = members_[field.name];
      if (is_omitted(field, item)) keys_[field.name] = nullptr;
    }
  }

  const Json& value_;
  JsonObject members_;
  JsonObject keys_;  // JSON keys that differ from the field's name; null for an omitted field
  // Templates can select these fields, but they are not printed with the record.
  JsonObject hidden_;
  std::set<std::string_view> known_keys_;
};

// Converts an API value to the template value of the Go type `type`, recursively.
Json convert(const Json& value, std::string_view type) {
  // The syntax of `type` is described at GoField::type. A null value becomes Go's zero value of the type.
  if (type.starts_with('*')) return value.is_null() ? value : pointer_to(convert(value, type.substr(1)));
  if (type.starts_with("[]")) {
    if (!value.is_array()) return printed_as(value, "[]");
    JsonArray out;
    for (const Json& item : value.get_array()) out.push_back(convert(item, type.substr(2)));
    return out;
  }
  if (type.starts_with("{}")) {
    if (!value.is_object()) return printed_as(value, "map[]");
    JsonObject out;
    for (const auto& [key, item] : value.get_object()) out[key] = convert(item, type.substr(2));
    return out;
  }
  if (const auto* fields = go_fields(type))
    return RecordBuilder(value, *fields).finish(/*keep_unknown=*/true);
  if (type == "time") return time_value(value);
  if (type == "duration") return duration_value(int_at(value, {}));
  if (type == "mode") return mode_value(int_at(value, {}));
  if (type == "bytes") return bytes_value(value);
  if (!value.is_null() || type == "any") return value;
  return type == "number" ? Json(0) : type == "bool" ? Json(false) : Json("");
}

// Returns the name of the object's Go struct in the schema, or "Empty" if the type is unknown. API objects
// carry no type tag, and `inspect` accepts any of them, so the first characteristic member in this list
// identifies the type. A config has the same fields as a secret.
std::string_view detect_type(const Json& object) {
  constexpr std::pair<std::string_view, std::string_view> kTypes[] = {
      {"HostConfig", "container.InspectResponse"},
      {"RootFS", "image.InspectResponse"},
      {"IPAM", "network.Inspect"},
      {"Mountpoint", "volume.Volume"},
      {"DesiredState", "swarm.Task"},
      {"Endpoint", "swarm.Service"},
      {"Status", "swarm.Node"},
      {"Spec", "swarm.Secret"},
      {"ClientInfo", "cli.Info"},
      {"Client", "cli.Version"},
      {"Actor", "events.Message"},
  };
  for (const auto& [member, type] : kTypes)
    if (find_at(object, {member})) return type;
  return "Empty";
}

}  // namespace

Json labels_column(const std::map<std::string, std::string>& labels) {
  JsonObject map;
  for (const auto& [key, value] : labels) map[key] = value;
  const std::string text = format_labels(map);
  Json out = printed_as(Json(text), text);
  out.get_object()["Map"] = std::move(map);
  return out;
}

Json to_go_record(const Json& object) { return convert(object, detect_type(object)); }

}  // namespace panal::cli
