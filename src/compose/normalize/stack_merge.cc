// The merge rules of `docker stack deploy`. It decodes each file before it merges them, so it cannot
// distinguish `false`, `0` or `""` from an absent field, and it sorts the lists that it merges by key.
//
// Three of its rules lose data, and Panal does not follow them. Docker appends `healthcheck.test` to the
// earlier command, keeps one port for each published number whatever the protocol, and drops
// `logging.options` if the earlier file has none.
#include <algorithm>

#include "base/text.h"
#include "compose/normalize/merge.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

void merge_fields(YamlNode& base, YamlNode& overlay, Fields fields);

// Returns whether `overlay` replaces `base` as a whole instead of being merged into it. The tags `!reset` and
// `!override` mean the same as in Compose.
bool replaces(const YamlNode& base, const YamlNode& overlay) {
  return !overlay.tag.empty() || base.is_null() || base.tag == "!reset";
}

// Returns true if Docker treats the value as absent, so that it does not override an earlier value.
bool is_zero(const YamlNode& value, const Field& field) {
  if (field.type == FieldType::kString) return value.text.empty();
  // Docker decodes these fields into a pointer or a string, so an explicit 0 does override.
  const bool is_optional_count = field.type == FieldType::kInteger && field.emit == Emit::kIfSet;
  if (is_optional_count || field.name == "cpus") return false;
  return value.text == "false" || value.text == "0" || value.text == "0s";
}

// Returns the merge key of a port: its protocol and its published port, or its target if the swarm chooses
// the published port.
std::string port_identity(const YamlNode& port) {
  const std::string published = port.text_of("published");
  const bool is_dynamic = published.empty() || published == "0";
  return port.text + (is_dynamic ? ":" + port.text_of("target") : published) + "/" +
         lower(port.text_of("protocol"));
}

// Returns the key by which Docker merges and sorts a list, or "" for a list that it only appends to.
std::string_view list_key(std::string_view field) {
  if (field == "secrets" || field == "configs") return "source";
  return field == "volumes" ? "target" : "";
}

// Sorts each of the named lists by its list_key(), and keeps only the last item with each key.
void sort_keyed_lists(YamlNode& service, const std::vector<std::string>& fields) {
  for (const std::string& field : fields) {
    std::vector<YamlNode>& items = service.at(field).items;
    // An item has a `text` only if it is short syntax that --no-interpolate has left unexpanded.
    const auto key = [&](const YamlNode& item) { return item.text + item.text_of(list_key(field)); };
    drop_replaced(items, key);
    drop_replaced(items,
                  *find_field(kServiceSchema, field));  // Docker would fail on two entries with one target
    std::ranges::sort(items, {}, key);
  }
}

// Merges two maps by key. A later network attachment replaces only the aliases, and a later empty variable
// does not replace one that has a value.
void merge_entries(YamlNode& base, YamlNode& overlay, const Field& field) {
  MapIndex index(base);
  for (YamlEntry& entry : overlay.entries) {
    YamlNode& earlier = index.at(entry.key);
    YamlNode& later = entry.value;
    if (replaces(earlier, later)) {
      earlier = std::move(later);
    } else if (field.name == "networks") {
      if (later.is_null()) continue;
      earlier.erase("aliases");
      if (YamlNode* aliases = later.find("aliases")) earlier.at("aliases") = std::move(*aliases);
    } else if (field.type == FieldType::kObjectMap) {
      merge_object(earlier, std::move(later), field.fields);
    } else if (field.type != FieldType::kEnvMapping || !later.text.empty() || earlier.text.empty()) {
      earlier = std::move(later);
    }
  }
}

bool changes_log_driver(const YamlNode& base, const YamlNode& overlay) {
  const std::string earlier = base.text_of("driver");
  const std::string later = overlay.text_of("driver");
  return !earlier.empty() && !later.empty() && earlier != later;
}

// Merges one field of the later file, `overlay`, into `base`. Objects and maps are merged and lists are
// appended. A command or a scalar replaces the earlier one unless it is empty or zero. Another log driver
// replaces all of `logging`.
void merge_value(YamlNode& base, YamlNode& overlay, const Field& field) {
  if (replaces(base, overlay) || (field.name == "logging" && changes_log_driver(base, overlay))) {
    base = std::move(overlay);
  } else if (overlay.is_null()) {
    return;
  } else if (field.type == FieldType::kObject && overlay.is_map()) {
    merge_fields(base, overlay, field.fields);
  } else if (field.type == FieldType::kCommand || field.type == FieldType::kHealthTest) {
    if (!overlay.items.empty() || overlay.is_string()) base = std::move(overlay);
  } else if (overlay.is_list()) {
    std::ranges::move(overlay.items, std::back_inserter(base.items));
  } else if (overlay.is_map()) {
    merge_entries(base, overlay, field);
  } else if (!is_zero(overlay, field)) {
    base = std::move(overlay);
  }
}

void merge_fields(YamlNode& base, YamlNode& overlay, Fields fields) {
  MapIndex index(base);
  for (YamlEntry& entry : overlay.entries) {
    if (const Field* field = find_field(fields, entry.key))
      merge_value(index.at(entry.key), entry.value, *field);
    else
      index.at(entry.key) = std::move(entry.value);
  }
}

void merge_service(YamlNode& base, YamlNode& overlay) {
  // Docker sorts these lists even if the later file does not mention them.
  std::vector<std::string> keyed;
  for (const YamlEntry& entry : base.entries) {
    if (!list_key(entry.key).empty() && entry.value.is_list()) keyed.push_back(entry.key);
  }
  const bool had_ports = base.find("ports") && base.find("ports")->is_list();
  merge_fields(base, overlay, kServiceSchema);
  sort_keyed_lists(base, keyed);
  if (had_ports) drop_replaced(base.at("ports").items, port_identity);
}

// Services are merged. A later network, volume, secret or config replaces the earlier one as a whole.
void merge_section(YamlNode& base, YamlEntry& section) {
  MapIndex index(base);
  for (YamlEntry& entry : section.value.entries) {
    const bool is_new = !index.find(entry.key);
    YamlNode& earlier = index.at(entry.key);
    if (section.key == "services" && !replaces(earlier, entry.value))
      merge_service(earlier, entry.value);
    else
      earlier = std::move(entry.value);
    // Errors about a new key must point to its position in the later file.
    if (is_new) base.entries.back().mark = entry.mark;
  }
}

}  // namespace

void merge_stack_files(YamlNode& base, YamlNode overlay) {
  // Sections of named objects that both files have follow the stack's rules. All other entries are collected
  // in `rest`, and follow Compose's rules.
  YamlNode rest = YamlNode::map();
  for (YamlEntry& section : overlay.entries) {
    const Field* field = find_field(kFileSchema, section.key);
    YamlNode* earlier = field && field->type == FieldType::kObjectMap ? base.find(section.key) : nullptr;
    if (earlier && !replaces(*earlier, section.value))
      merge_section(*earlier, section);
    else
      rest.entries.push_back(std::move(section));
  }
  merge_object(base, std::move(rest), kFileSchema);
}

}  // namespace panal::compose
