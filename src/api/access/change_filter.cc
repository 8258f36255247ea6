#include "api/access/change_filter.h"

#include "access/redaction.h"
#include "api/access/gate.h"
#include "base/json_path.h"
#include "swarm/control/lookup.h"

namespace panal {

// The object may be gone by now. Its row is then dropped, which a later line would have undone anyway.
static bool sees_row(const access::Rights& rights, std::string_view table, const Json& row) {
  const Store& store = rights.store();
  const std::string id = string_at(row, {"id"});
  if (table == "nodes") return true;
  if (table == "services") return store.service(id) && rights.sees(*store.service(id));
  if (table == "tasks") return store.task(id) && rights.sees(*store.task(id));
  if (table == "problems") {
    const auto service = control::find_service(store, string_at(row, {"service"}));
    return find_at(row, {"service"}) && service && rights.sees(**service);
  }
  if (table == "networks") return store.network(id) && rights.sees(*store.network(id));
  const auto& objects = control::secret_table(store, table == "secrets" ? Kind::kSecret : Kind::kConfig);
  return (table == "secrets" || table == "configs") && objects.contains(id) &&
         rights.sees(objects.at(id).labels, objects.at(id).name);
}

void ChangeFilter::keep_own_rows(JsonObject& line) {
  const access::Rights rights = rights_of(deps_, call_.user);
  JsonObject kept;
  for (const auto& [key, value] : line) {
    if (value.is_primitive() || key == "cluster") kept[key] = value;
    if (!value.is_array()) continue;
    JsonArray& rows = kept[key].emplace_array();
    for (const Json& row : value.get_array()) {
      if (!sees_row(rights, key, row)) continue;
      sent_ids_.insert(string_at(row, {"id"}));
      rows.push_back(row);
    }
  }
  JsonObject gone;
  if (const Json* removed = line.if_contains("gone"))
    for (const auto& [table, ids] : removed->get_object()) {
      JsonArray& known = gone[table].emplace_array();
      for (const Json& id : ids.get_array())
        if (sent_ids_.erase(str(id)) > 0) known.push_back(id);
    }
  if (!gone.empty()) kept["gone"] = std::move(gone);
  line = std::move(kept);
}

std::string ChangeFilter::apply(std::string_view line) {
  Json json = parse_written_json(line);
  if (!rights_of(deps_, call_.user).sees_all_stacks()) keep_own_rows(json.get_object());
  if (call_.redacts) access::redact(json);
  return dump(json) + "\n";
}

}  // namespace panal
