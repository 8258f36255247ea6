#include "cli/compose/operations/dry_run.h"

#include <algorithm>

#include "base/text.h"
#include "sys/tls/sha256_digest.h"

namespace panal::compose {
namespace {

// Returns the value of the `name` query parameter, or "" unless it is the first parameter.
std::string name_parameter(const std::string& path) {
  const size_t pos = path.find("?name=");
  if (pos == std::string::npos) return "";
  const std::string rest = path.substr(pos + 6);
  return url_decode(rest.substr(0, rest.find('&')), /*plus_is_space=*/false);
}

std::string state_after(const std::string& action) {
  if (action == "stop" || action == "kill") return "exited";
  return action == "pause" ? "paused" : "running";
}

}  // namespace

client::Client DryRun::make_client() {
  return daemon_.intercepted(std::bind_front(&DryRun::intercept, this));
}

// Returns the simulated response body, or nullopt to send the request to the daemon.
std::optional<Result<std::string>> DryRun::intercept(const std::string& method, const std::string& path,
                                                     const std::string& body) {
  const std::string route = path.substr(0, path.find('?'));
  if (method == "GET" && route == "/containers/json") return list_containers(path);
  if (method == "GET" || method == "HEAD" || route == "/panal/projects/release") return std::nullopt;
  const std::lock_guard lock(mutex_);
  if (route == "/containers/create") return record_create(path, body);
  // A route such as /containers/ID/stop splits into "", "containers", the ID and the action.
  const std::vector<std::string> parts = split(route, '/');
  if (parts.size() > 2 && parts[1] == "containers")
    record_change(parts[2], method == "DELETE" ? "" : parts.back(), path);
  return "{}";
}

std::string DryRun::record_create(const std::string& path, const std::string& body) {
  const std::string name = name_parameter(path);
  // A hash of the name serves as an ID of the usual form.
  const std::string id = sha256_hex(name);
  const auto request = parse_json(body);
  created_.push_back({{"Id", id},
                      {"Names", JsonArray{Json("/" + name)}},
                      {"Labels", request ? object_at(*request, {"Labels"}) : JsonObject()},
                      {"State", "created"}});
  return dump(JsonObject{{"Id", id}});
}

// Records the container's simulated state or name after a request. `action` is the last segment of the
// request path, such as "stop", or empty for a removal.
void DryRun::record_change(const std::string& id, const std::string& action, const std::string& path) {
  if (action == "rename")
    names_[id] = name_parameter(path);
  else if (action.empty())
    states_[id] = "";
  // Copying files and running a command do not change the container's state.
  else if (action != "archive" && action != "exec")
    states_[id] = state_after(action);
}

// Returns the daemon's container list with the simulated changes applied. Simulated containers are listed
// whatever the request's filters are.
Result<std::string> DryRun::list_containers(const std::string& path) {
  TRY(const Json actual, daemon_.get(path));
  const std::lock_guard lock(mutex_);
  JsonArray all = array_at(actual, {});
  for (const JsonObject& created : created_) all.emplace_back(created);
  JsonArray out;
  for (Json& container : all) {
    const std::string id = string_at(container, {"Id"});
    if (const auto state = states_.find(id); state != states_.end()) {
      // An empty state means that the dry run has removed the container.
      if (state->second.empty()) continue;
      container.as_object()["State"] = state->second;
    }
    if (const auto name = names_.find(id); name != names_.end())
      container.as_object()["Names"] = JsonArray{Json("/" + name->second)};
    out.push_back(std::move(container));
  }
  return dump(out);
}

}  // namespace panal::compose
