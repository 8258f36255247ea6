#include "model/service_request.h"

#include "base/json_path.h"
#include "model/cluster_json.h"

namespace panal {

namespace {

// Visits a fields() declaration like JsonReader, but skips what that would reject.
class LenientReader {
 public:
  static constexpr bool kReading = true;
  explicit LenientReader(JsonObject& in) : in_(in) {}

  template <class T>
  void operator()(std::string_view key, T& value) {
    if (Json* member = in_.if_contains(key); member && take(*member, value)) in_.erase(key);
  }
  template <class T>
  void opt(std::string_view key, T& value) {
    (*this)(key, value);
  }
  void reject(std::string_view, std::string_view = {}) {}

  // Returns true if `value` now holds all of `json`. The items of a list keep their positions.
  template <class T>
  static bool take(Json& json, T& value) {
    if (json.is_null()) return true;
    if constexpr (requires { value.has_value(); }) {
      return take(json, value.emplace());
    } else if constexpr (requires { value.emplace_back(); }) {
      if (!json.is_array()) return false;
      value.clear();
      bool is_complete = true;
      for (Json& item : json.get_array()) is_complete &= take(item, value.emplace_back());
      return is_complete;
    } else if constexpr (requires(LenientReader& reader) { fields(reader, value); }) {
      if (!json.is_object()) return false;
      LenientReader reader(json.get_object());
      fields(reader, value);
      return is_blank(json);
    } else {
      Result<T> decoded = from_json<T>(json);
      if (decoded) value = std::move(*decoded);
      return decoded.has_value();
    }
  }

 private:
  JsonObject& in_;
};

// Returns the items of `after`, each in the notation of `original` if `before` has it too.
JsonArray merge_items(const JsonArray& original, JsonArray before, JsonArray after) {
  for (Json& item : after) {
    const size_t index = std::ranges::find(before, item) - before.begin();
    if (index >= std::min(before.size(), original.size())) continue;
    item = original[index];
    before[index] = nullptr;  // The next equal item may differ in an unknown member.
  }
  return after;
}

// Applies the differences between two encodings of the model to `target`.
void apply_changes(const JsonObject& before, const JsonObject& after, JsonObject& target) {
  for (const auto& [key, old] : before) {
    Json* member = after.contains(key) ? nullptr : target.if_contains(key);
    // The model omits a section that has become empty, but the section may have unknown members.
    if (member && member->is_object())
      apply_changes(object_at(old, {}), {}, member->get_object());
    else if (member)
      target.erase(key);
  }

  static const Json kAbsent;
  for (const auto& [key, value] : after) {
    const Json& old = before.contains(key) ? before.at(key) : kAbsent;
    if (value == old) continue;
    Json& member = target[key];
    if (value.is_object())
      apply_changes(object_at(old, {}), value.get_object(),
                    member.is_object() ? member.get_object() : member.emplace_object());
    else if (value.is_array())
      member = merge_items(array_at(member, {}), array_at(old, {}), value.get_array());
    else
      member = value;
  }
}

// Returns the member at the path, which is null if it was missing. A list must have the item that the path
// names.
Json& ensure_member(Json& json, std::span<const std::string> path) {
  if (path.empty()) return json;
  if (json.is_array()) return ensure_member(json.at(parse_int(path.front()).value_or(0)), path.subspan(1));
  if (!json.is_object()) json.emplace_object();
  return ensure_member(json.get_object()[path.front()], path.subspan(1));
}

}  // namespace

ServiceSpec take_service_spec(Json& json) {
  ServiceSpec spec;
  if (LenientReader::take(json, spec)) json = nullptr;
  return spec;
}

ServiceRequest::ServiceRequest(JsonObject original) : original_(std::move(original)) {
  Json remainder = original_;
  spec = take_service_spec(remainder);
  unedited_ = to_json(spec);
}

void ServiceRequest::spell_out(std::string path) { spelled_out_.push_back(std::move(path)); }

void ServiceRequest::set_raw(std::string path, Json value) {
  raw_members_[std::move(path)] = std::move(value);
}

JsonObject ServiceRequest::body() const {
  Json edited = to_json(spec);
  Json out = original_;
  apply_changes(unedited_.get_object(), edited.get_object(), out.get_object());

  for (const std::string& path : spelled_out_) {
    const std::vector<std::string> keys = split(path, '.');
    const Json& value = ensure_member(edited, keys);
    // A member that the body has is up to date. A section's own members are sent only if they have changed.
    if (Json& member = ensure_member(out, keys); member.is_null())
      member = value.is_null() || value.is_object() ? Json(JsonObject()) : value;
  }
  for (const auto& [path, value] : raw_members_) {
    const std::vector<std::string> keys = split(path, '.');
    ensure_member(out, keys) = value;
    if (value.is_null())
      ensure_member(out, std::span(keys).first(keys.size() - 1)).get_object().erase(keys.back());
  }
  return std::move(out.get_object());
}

}  // namespace panal
